import { wait } from '@tandem/runtime/lifecycle';
import { isFederated } from '@tandem/records';
import { type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';

/** By how much clocks of senders may be ahead of the log's, ms: samples of the lookback may have been written so much earlier. */
const CLOCK_SKEW_MS = 60_000;

/** What is read, and for whom. */
export interface RollupsReaderOptions {
  readonly log: RecordReader;
  readonly topic: string;
  /** How far back reading begins, ms. */
  readonly lookbackMs: number;
  /** Takes each record with samples, in the order of its partition; after a failure some come again. */
  readonly take: (record: LogRecord) => void;
  /** Pause after a failure, ms. */
  readonly retryMs: number;
  /** Told of what interrupted the reading; it is tried again. */
  readonly onError: (error: unknown) => void;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** Reads all partitions of `rollups`, from the lookback on and for ever. */
export class RollupsReader {
  readonly #options: RollupsReaderOptions;
  readonly #stopping = new AbortController();
  /** Partitions that have been read to their end. */
  readonly #complete = new Set<number>();
  #partitions: number | undefined;
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: RollupsReaderOptions) {
    this.#options = options;
  }

  /** Whether everything was read that was there when the reading began. */
  get isComplete(): boolean {
    return this.#complete.size === this.#partitions;
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { log, topic } = this.#options;
    await this.#trying(async () => {
      this.#partitions ??= await log.partitions(topic);
      await Promise.all(Array.from({ length: this.#partitions }, (_, partition) => this.#follow(partition)));
    });
  }

  #follow(partition: number): Promise<void> {
    const { log, topic, lookbackMs, now } = this.#options;
    const source = { topic, partition, signal: this.#stopping.signal };
    const take = (record: LogRecord): void => {
      if (isFederated(record.headers)) this.#options.take(record);
    };
    return this.#trying(async () => {
      this.#complete.delete(partition);
      const begin = await log.offsetAt(topic, partition, now() - lookbackMs - CLOCK_SKEW_MS);
      const from = await readToBarrier(log, source, begin, take);
      this.#complete.add(partition);
      for await (const { records } of log.read({ ...source, from })) records.forEach(take);
    });
  }

  /** Does something until it is stopped, again and again where it fails. */
  async #trying(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await work();
      } catch (error) {
        this.#options.onError(error);
        await wait(this.#options.retryMs, signal);
      }
    }
  }
}
