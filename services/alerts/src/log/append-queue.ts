import { LogError, type RecordAppender, type RecordReader } from '@tandem/log';
import { type Clock, sleep, withTimeout } from '@tandem/runtime/time';

import { type EncodedRecord, partitionByKey } from './keys.ts';

export interface AppendQueueOptions {
  readonly log: Pick<RecordAppender, 'append'> & Pick<RecordReader, 'partitions'>;
  /** Full name of the topic. */
  readonly topic: string;
  readonly clock: Clock;
  readonly counts: {
    readonly written: { inc(records: number): void };
    readonly dropped: { inc(labels: { readonly reason: string }, records?: number): void };
    readonly retries: { inc(): void };
  };
  /** Called when an append fails. The records stay queued and are retried. */
  readonly onFailure: (error: unknown) => void;
  /** Maximum number of queued records. */
  readonly maxQueued: number;
}

const MAX_QUEUED_BYTES = 16 * 1_048_576;
/** Delay before a failed append is retried. */
const RETRY_MS = 1000;
/** Time allowed for draining the queue. It fits within the shutdown deadline of the process. */
const STOP_MS = 2000;

/** Limits for a single append. */
const BATCH_RECORDS = 500;
const BATCH_BYTES = 524_288;

/** Appends records in order and in batches, and buffers them while the log is unavailable. */
export class AppendQueue {
  readonly #options: AppendQueueOptions;
  readonly #counts: AppendQueueOptions['counts'];
  readonly #waiting: EncodedRecord[] = [];
  readonly #ended = new AbortController();
  #bytes = 0;
  #partitions: number | undefined;
  /** The number of records from an oversized batch that remain to be appended one by one. */
  #alone = 0;
  #stopping = false;
  #writing: Promise<void> | undefined;

  constructor(options: AppendQueueOptions) {
    this.#options = options;
    this.#counts = options.counts;
  }

  get size(): number {
    return this.#waiting.length;
  }

  /** Queues a record, or counts it as dropped and returns false. Never blocks. */
  put(record: EncodedRecord): boolean {
    const bytes = sizeOf(record);
    if (this.#stopping || this.size >= this.#options.maxQueued || this.#bytes + bytes > MAX_QUEUED_BYTES) {
      this.#counts.dropped.inc({ reason: this.#stopping ? 'stopped' : 'queue-full' });
      return false;
    }

    this.#waiting.push(record);
    this.#bytes += bytes;
    this.#writing ??= this.#write();
    return true;
  }

  /** Drains the queue until the timeout, then drops the rest. */
  async stop(): Promise<void> {
    this.#stopping = true;
    if (this.#writing !== undefined) await withTimeout(this.#writing, STOP_MS, () => undefined, this.#options.clock);
    this.#ended.abort();
    const unwritten = this.#waiting.splice(0).length;
    this.#bytes = 0;
    if (unwritten > 0) this.#counts.dropped.inc({ reason: 'stopped' }, unwritten);
  }

  async #write(): Promise<void> {
    // Let records queued in the same tick join this batch.
    await Promise.resolve();
    while (this.#waiting.length > 0 && !this.#ended.signal.aborted) {
      if (!(await this.#appendBatch())) await sleep(RETRY_MS, this.#ended.signal, this.#options.clock);
    }
    this.#writing = undefined;
  }

  /** Appends one batch. Returns false if the caller should back off. */
  async #appendBatch(): Promise<boolean> {
    const { log, topic, onFailure } = this.#options;
    const batch = this.#waiting.slice(0, this.#batchSize());
    try {
      const partitions = (this.#partitions ??= await log.partitions(topic));
      await log.append(batch.map((record) => partitionByKey(record, topic, partitions)));
    } catch (error) {
      if (this.#isTooLarge(error, batch.length)) return true;
      this.#counts.retries.inc();
      onFailure(error);
      return false;
    }
    if (this.#ended.signal.aborted) return true;
    this.#remove(batch.length);
    this.#counts.written.inc(batch.length);
    return true;
  }

  #batchSize(): number {
    if (this.#alone > 0) return 1;
    let bytes = 0;
    const over = this.#waiting.slice(0, BATCH_RECORDS).findIndex((record) => (bytes += sizeOf(record)) > BATCH_BYTES);
    return over === -1 ? BATCH_RECORDS : Math.max(1, over);
  }

  #isTooLarge(error: unknown, records: number): boolean {
    if (!(error instanceof LogError) || error.reason !== 'too-large') return false;
    if (records > 1) {
      this.#alone = records;
    } else {
      this.#remove(1);
      this.#counts.dropped.inc({ reason: 'too-large' });
    }
    return true;
  }

  #remove(records: number): void {
    for (const record of this.#waiting.splice(0, records)) this.#bytes -= sizeOf(record);
    this.#alone = Math.max(0, this.#alone - records);
  }
}

function sizeOf({ key, value }: EncodedRecord): number {
  return (key?.length ?? 0) + (value?.length ?? 0);
}
