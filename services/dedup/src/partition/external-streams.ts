import type { LogRecord } from '@tandem/log';
import type { SamplesHeaders } from '@tandem/records';

import type { Stream } from '../catch-up/replica-reader.ts';
import type { Checkpoint } from '../claim/restore-elections.ts';
import type { StateLoader } from '../clusters/stored-clusters.ts';
import type { ReplicaRecord } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import type { ClusterFills } from '../fill/cluster-fills.ts';
import type { Watermark } from '../filter/watermark.ts';
import type { CatchUpScheduler } from './catch-up-scheduler.ts';
import type { ProcessorOptions, RestoredStreams } from './partition-state.ts';
import type { RecordRouter } from './record-router.ts';

/**
 * The streams in a partition whose replica is elected somewhere else. They share the partition's catch-ups, filter
 * and ledger but bypass its election table. `spread/` implements this interface, and `dedup.ts` wires it in.
 *
 * A takeover calls `load`, `restore`, `replay`, `expectKeys` and `start`, in that order.
 */
export interface ExternalStreams extends StateLoader {
  /** Checks whether a record of `samples` belongs to an external stream. */
  owns(headers: SamplesHeaders): boolean;
  /** Adds the loaded streams' seams and fills to the partition's, and returns their checkpoints. */
  restore(streams: RestoredStreams): readonly Checkpoint[];
  /** Replays an already processed record that it owns, if `isOpen` accepts the record's stream. */
  replay(headers: SamplesHeaders, clockMs: number, isOpen: (id: string) => boolean, fills: ClusterFills): void;
  /** Makes the watermark wait for the loaded streams. */
  expectKeys(watermark: Watermark): void;
  start(options: ProcessorOptions, catchUps: CatchUpScheduler, router: RecordRouter): ExternalProcessor;
}

/** Processes the external streams after the takeover. */
export interface ExternalProcessor {
  /** Processes a record that it owns. Returns a promise only if it has to access the log. */
  process(entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined;
  /** Handles one of its own control records. Returns false for any other record. */
  control(record: LogRecord, transaction: Transaction): boolean;
  /** Returns the stream with this id, if it is external. */
  streamOf(id: string): Stream | undefined;
  /** Stores a stream's state with its open seams and fills. It ignores ids that are not external. */
  write(id: string, at: Pick<LogRecord, 'offset'>, transaction: Transaction): void;
  /** Stores all streams after a settings change. */
  writeAll(at: Pick<LogRecord, 'offset'>, transaction: Transaction): void;
}
