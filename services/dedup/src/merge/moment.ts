import type { OutputOptions } from '../output/deduped-output.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import type { Transaction } from '../output/transaction.ts';
import type { OpenTargets } from './open-targets.ts';
import type { OutputView } from './output-view.ts';
import type { SampleReader } from './sample-reader.ts';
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
