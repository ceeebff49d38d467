import type { OutputOptions } from '../output/deduped-output.ts';
import type { Origin } from '../output/emitted-targets.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import type { Transaction } from '../output/transaction.ts';
import type { OutputView } from './output-view.ts';
import type { Listed } from './sent/listed.ts';
import type { OpenTargets } from './sent/open-targets.ts';
import type { SampleReader } from './sent/sample-reader.ts';
import { progressOf } from './situation.ts';
import type { Stream } from './stream.ts';

/** The moment at which decisions are taken. */
export interface Moment {
  readonly options: OutputOptions;
  readonly stream: Stream;
  readonly elected: SupplyingReplica;
  readonly view: OutputView;
  readonly open: OpenTargets;
  readonly reader: SampleReader;
  /** Whether the current record has elected a replica. */
  readonly isElection: boolean;
  readonly transaction: Transaction;
  /** The offset of the record of `samples` that is being processed. */
  readonly offset: number;
  /** The merge has been given the records before this offset. */
  readonly until: number;
}

/** Returns in whose name the samples of a record are emitted. */
export function originOf(
  { view, elected }: Moment,
  { replica, arrivedMs }: Pick<Listed, 'replica' | 'arrivedMs'>,
): Origin {
  const reachedMs = progressOf(view.situation, replica)?.reachedMs ?? -Infinity;
  // Dedup may have forgotten how far a replica has come, as when the log's clock was set back.
  const seenMs = reachedMs === -Infinity ? arrivedMs : Math.min(reachedMs, arrivedMs);
  return { replica, epoch: elected.epoch, seenMs };
}
