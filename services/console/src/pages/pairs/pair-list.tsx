import { formatCount, plural } from '@tandem/api/format';
import { type Pair, type PairList, PAIRS_PER_PAGE } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { linkTo, useParameters } from '../../live/address.ts';
import { useView } from '../../live/hooks.ts';
import { Filter } from '../../ui/controls.tsx';
import { Badge, Findings } from '../../ui/figures.tsx';
import { Card, Empty, Page, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Pager, Table } from '../../ui/table.tsx';
import { RelativeTime } from '../../ui/times.tsx';
import { Countdown, Freshness, Role, Verdicts } from './pair-status.tsx';
import { remediesOf } from './remedies.ts';

type Choice = Readonly<Record<'q' | 'verdict' | 'page', string | undefined>>;

export function PairListPage(): JSX.Element {
  const { q, verdict, page } = useParameters();
  const choice = { q, verdict, page };
  const filter = <Filter name="q" label="Filter the clusters" placeholder="Tenant, cluster or replica" />;
  return (
    <Page title="HA pairs" aside={filter}>
      <WhenLoaded view={useView('pairs', choice)}>
        {(list) => (
          <>
            {list.strays.length > 0 && (
              <Card title="Outside the pairs">
                <Findings findings={list.strays.map(({ link: _link, ...finding }) => finding)} />
              </Card>
            )}
            {list.counts.clusters === 0 ? <NoClusters /> : <Clusters list={list} choice={choice} />}
          </>
        )}
      </WhenLoaded>
    </Page>
  );
}

function NoClusters(): JSX.Element {
  return (
    <Empty>
      No pair has sent samples yet. Point both servers at <code>/api/v1/write</code>, with the same external label{' '}
      <code>cluster</code> and a different <code>__replica__</code>.
    </Empty>
  );
}

const COLUMNS: readonly Column<Pair>[] = [
  {
    name: 'Cluster',
    cell: ({ tenant, cluster }) => (
      <div class="pair-name">
        <a href={linkTo(['pairs', tenant, cluster])}>{cluster}</a>
        <small class="muted">{tenant}</small>
      </div>
    ),
  },
  {
    name: 'Replicas',
    cell: (pair) => (
      <ul class="pair-replicas">
        {pair.replicas.map((replica) => (
          <li key={replica.name}>
            <bdi>{replica.name}</bdi> <Role pair={pair} replica={replica} />
          </li>
        ))}
      </ul>
    ),
  },
  {
    name: 'Last heard',
    cell: ({ replicas, elected, heardAtMs }) => (
      <RelativeTime timeMs={replicas.find(({ name }) => name === elected)?.heardAtMs ?? heardAtMs} />
    ),
  },
  { name: 'Failovers, 24 h', isNumeric: true, cell: ({ failoversIn24h }) => formatCount(failoversIn24h) },
  {
    name: 'Verdict',
    cell: (pair) => (
      <div class="pair-verdict">
        <Verdicts pair={pair} />
        {pair.failoverAtMs !== null && <Countdown pair={pair} />}
      </div>
    ),
  },
];

interface ListProps {
  readonly list: PairList;
  readonly choice: Choice;
}

function Clusters({ list, choice }: ListProps): JSX.Element {
  const { clusters, replicas, failoversIn24h } = list.counts;
  const summary = (
    <span class="muted">
      {plural(replicas, 'replica')} · {plural(failoversIn24h, 'failover')} in 24 h
    </span>
  );
  return (
    <Card title={plural(clusters, 'cluster')} aside={summary}>
      <VerdictFilter list={list} choice={choice} />
      {list.matching === 0 ? (
        <Empty>
          No cluster matches. <a href="#/pairs">Show all</a>
        </Empty>
      ) : (
        <>
          <Remedies pairs={list.pairs} />
          <div class="pair-table">
            <Table label="Clusters" columns={COLUMNS} rows={list.pairs} keyOf={keyOf} />
          </div>
          <Pager page={list.page} perPage={PAIRS_PER_PAGE} rows={list.matching} />
          <Freshness pairs={list.pairs} />
        </>
      )}
    </Card>
  );
}

function Remedies({ pairs }: Pick<PairList, 'pairs'>): JSX.Element | null {
  const remedies = remediesOf(pairs);
  if (remedies.length === 0) return null;
  return (
    <ul class="pair-remedies" aria-label="What to do">
      {remedies.map(({ verdict, health, remedy }) => (
        <li key={verdict}>
          <Badge health={health}>{verdict}</Badge> <span class="muted">{remedy}</span>
        </li>
      ))}
    </ul>
  );
}

function keyOf({ tenant, cluster }: Pair): string {
  return JSON.stringify([tenant, cluster]);
}

function VerdictFilter({ list, choice }: ListProps): JSX.Element {
  const all = { verdict: undefined, health: 'idle', count: list.counts.clusters };
  return (
    <nav class="verdict-filter" aria-label="Verdicts">
      {[all, ...list.verdicts].map(({ verdict, health, count }) => (
        <a
          key={verdict ?? ''}
          class={health}
          href={linkTo(['pairs'], { q: choice.q, verdict })}
          aria-current={verdict === choice.verdict ? 'true' : undefined}
        >
          {verdict ?? 'all'} <strong>{formatCount(count)}</strong>
        </a>
      ))}
    </nav>
  );
}
