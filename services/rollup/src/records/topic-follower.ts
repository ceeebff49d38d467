import { type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';
import { sleep } from '@tandem/runtime/time';

interface TopicFollowerOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly topic: string;
  /** Returns the offset at which to start. */
  readonly startOf: (partition: number) => Promise<number>;
  /** Receives each record in partition order. Records may repeat after a failure. */
  readonly take: (record: LogRecord, partition: number) => void;
  /** The delay before a retry. */
  readonly retryMs: number;
  /** Called for each failure before the read is retried. */
  readonly onError: (error: unknown) => void;
}

/** Reads all partitions of a topic to their end, and then tails them. */
export class TopicFollower {
  readonly #options: TopicFollowerOptions;
  readonly #stopping = new AbortController();
  /** Partitions that have been read to their end. */
  readonly #complete = new Set<number>();
  #partitions: number | undefined;
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: TopicFollowerOptions) {
    this.#options = options;
  }

  /** Whether the reader has caught up with the records that existed when it started. */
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
    await this.#retry(async () => {
      this.#partitions ??= await log.partitions(topic);
      await Promise.all(Array.from({ length: this.#partitions }, (_, partition) => this.#follow(partition)));
    });
  }

  #follow(partition: number): Promise<void> {
    const { log, topic, startOf, take } = this.#options;
    const source = { topic, partition, signal: this.#stopping.signal };
    const onRecord = (record: LogRecord): void => take(record, partition);
    return this.#retry(async () => {
      this.#complete.delete(partition);
      const from = await readToBarrier(log, source, await startOf(partition), onRecord);
      this.#complete.add(partition);
      for await (const { records } of log.read({ ...source, from })) records.forEach(onRecord);
    });
  }

  /** Retries work until the reader is stopped. */
  async #retry(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await work();
      } catch (error) {
        this.#options.onError(error);
        await sleep(this.#options.retryMs, signal);
      }
    }
  }
}
