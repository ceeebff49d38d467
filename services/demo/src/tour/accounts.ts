import { formatTable } from '@tandem/admin/terminal/output';
import type { TallyRow } from '@tandem/dedup';

import type { ReplicaBalance } from './balance.ts';

/** What became of a replica's samples. The other counts add up to `acknowledged`. */
interface Account {
  readonly replica: string;
  readonly acknowledged: number;
  readonly delivered: number;
  /** Samples that dedup left out for good, by reason. */
  readonly dropped: ReadonlyMap<string, number>;
  /** Samples that neither the sink nor the ledger accounts for. It is negative if both claim a sample. */
  readonly lost: number;
}

type LedgerCounts = Pick<TallyRow, 'replica' | 'dropped' | 'caughtUp' | 'filled'>;

/** Combines three independent counts: the replica's, the sink's and dedup's ledger. */
export function accountOf(
  { replica, acknowledged, delivered }: Omit<ReplicaBalance, 'lost'>,
  ledger: readonly LedgerCounts[],
): Account {
  const dropped = new Map<string, number>();
  const add = (reason: string, samples: number): void => {
    dropped.set(reason, (dropped.get(reason) ?? 0) + samples);
  };
  let emittedLater = 0;
  for (const row of ledger.filter((counts) => counts.replica === replica)) {
    emittedLater += row.caughtUp + row.filled;
    for (const [reason, samples] of Object.entries(row.dropped)) add(reason, samples);
  }
  // Those were counted as dropped on arrival: the elected replica's while they waited, and the others as standby.
  const waited = Math.min(emittedLater, dropped.get('fill') ?? 0);
  if (waited > 0) add('fill', -waited);
  add('standby', waited - emittedLater);
  const lost = [...dropped.values()].reduce((rest, samples) => rest - samples, acknowledged - delivered);
  return { replica, acknowledged, delivered, dropped, lost };
}

const MEANINGS: Readonly<Record<string, string>> = {
  standby: 'copies dropped on purpose, because the other replica was elected',
  seam: 'copies held back at the failover, so that each series continues where it stopped',
  fill: 'copies passed over while the other replica filled a hole',
  repeat: 'copies of samples that had already been delivered',
};

/** Formats the accounts with a column for each reason that occurred, and explains those columns. */
export function formatAccounts(accounts: readonly Account[]): string[] {
  const reasons = [...new Set(accounts.flatMap(({ dropped }) => [...dropped.keys()]))];
  const head = ['replica', 'acknowledged', '= delivered', ...reasons.map((reason) => `+ ${reason}`), '+ lost'];
  const rows = accounts.map(({ replica, acknowledged, delivered, dropped, lost }) =>
    [replica, acknowledged, delivered, ...reasons.map((reason) => dropped.get(reason) ?? 0), lost].map((cell, column) =>
      String(cell).padStart(head[column]?.length ?? 0),
    ),
  );
  const legend = reasons.map((reason) => `${reason}: ${MEANINGS[reason] ?? 'see tandem_dedup_dropped_samples_total'}`);
  return [...formatTable(head, rows).split('\n'), '', ...legend];
}
