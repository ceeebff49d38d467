import { formatCount, plural, UNKNOWN } from '@tandem/api/format';
import type { RejectDetails, RejectedSeries, RejectRow, RetryResult } from '@tandem/api/system';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { linkTo, useParameters } from '../../live/address.ts';
import { ask, type Loaded, useView } from '../../live/hooks.ts';
import { Filter } from '../../ui/controls.tsx';
import { Badge, Labels } from '../../ui/figures.tsx';
import { Card, Empty, Problem, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { ClockTime, RelativeTime, Sentence } from '../../ui/times.tsx';
import { FactList } from './fact-list.tsx';
import { RetryButton, RetryReport } from './retry.tsx';

const COLUMNS: readonly Column<RejectRow>[] = [
  {
    name: 'ID',
    cell: ({ id }) => (
      <a class="reject-id" href={linkTo(['system', 'rejects', id])}>
        {id}
      </a>
    ),
  },
  { name: 'Rejected', cell: ({ rejectedAtMs }) => <RelativeTime timeMs={rejectedAtMs} /> },
  { name: 'By', cell: ({ target, by }) => <div class="reject-name">{target ?? by}</div> },
  { name: 'Cluster', cell: ({ cluster }) => <bdi class="reject-name">{cluster ?? UNKNOWN}</bdi> },
  { name: 'Samples', isNumeric: true, cell: ({ samples }) => formatCount(samples) },
  { name: 'Reason', cell: (reject) => <Reason {...reject} /> },
];

function Reason({ reason, detail }: RejectRow): JSX.Element {
  return (
    <>
      <Badge health="warning">{reason}</Badge>{' '}
      <bdi>
        <Sentence text={detail} isExact />
      </bdi>
    </>
  );
}

export function RejectList(): JSX.Element {
  const { target, search } = useParameters();
  const [result, setResult] = useState<RetryResult>();
  const view = useView('rejects', { target, search });
  const canRetry = target !== undefined && search === undefined && (view.result?.total ?? 0) > 0;
  const aside = (
    <>
      {target !== undefined && <a href="#/system/rejects">Show all rejects</a>}
      <Filter name="search" label="Filter the rejects" placeholder="Store, cluster or reason" />
      {canRetry && <RetryButton request={{ target }} target={target} onResult={setResult} />}
    </>
  );
  return (
    <Card title={target === undefined ? 'Open rejects' : `Open rejects of ${target}`} aside={aside}>
      <RetryReport result={result} />
      <WhenLoaded view={view}>
        {({ rejects, total, isComplete }) => (
          <>
            {total === 0 ? (
              <Empty>No open reject {search === undefined ? 'is waiting' : 'matches the filter'}.</Empty>
            ) : (
              <Table label="Open rejects" columns={COLUMNS} rows={rejects} keyOf={({ id }) => id} />
            )}
            {(total > rejects.length || !isComplete) && (
              <p class="muted">
                These are {rejects.length} of {isComplete ? '' : 'at least '}
                {plural(total, 'reject')}. <code>tandem rejects list</code> reaches all of them.
              </p>
            )}
          </>
        )}
      </WhenLoaded>
    </Card>
  );
}

/** Finding a reject reads its partition, so it is asked for once and after each retry. */
export function OneReject({ id }: { readonly id: string }): JSX.Element {
  const [view, setView] = useState<Loaded<RejectDetails>>({});
  const [result, setResult] = useState<RetryResult>();
  useEffect(() => void ask('reject', { id }).then(setView), [id, result]);
  const target = view.result?.retriedAtMs === null ? view.result.target : null;
  const retry = target !== null && <RetryButton request={{ id }} target={target} onResult={setResult} />;
  return (
    <Card title={`Reject ${id}`} aside={retry}>
      <RetryReport result={result} />
      <WhenLoaded view={view}>{(reject) => <Details {...reject} />}</WhenLoaded>
    </Card>
  );
}

const SERIES_COLUMNS: readonly Column<RejectedSeries>[] = [
  {
    name: 'Series',
    cell: ({ labels: { __name__: metric, ...labels } }) => (
      <>
        <code>{metric}</code> <Labels labels={Object.entries(labels)} />
      </>
    ),
  },
  {
    name: 'Samples',
    cell: ({ samples, sampleCount }) => (
      <div class="reject-samples">
        {samples.map(({ time, value }, at) => (
          <div key={at}>
            <code>{value}</code>{' '}
            <span class="muted">
              at <Sentence text={time} isExact />
            </span>
          </div>
        ))}
        {sampleCount > samples.length && <span class="muted">and {sampleCount - samples.length} more</span>}
      </div>
    ),
  },
];

function Details(reject: RejectDetails): JSX.Element {
  const { rejectedAtMs, retriedAtMs, target, by, tenant, cluster, samples, series, seriesCount, problem } = reject;
  return (
    <>
      <FactList
        facts={[
          ['Reason', <Reason {...reject} />],
          ['By', target === null ? `${by}, before any store got it` : `store ${target}`],
          ['Rejected', <ClockTime timeMs={rejectedAtMs} />],
          ['Retried', retriedAtMs === null ? 'not yet' : <ClockTime timeMs={retriedAtMs} />],
          ['Tenant', tenant ?? UNKNOWN],
          ['Cluster', cluster ?? UNKNOWN],
          ['Samples', formatCount(samples)],
        ]}
      />
      {problem === null ? (
        <Table label="Series" columns={SERIES_COLUMNS} rows={series} />
      ) : (
        <Problem>The series cannot be shown: {problem}.</Problem>
      )}
      {seriesCount > series.length && (
        <p class="muted">
          These are {series.length} of {seriesCount} series. <code>tandem rejects show</code> reaches all of them.
        </p>
      )}
    </>
  );
}
