import { formatSeconds, UNKNOWN } from '@tandem/api/format';
import { type Pair, type PairDetail, type PairName, type Range, RANGES_MS, type Replica } from '@tandem/api/pairs';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { linkTo, useAddress } from '../../live/address.ts';
import { useView } from '../../live/hooks.ts';
import { Findings } from '../../ui/figures.tsx';
import { Card, Empty, Page, Tabs, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { RelativeTime } from '../../ui/times.tsx';
import { Audit } from './audit.tsx';
import { SeriesCount } from './cardinality.tsx';
import { Events } from './events.tsx';
import { Explain } from './explain.tsx';
import { Ledger } from './ledger.tsx';
import { Countdown, Freshness, Role, Verdicts } from './pair-status.tsx';
import { SeriesSavings } from './savings.tsx';
import { Steering } from './steering.tsx';
import { Timeline } from './timeline.tsx';

export function PairPage({ tenant, cluster }: PairName): JSX.Element {
  const view = useView('pair', { tenant, cluster });
  const [outcome, setOutcome] = useState<{ readonly text: string; readonly isRetired: boolean }>();
  const notice = useRef<HTMLParagraphElement>(null);
  // The button that was used may now be disabled, so the focus moves on to what it did.
  useEffect(() => notice.current?.focus(), [outcome]);
  const steering = view.result && (
    <Steering
      pair={view.result.pair}
      onDone={(text, command) => setOutcome({ text, isRetired: command === 'retire' })}
    />
  );
  // That a retired cluster is unknown is no error.
  const isGone = outcome?.isRetired === true && view.error !== undefined;
  return (
    <>
      <p class="muted">
        <a href="#/pairs">HA pairs</a> / tenant <bdi>{tenant}</bdi>
      </p>
      <Page title={cluster} aside={steering}>
        {outcome && (
          <p ref={notice} class="notice ok" role="status" tabIndex={-1}>
            {outcome.text}
          </p>
        )}
        {!isGone && (
          <WhenLoaded view={view}>
            {(detail) => (
              <>
                <Replicas pair={detail.pair} />
                <Audit audit={detail.audit} />
                <History detail={detail} />
                <SeriesCount key={`${tenant}/${cluster}`} tenant={tenant} cluster={cluster} />
                <SeriesSavings key={`savings of ${tenant}/${cluster}`} tenant={tenant} cluster={cluster} />
                <Explain tenant={tenant} cluster={cluster} />
              </>
            )}
          </WhenLoaded>
        )}
      </Page>
    </>
  );
}

function Replicas({ pair }: { readonly pair: Pair }): JSX.Element {
  const { findings, failoverTimeoutMs, electedAtMs, behindMs } = pair;
  const percent = (share: number): string => `${Math.round(share * 100)} %`;
  const columns: readonly Column<Replica>[] = [
    { name: 'Replica', cell: ({ name }) => <strong>{name}</strong> },
    { name: 'Role', cell: (replica) => <Role pair={pair} replica={replica} /> },
    { name: 'Last heard', cell: ({ heardAtMs }) => <RelativeTime timeMs={heardAtMs} /> },
    figure('Lag', ({ lagMs }) => formatLag(lagMs)),
    figure('Samples', ({ completeness }) => percent(completeness)),
    figure('Targets up', ({ targetsUp }) => percent(targetsUp)),
    figure('Score', ({ score }) => score?.toFixed(2)),
  ];
  return (
    <Card title="Replicas" aside={<Verdicts pair={pair} />}>
      {findings.length > 0 && <Findings findings={findings.map(({ link: _link, ...finding }) => finding)} />}
      <Countdown pair={pair} />
      {behindMs !== null && (
        <p class="notice idle">
          Behind, complete up to <RelativeTime timeMs={behindMs} />.
        </p>
      )}
      {failoverTimeoutMs === null ? (
        <Empty>The first replica to send again is elected.</Empty>
      ) : (
        <>
          <Table label="Replicas" columns={columns} rows={pair.replicas} />
          <p>
            <small class="muted">
              The last election was <RelativeTime timeMs={electedAtMs} />, and the failover timeout is{' '}
              {formatSeconds(failoverTimeoutMs / 1000)}.
            </small>{' '}
            <Freshness pairs={[pair]} />
          </p>
        </>
      )}
    </Card>
  );
}

/** A replica without a score has stopped sending, and its last figures would make it look well. */
function figure(name: string, cell: Column<Replica>['cell']): Column<Replica> {
  return { name, isNumeric: true, cell: (replica) => (replica.score === null ? UNKNOWN : cell(replica)) };
}

function formatLag(lagMs: number | null): string {
  if (lagMs !== null && lagMs <= -1000) return `${formatSeconds(-lagMs / 1000)} ahead`;
  return formatSeconds(lagMs === null ? null : lagMs / 1000);
}

const RANGES = Object.keys(RANGES_MS) as readonly Range[];

function History({ detail }: { readonly detail: PairDetail }): JSX.Element {
  const { path, query } = useAddress();
  const range = RANGES.find((each) => each === query.get('range')) ?? '1h';
  const history = useView('pairHistory', { tenant: detail.pair.tenant, cluster: detail.pair.cluster, range });
  const tabs = RANGES.map((name) => {
    return { name, link: linkTo(path, { ...Object.fromEntries(query), range: name }), isCurrent: name === range };
  });
  return (
    <>
      <Card title="Who was elected" aside={<Tabs label="Range" tabs={tabs} />}>
        <Timeline detail={detail} rangeMs={RANGES_MS[range]} />
        <Events detail={detail} history={history.result} rangeMs={RANGES_MS[range]} />
      </Card>
      <Card title={`Samples in the last ${history.result?.range ?? range}`}>
        <WhenLoaded view={history}>{(result) => <Ledger history={result} />}</WhenLoaded>
      </Card>
    </>
  );
}
