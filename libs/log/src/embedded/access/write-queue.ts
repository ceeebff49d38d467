import { LogError, messageOf, OUT_OF_SPACE } from '../../log-error.ts';
import type { Journal } from '../journal/journal.ts';
import type { Transaction } from '../journal/transaction.ts';

/** The size limit of one transaction. Further jobs wait for the next. */
const GROUP_BYTES = 8 * 1_048_576;

interface WriteJob<T> {
  /** The size that counts towards the queue and transaction limits. */
  readonly bytes: number;
  /** Ends the journal's segment. */
  readonly endsSegment?: boolean;
  /**
   * Runs again if another process commits first. It must validate before its first change, because an error fails only
   * this job and undoes nothing.
   */
  run(transaction: Transaction): T;
}

interface WriteQueueOptions {
  readonly journal: Journal;
  readonly path: string;
  readonly maxWaitingBytes: number;
  /** How long after a commit the next one may wait for as many jobs as were in flight then. */
  readonly gatherMs: number;
  /** Called when the disk has no room for a commit. It returns whether it has made some. */
  readonly onFull: (error: LogError) => boolean;
}

interface QueuedJob {
  readonly job: WriteJob<unknown>;
  readonly settle: (outcome: Outcome) => void;
}

type Outcome = { readonly value: unknown } | { readonly error: Error };

/**
 * Implements group commit. One transaction runs at a time, and jobs queued meanwhile share the next one. A job
 * resolves once its commit is on disk.
 */
export class WriteQueue {
  readonly #options: WriteQueueOptions;
  #waiting: QueuedJob[] = [];
  #waitingBytes = 0;
  #running: Promise<void> | undefined;
  /** The number of jobs that were in flight when the last commit ended, and that time on the monotonic clock. */
  #expected = { jobs: 0, sinceMs: 0 };
  #onGathered: (() => void) | undefined;

  constructor(options: WriteQueueOptions) {
    this.#options = options;
  }

  /** The size of the jobs that are queued. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /**
   * Runs a job unless the queue is full. Use this for callers that can retry later.
   *
   * @throws {LogError} `unavailable` if the queue is full, and any error of `run`
   */
  offer<T>(job: WriteJob<T>): Promise<T> {
    const limit = this.#options.maxWaitingBytes;
    if (this.#waitingBytes === 0 || this.#waitingBytes + job.bytes <= limit) return this.run(job);
    const message = `cannot append: ${this.#waitingBytes} bytes are already queued for writing (limit ${limit})`;
    return Promise.reject(new LogError('unavailable', message));
  }

  /**
   * Runs a job even if the queue is full. Use this for jobs that are already bounded (one commit per claim) and must
   * not fail because of append load.
   *
   * @throws {LogError} the job's error, or `full` or `unavailable` if the commit fails
   */
  run<T>(job: WriteJob<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      this.#waitingBytes += job.bytes;
      this.#waiting.push({
        job,
        settle: (outcome) => {
          if ('error' in outcome) reject(outcome.error);
          else resolve(outcome.value as T);
        },
      });
      if (this.#isGathered()) this.#onGathered?.();
      this.#running ??= this.#drain();
    });
  }

  /** Commits a change of rows, as {@link run} does. */
  change<T>(run: (transaction: Transaction) => T): Promise<T> {
    return this.run({ bytes: 0, run });
  }

  /** Resolves when the queue is empty. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  async #drain(): Promise<void> {
    // Jobs queued in the same event loop turn share the first transaction.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      if (!this.#isGathered()) await this.#gather();
      await this.#commitGroup();
    }
    this.#running = undefined;
  }

  #isGathered(): boolean {
    const isLarge = this.#waitingBytes >= Math.min(GROUP_BYTES, this.#options.maxWaitingBytes / 2);
    return isLarge || this.#waiting.length >= this.#expected.jobs;
  }

  /** A commit costs more CPU time than its jobs, so writers that were concurrent wait briefly for each other. */
  async #gather(): Promise<void> {
    const remainingMs = this.#expected.sinceMs + this.#options.gatherMs - performance.now();
    if (remainingMs < 1) return;
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#onGathered = resolve;
      timer = setTimeout(resolve, remainingMs);
    });
    this.#onGathered = undefined;
    clearTimeout(timer);
  }

  async #commitGroup(): Promise<void> {
    const group = this.#dequeueGroup();
    const outcomes = await this.#commit(group.map(({ job }) => job));
    this.#expected = { jobs: group.length + this.#waiting.length, sinceMs: performance.now() };
    for (const [i, outcome] of outcomes.entries()) group[i]?.settle(outcome);
  }

  async #commit(jobs: readonly WriteJob<unknown>[]): Promise<Outcome[]> {
    const { journal, path, onFull } = this.#options;
    const endsSegment = jobs.some((job) => job.endsSegment === true);
    for (;;) {
      try {
        return await journal.commit((transaction) => jobs.map((job) => attempt(job, transaction)), endsSegment);
      } catch (cause) {
        const error = writeError(cause, path);
        // After a sync has failed the commit may still count, so it must not be repeated.
        const mayRepeat = (cause as NodeJS.ErrnoException).syscall !== 'fdatasync';
        if (error.reason !== 'full' || !onFull(error) || !mayRepeat) return jobs.map(() => ({ error }));
      }
    }
  }

  #dequeueGroup(): QueuedJob[] {
    let bytes = 0;
    let count = 0;
    for (const { job } of this.#waiting) {
      if (count > 0 && bytes + job.bytes > GROUP_BYTES) break;
      bytes += job.bytes;
      count += 1;
    }
    this.#waitingBytes -= bytes;
    return this.#waiting.splice(0, count);
  }
}

function attempt(job: WriteJob<unknown>, transaction: Transaction): Outcome {
  try {
    return { value: job.run(transaction) };
  } catch (error) {
    return { error: error instanceof Error ? error : new Error(String(error)) };
  }
}

const DISK_FULL_CODES: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG']);
/** Node has no name for EDQUOT. */
const EDQUOT = -122;

/** Converts the error of a file system call to a {@link LogError}. */
export function writeError(cause: unknown, path: string): LogError {
  if (cause instanceof LogError) return cause;
  const { code, errno } = cause as NodeJS.ErrnoException;
  const isFull = DISK_FULL_CODES.has(code) || errno === EDQUOT;
  const message = `cannot write to the log in "${path}": ${isFull ? OUT_OF_SPACE : ''}${messageOf(cause)}`;
  return new LogError(isFull ? 'full' : 'unavailable', message, { cause });
}
