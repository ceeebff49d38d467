import type { MergeReason } from '@tandem/records';

import type { Moment } from '../moment.ts';
import type { Emitted } from '../output-view.ts';

/** A move of some series to the replica of a scrape. */
interface ReportedMove {
  readonly replica: string;
  /** The log time at which the scrape arrived, Unix ms. */
  readonly arrivedMs: number;
  readonly reason: MergeReason;
  /** The distance between the two replicas' scrapes, if both have data. */
  readonly seamMs: number;
  /** The samples that were left out because a counter would fall, and the source's stale markers that are not emitted. */
  readonly leftOut?: number;
  readonly suppressed?: number;
}

/** Counts a move in the ledger and the metrics. */
export function reportMove({ transaction, options, stream, elected }: Moment, from: Emitted, move: ReportedMove): void {
  const { replica, arrivedMs, reason, seamMs, leftOut = 0, suppressed = 0 } = move;
  const { tenant, cluster } = stream.name;
  const epoch = from.epoch === elected.epoch ? undefined : elected.epoch;
  const key = { tenant, pair: { cluster, replica }, timestampMs: arrivedMs, epoch };
  transaction.tally.count(key, { widestSeamMs: seamMs, held: leftOut });
  transaction.afterCommit(() => {
    options.metrics.moves.inc({ reason });
    if (suppressed > 0) options.metrics.fillMarkers.inc({ verdict: 'suppressed' }, suppressed);
  });
}
