import { Backoff, sleep } from '@tandem/runtime/time';

import { isTransient } from './errors.ts';

export const FIRST_BACKOFF_MS = 20;

interface RetryOptions {
  readonly timeoutMs: number;
  /** The first pause, ms. Default 20. */
  readonly firstPauseMs?: number;
  /** Stops the retries, after which the last error is thrown. */
  readonly signal?: AbortSignal;
  /** Defaults to {@link isTransient}. */
  readonly shouldRetry?: (error: unknown) => boolean;
  /** The clock of the timeout, in monotonic ms. */
  readonly now?: () => number;
}

/** Retries with backoff. Throws the last error on timeout, or immediately if it is not retryable. */
export async function retry<T>(options: RetryOptions, attempt: () => Promise<T>): Promise<T> {
  const { timeoutMs, firstPauseMs = FIRST_BACKOFF_MS, signal, shouldRetry = isTransient } = options;
  const { now = (): number => performance.now() } = options;
  const deadline = now() + timeoutMs;
  const backoff = new Backoff({ firstMs: firstPauseMs, maxMs: 500 });
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const remainingMs = deadline - now();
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
