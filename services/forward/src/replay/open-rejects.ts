import { type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';
import { HEADER, rejectRecord, rejectRetriedRecord } from '@tandem/records';

import { type RejectSummary, summarize } from './rejects.ts';

interface Partition {
  next: number;
  /** By offset, oldest first. */
  readonly open: Map<number, RejectSummary>;
  /** The offset of the newest reject that had to make room. */
  forgotten: number;
}

/** Keeps the summaries of the newest open rejects, and reads each record of the topic only once. */
export class OpenRejects {
  readonly #log: RecordReader;
  readonly #topic: string;
  readonly #maxRejects: number;
  readonly #partitions: Partition[] = [];

  constructor(log: RecordReader, topic: string, maxRejects = 10_000) {
    this.#log = log;
    this.#topic = topic;
    this.#maxRejects = maxRejects;
  }

  /**
   * Reads on until the end of the topic or the signal. Calls must not overlap.
   *
   * @returns the newest first, and whether they are all
   */
  async read(signal: AbortSignal): Promise<{ readonly rejects: RejectSummary[]; readonly isComplete: boolean }> {
    const topic = this.#topic;
    const count = await this.#log.partitions(topic);
    let isComplete = true;
    for (let partition = 0; partition < count; partition++) {
      const state = (this.#partitions[partition] ??= { next: 0, open: new Map(), forgotten: -1 });
      const { start, end } = await this.#log.bounds(topic, partition);
      for (const offset of state.open.keys()) if (offset < start) state.open.delete(offset);
      if (Math.max(start, state.next) < end) {
        await readToBarrier(this.#log, { topic, partition, signal }, Math.max(start, state.next), (record) => {
          this.#apply(state, partition, record);
          state.next = record.offset + 1;
        });
        if (!signal.aborted) state.next = Math.max(state.next, end);
      }
      isComplete &&= state.forgotten < start && Math.max(start, state.next) >= end;
    }
    const rejects = this.#partitions.flatMap(({ open }) => [...open.values()].toReversed());
    return { rejects: rejects.sort((a, b) => b.rejectedAtMs - a.rejectedAtMs), isComplete };
  }

  #apply(state: Partition, partition: number, record: LogRecord): void {
    const { offset, timestampMs, headers } = record;
    if (rejectRetriedRecord.is(headers)) {
      const retried = rejectRetriedRecord.decode(record);
      if (retried.ok) state.open.delete(retried.value.offset);
    }
    const decoded = headers[HEADER.kind] === undefined ? rejectRecord.decode(record) : undefined;
    if (decoded?.ok !== true) return;
    const id = `${partition}-${offset}`;
    state.open.set(offset, { id, rejectedAtMs: timestampMs, retriedAtMs: null, ...summarize(decoded.value) });
    if (this.#partitions.reduce((sum, { open }) => sum + open.size, 0) <= this.#maxRejects) return;
    const fullest = this.#partitions.reduce((a, b) => (b.open.size > a.open.size ? b : a));
    const [oldest = 0] = fullest.open.keys();
    fullest.open.delete(oldest);
    fullest.forgotten = oldest;
  }
}
