import { type ResourceLimits, Worker } from 'node:worker_threads';

import { processBudget, releaseThreadMemory } from '@tandem/runtime/memory';
import { withTimeout } from '@tandem/runtime/time';

import { Bridge, type Methods } from './bridge.ts';

interface ThreadOptions {
  /** The file of the bundle with which it starts. */
  readonly entry: 'alerts-worker.js' | 'partition-worker.js' | 'rollup-worker.js';
  /** What to say if it fails, as in "cannot evaluate rules: their thread has ended". */
  readonly failure: string;
  /**
   * Whether a failure now has to end the process, as an uncaught error in the main thread would. Its partitions then go
   * to other instances. Otherwise only the calls to the thread fail.
   */
  readonly isVital: () => boolean;
  readonly resourceLimits?: ResourceLimits;
}

interface Question<Answer> {
  readonly ask: () => Promise<Answer>;
  /** What counts until the first answer. */
  readonly initial: Answer;
  readonly patienceMs: () => number | Promise<number>;
  readonly onError?: (error: unknown) => void;
}

/** The main thread's side of another thread. That one begins with `joinMainThread`. */
export class Thread<Remote extends Methods<Remote>> {
  readonly bridge: Bridge<Remote>;
  readonly #options: ThreadOptions;
  readonly #worker: Worker;
  readonly #ended = new AbortController();

  constructor(options: ThreadOptions) {
    const { entry, resourceLimits = {} } = options;
    const bundle = new URL('../../../dist/bundle/', import.meta.url);
    this.#options = options;
    // A thread shares the budget only if that exists before it.
    const budget = processBudget();
    this.#worker = new Worker(new URL(entry, bundle), { execArgv: [], resourceLimits });
    this.bridge = new Bridge(this.#worker);
    const { threadId } = this.#worker;
    this.#worker.on('error', (error: NodeJS.ErrnoException) => {
      // Its successor reads the same input, and must give way sooner.
      if (error.code === 'ERR_WORKER_OUT_OF_MEMORY') budget.halvings++;
      this.fail(error);
    });
    this.#worker.on('exit', (code) => {
      releaseThreadMemory(threadId);
      this.fail(new Error(`it has exited with code ${code}`));
    });
  }

  /** Aborts when the thread is being ended, or with the error when it has failed. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Says whether the process must stay alive for this thread. At first it must. */
  keepsProcessAlive(isNeeded: boolean): void {
    if (isNeeded) this.#worker.ref();
    else this.#worker.unref();
  }

  /**
   * Returns a function that asks the thread, or gives its last answer if it is busy or gone. That never rejects, and
   * has at most one question open.
   */
  asking<Answer>({ ask, initial, patienceMs, onError }: Question<Answer>): () => Promise<Answer> {
    let last = initial;
    let open: Promise<void> | undefined;
    const question = async (): Promise<void> => {
      try {
        last = await ask();
      } catch (error) {
        if (!this.ended.aborted) onError?.(error);
      }
      open = undefined;
    };
    return async () => {
      const timeoutMs = await patienceMs();
      await withTimeout((open ??= question()), timeoutMs, () => undefined);
      return last;
    };
  }

  /** @param reason the message with which open and later calls fail */
  async end(reason: string): Promise<void> {
    this.#ended.abort();
    this.bridge.close(new Error(reason));
    await this.#worker.terminate();
  }

  /** @throws {Error} if the thread is vital */
  fail(cause: Error): void {
    if (this.ended.aborted) return;
    const error = new Error(this.#options.failure, { cause });
    this.#ended.abort(error);
    void this.#worker.terminate();
    this.bridge.close(error);
    if (this.#options.isVital()) throw Object.assign(error, { stack: cause.stack });
  }
}
