import { isTransient } from './errors.ts';

const FIRST_BACKOFF_MS = 20;

/** Sleeps for `ms`, or resolves early if the signal aborts. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) {
      resolve();
      return;
    }
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal?.addEventListener('abort', done, { once: true });
  });
}

/** Rejects with the result of `onTimeout` if the work takes longer than `ms`. */
export function withTimeout<T>(ms: number, work: Promise<T>, onTimeout: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(onTimeout()), ms);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Capped exponential backoff. */
export class Backoff {
  readonly #firstMs: number;
  readonly #maxMs: number;
  #nextMs: number;

  constructor(maxMs: number, firstMs: number = FIRST_BACKOFF_MS) {
    this.#firstMs = firstMs;
    this.#maxMs = maxMs;
    this.#nextMs = firstMs;
  }

  /** Returns the next delay in ms. */
  next(): number {
    const ms = this.#nextMs;
    this.#nextMs = Math.min(2 * ms, this.#maxMs);
    return ms;
  }

  reset(): void {
    this.#nextMs = this.#firstMs;
  }
}

interface RetryOptions {
  readonly timeoutMs: number;
  /** The first pause, ms. Default 20. */
  readonly firstPauseMs?: number;
  /** Stops the retries, after which the last error is thrown. */
  readonly signal?: AbortSignal;
  /** Defaults to {@link isTransient}. */
  readonly shouldRetry?: (error: unknown) => boolean;
}

/** Retries with backoff. Throws the last error on timeout, or immediately if it is not retryable. */
export async function retry<T>(options: RetryOptions, attempt: () => Promise<T>): Promise<T> {
  const { timeoutMs, firstPauseMs, signal, shouldRetry = isTransient } = options;
  const deadline = performance.now() + timeoutMs;
  const backoff = new Backoff(500, firstPauseMs);
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const remainingMs = deadline - performance.now();
      if (remainingMs <= 0 || signal?.aborted === true || !shouldRetry(error)) throw error;
      await sleep(Math.min(backoff.next(), remainingMs), signal);
    }
  }
}

/**
 * Calls candidates in order until `needed` of them succeed. The next is started when one fails and every `delayMs`, so
 * a hung candidate costs that delay instead of its full timeout.
 *
 * @throws the first error, once too few candidates remain
 */
export function hedge<T>(
  candidates: readonly (() => Promise<T>)[],
  { needed, delayMs }: { readonly needed: number; readonly delayMs: number },
): Promise<[T, ...T[]]> {
  const remaining = [...candidates];
  const responses: T[] = [];
  const failures: Error[] = [];
  let timer: NodeJS.Timeout | undefined;
  return new Promise<[T, ...T[]]>((resolve, reject) => {
    const onResponse = (response: T): void => {
      if (responses.length + 1 === needed) resolve([response, ...responses]);
      responses.push(response);
    };
    const onFailure = (error: unknown): void => {
      failures.push(error instanceof Error ? error : new Error(String(error)));
      startNext();
    };
    const startNext = (): void => {
      if (candidates.length - failures.length < needed) reject(failures[0] ?? new Error('too few brokers are known'));
      else if (responses.length < needed) remaining.shift()?.().then(onResponse, onFailure);
    };
    timer = setInterval(startNext, delayMs);
    for (let started = 0; started < needed; started++) startNext();
  }).finally(() => clearInterval(timer));
}
