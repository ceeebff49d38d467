// An aggregator reads all partitions of `deduped` in steps, which keep them level with each other in log time.
import { firstRecordFrom, type LogRecord, lostBefore, type RecordBatch } from '@tandem/log';

import type { AggregatesContext } from './context.ts';

/** How far an aggregator has come. */
export interface Step {
  /** Up to where it has read, by partition. */
  readonly offsets: readonly number[];
  /** The log time for which it has closed intervals, Unix ms. */
  readonly timeMs: number;
}

type Source = Pick<AggregatesContext, 'log' | 'topics'>;

/** A step covers no more log time than this. */
const MAX_STEP_MS = 10_000;

export async function eachPartition<T>({ log, topics }: Source, read: (partition: number) => Promise<T>): Promise<T[]> {
  const length = await log.partitions(topics.deduped);
  return Promise.all(Array.from({ length }, (_, partition) => read(partition)));
}

/** Returns a partition's offset. One that `topics grow` has added since goes on from its parent's. */
export function offsetIn({ offsets }: Step, partition: number): number {
  return offsets[partition % offsets.length] ?? 0;
}

/** Returns the step after `last`. It reaches the present, unless there is a backlog. @throws {LogError} */
export async function nextStep(source: Source, last: Step, wallMs: number, signal: AbortSignal): Promise<Step> {
  const { log, topics } = source;
  const topic = topics.deduped;
  const ends = await eachPartition(source, async (partition) => (await log.bounds(topic, partition)).end);
  const present = { offsets: ends, timeMs: Math.max(last.timeMs, wallMs) };
  if (wallMs - last.timeMs <= MAX_STEP_MS) return present;
  const heads = await Promise.all(
    ends.map((until, partition) =>
      firstRecordFrom(log, { topic, partition, withMoved: true, signal }, { from: offsetIn(last, partition), until }),
    ),
  );
  const timeMs = Math.max(last.timeMs, Math.min(...heads.map((head) => head?.timestampMs ?? Infinity))) + MAX_STEP_MS;
  if (timeMs >= wallMs) return present;
  const offsets = await Promise.all(
    ends.map(async (end, partition) => {
      const head = heads[partition];
      if (head === undefined) return end;
      const reached = await log.offsetAt(topic, partition, timeMs);
      // If a clock has gone back, a search by time can end before the oldest unread record.
      return Math.min(end, Math.max(reached, head.timestampMs < timeMs ? head.offset + 1 : head.offset));
    }),
  );
  return { offsets, timeMs };
}

interface Cursor {
  readonly partition: number;
  readonly batches: AsyncIterator<RecordBatch>;
  /** Those that have been read but belong to a later step. */
  records: readonly LogRecord[];
  readUpTo: number;
}

/** Reads the records between two steps, and hands them out step by step. */
export class StepReader {
  /** How many of them retention has removed, at most. */
  lostOffsets = 0;
  readonly #source: Source;
  readonly #range: readonly [from: Step, to: Step];
  readonly #signal: AbortSignal;
  readonly #cursors: (Cursor | undefined)[] = [];

  constructor(source: Source, range: readonly [from: Step, to: Step], signal: AbortSignal) {
    this.#source = source;
    this.#range = range;
    this.#signal = signal;
  }

  /** Yields the records up to a step, one partition after the other. @throws {LogError} */
  async *upTo(step: Step): AsyncGenerator<readonly LogRecord[], void, void> {
    for (const partition of this.#range[1].offsets.keys()) {
      const until = offsetIn(step, partition);
      if (until <= offsetIn(this.#range[0], partition)) continue;
      const cursor = (this.#cursors[partition] ??= this.#open(partition));
      do {
        const due = cursor.records.filter(({ offset }) => offset < until);
        cursor.records = cursor.records.slice(due.length);
        if (due.length > 0) yield due;
      } while (cursor.readUpTo < until && (await this.#readOn(cursor)));
    }
    this.#signal.throwIfAborted();
  }

  async close(): Promise<void> {
    for (const cursor of this.#cursors) await cursor?.batches.return?.();
  }

  #open(partition: number): Cursor {
    const { log, topics } = this.#source;
    const [from, until] = [offsetIn(this.#range[0], partition), offsetIn(this.#range[1], partition)];
    const request = {
      topic: topics.deduped,
      partition,
      from,
      until,
      withMoved: true,
      isTransient: true,
      signal: this.#signal,
    };
    return { partition, batches: log.read(request)[Symbol.asyncIterator](), records: [], readUpTo: from };
  }

  async #readOn(cursor: Cursor): Promise<boolean> {
    const next = await cursor.batches.next();
    if (next.done === true) {
      // A read has no batch to report a loss with if all of its range is gone.
      const { log, topics } = this.#source;
      const { start } = await log.bounds(topics.deduped, cursor.partition);
      const goneUpTo = Math.max(cursor.readUpTo, Math.min(start, offsetIn(this.#range[1], cursor.partition)));
      this.lostOffsets += goneUpTo - cursor.readUpTo;
      cursor.readUpTo = goneUpTo;
      return false;
    }
    const lost = lostBefore(next.value);
    if (lost !== undefined) this.lostOffsets += lost.to - lost.from;
    cursor.records = next.value.records;
    cursor.readUpTo = next.value.nextOffset;
    return true;
  }
}
