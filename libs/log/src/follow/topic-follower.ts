import type { Supervisor, Task } from '@tandem/runtime/lifecycle';

import type { RecordReader } from '../log.ts';
import type { RecordBatch } from '../record.ts';
import { type CursorOptions, PartitionCursor } from './partition-cursor.ts';

export interface TopicFollowerOptions extends Omit<CursorOptions, 'log' | 'partition' | 'onRestart'> {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly supervisor: Pick<Supervisor, 'run'>;
  readonly task: Task;
  /** See {@link CursorOptions.onRestart}. */
  readonly onRestart?: (partition: number) => void;
  /** Called for each failure, beside the supervisor. */
  readonly onError?: (error: unknown) => void;
}

interface Followed {
  /** The offset after the last batch that was taken. */
  position: number;
  /** The offset at which it was last fully read. Only then has a compacted topic shown every key. */
  caughtUp: number;
  isLoaded: boolean;
  /** The ends of the newest batches, newest first. */
  readonly recent: number[];
  /** The look-up of the end that is in flight, and the next one, which all later callers share. */
  endInFlight: Promise<unknown>;
  nextEnd: Promise<number> | undefined;
}

/**
 * Under steady writes a tail never quite catches up. After the initial load, a barrier waits for at most this many
 * extra batches.
 */
const CHASED_BATCHES = 8;

/**
 * Reads all partitions of a topic to their end, and then tails them. After any failure it goes on from where it was,
 * or from the start if the topic was made anew.
 */
export class TopicFollower {
  readonly #options: TopicFollowerOptions;
  readonly #followed = new Map<number, Followed>();
  readonly #running = new Set<Promise<unknown>>();
  readonly #waiting = new Set<() => void>();
  #partitions: number | undefined;

  constructor(options: TopicFollowerOptions) {
    this.#options = options;
  }

  /** The number of partitions, once the log has said it. */
  get partitions(): number | undefined {
    return this.#partitions;
  }

  /** Whether it has taken the records that existed when it started. */
  get isLoaded(): boolean {
    return this.#partitions !== undefined && [...this.#followed.values()].every(({ isLoaded }) => isLoaded);
  }

  /** Starts following. Resolves once the partitions are known, or the task's signal aborts. Never rejects. */
  start(): Promise<void> {
    return this.#supervise(() => this.#count());
  }

  /** Resolves when all reads have ended, after the task's signal has aborted. */
  async ended(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  /** Waits until all partitions are read to the end. @throws {LogError} if the log is unavailable */
  async readAllToEnd(signal: AbortSignal): Promise<boolean> {
    if (this.#partitions === undefined) return false;
    const results = await Promise.all([...this.#followed.keys()].map((partition) => this.readToEnd(partition, signal)));
    return results.every(Boolean);
  }

  /**
   * Waits until all records acknowledged before the call are taken. Returns false if the signal aborts first.
   *
   * @throws {LogError} if the end offset cannot be fetched
   */
  async readToEnd(partition: number, signal: AbortSignal): Promise<boolean> {
    const followed = this.#followed.get(partition);
    if (followed === undefined) return false;
    const end = await this.#endOf(partition, followed);
    return this.#until(() => followed.caughtUp >= end, signal);
  }

  /** Waits until all records before an offset are taken. Returns false if the signal aborts first. */
  readTo(partition: number, end: number, signal: AbortSignal): Promise<boolean> {
    return this.#until(() => (this.#followed.get(partition)?.position ?? 0) >= end, signal);
  }

  async #supervise(work: (recovered: () => void) => Promise<void>): Promise<void> {
    const { supervisor, task, onError } = this.#options;
    const running = supervisor.run(task, (recovered) =>
      work(recovered).catch((error: unknown) => {
        if (!task.signal.aborted) onError?.(error);
        throw error;
      }),
    );
    this.#running.add(running);
    await running;
    this.#running.delete(running);
  }

  /** A topic that is made anew may have another number of partitions. */
  async #count(): Promise<void> {
    const { log, topic } = this.#options;
    this.#partitions = await log.partitions(topic);
    for (let partition = 0; partition < this.#partitions; partition++) {
      if (!this.#followed.has(partition)) this.#follow(partition);
    }
  }

  #follow(partition: number): void {
    const { task, take, onRestart } = this.#options;
    const restart = (): void => {
      followed.position = 0;
      followed.caughtUp = 0;
      followed.recent.length = 0;
      onRestart?.(partition);
    };
    const takeBatch = async (batch: RecordBatch): Promise<void> => {
      await take(batch);
      this.#advance(followed, batch);
    };
    const cursor = new PartitionCursor({ ...this.#options, partition, take: takeBatch, onRestart: restart });
    const followed: Followed = {
      position: 0,
      caughtUp: 0,
      isLoaded: false,
      recent: [],
      endInFlight: Promise.resolve(),
      nextEnd: undefined,
    };
    this.#followed.set(partition, followed);
    let isRetry = false;
    void this.#supervise(async (recovered) => {
      if (isRetry) await this.#count();
      isRetry = true;
      if (partition >= (this.#partitions ?? 0)) {
        this.#followed.delete(partition);
        restart();
        return;
      }
      await cursor.catchUp(task.signal);
      if (task.signal.aborted) return;
      followed.isLoaded = true;
      this.#advance(followed, { nextOffset: cursor.position, end: cursor.position });
      recovered();
      await cursor.tail(task.signal);
    });
  }

  #advance(followed: Followed, { nextOffset, end }: Pick<RecordBatch, 'nextOffset' | 'end'>): void {
    followed.position = nextOffset;
    if (followed.isLoaded) followed.recent.unshift(nextOffset);
    const [longPassed = 0] = followed.recent.splice(CHASED_BATCHES);
    followed.caughtUp = nextOffset >= end ? nextOffset : Math.max(followed.caughtUp, longPassed);
    for (const wake of [...this.#waiting]) wake();
  }

  /** Fetches an end offset that is no older than the call. Concurrent callers share one request. */
  #endOf(partition: number, followed: Followed): Promise<number> {
    const { log, topic } = this.#options;
    followed.nextEnd ??= followed.endInFlight.then(async () => {
      followed.nextEnd = undefined;
      const bounds = log.bounds(topic, partition);
      followed.endInFlight = bounds.catch(() => undefined);
      return (await bounds).end;
    });
    return followed.nextEnd;
  }

  async #until(isReached: () => boolean, signal: AbortSignal): Promise<boolean> {
    while (!isReached() && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          this.#waiting.delete(wake);
          signal.removeEventListener('abort', wake);
          resolve();
        };
        this.#waiting.add(wake);
        signal.addEventListener('abort', wake);
      });
    }
    return !signal.aborted;
  }
}
