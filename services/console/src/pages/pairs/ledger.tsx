import { formatCount } from '@tandem/api/format';
import type { PairHistory, ReplicaLedger } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { Empty } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';

const REASONS = new Map([
  ['standby', 'another replica was elected'],
  ['repeat', 'already emitted'],
  ['out-of-order', 'older than the last of their series'],
  ['late-marker', 'stale markers of series that had already gone on'],
  ['seam', 'another replica’s sample stands in for them'],
  ['fill', 'waited for older samples of their series'],
  ['unelected', 'waiting for an election'],
  ['series-limit', 'lost, because their series were new and over a limit'],
  ['too-many-clusters', 'lost, because the tenant is over dedup.max_clusters'],
  ['too-many-replicas', 'of a standby beyond dedup.max_replicas'],
]);

const COLUMNS: readonly Column<ReplicaLedger>[] = [
  { name: 'Replica', cell: ({ replica }) => <strong>{replica}</strong> },
  {
    name: 'Dropped',
    cell: ({ dropped }) =>
      dropped.length === 0
        ? 'none'
        : dropped.map(({ reason, samples }) => (
            <p key={reason}>
              {formatCount(samples)} {reason} <small class="muted">{REASONS.get(reason)}</small>
            </p>
          )),
  },
  { name: 'Received', isNumeric: true, cell: ({ received }) => formatCount(received) },
  { name: 'Emitted', isNumeric: true, cell: ({ emitted }) => formatCount(emitted) },
  // An election's figure of this name has both kinds too.
  { name: 'Filled in', isNumeric: true, cell: ({ caughtUp, filled }) => formatCount(caughtUp + filled) },
];

export function Ledger({ history: { ledger, range } }: { readonly history: PairHistory }): JSX.Element {
  if (ledger.length === 0) return <Empty>No samples were counted in this range.</Empty>;
  return (
    <>
      <Table label={`Samples in ${range}`} columns={COLUMNS} rows={ledger} />
      <small class="muted">
        Samples are filled in at elections and into holes. They were dropped at first and emitted later, so they count
        as both.
      </small>
    </>
  );
}
