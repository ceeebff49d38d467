import { sharedAbortController } from './shared-abort.ts';

export interface AlertsClock {
  /** Returns the time in whole Unix ms. Inside the service this is the instance's estimate of log time. */
  now(): number;
  /** Resolves to true after `ms`, or to false as soon as the signal aborts. Never rejects. */
  sleep(ms: number, signal: AbortSignal): Promise<boolean>;
}

/**
 * The shared reason for cancelling a wait. `abort()` without a reason creates a new exception each time, which costs
 * as much as the wait itself.
 */
export const CANCELLED = new DOMException('the wait was cancelled', 'AbortError');

interface TimeoutOptions {
  readonly clock: AlertsClock;
  /** Time after which the log is considered unavailable. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * The timeout is slept in several parts. When a paused process resumes, its timer fires before it sees a response that
 * arrived during the pause. That way a pause costs only one part and is not mistaken for an outage.
 */
const PARTS = 10;

/**
 * Runs a log operation. Returns `undefined` if it fails, times out or is aborted.
 *
 * @param work gets a signal that aborts when its result is no longer needed, but may keep running
 */
export async function withTimeout<T>(
  work: (signal: AbortSignal) => Promise<T>,
  { clock, timeoutMs, signal }: TimeoutOptions,
): Promise<T | undefined> {
  const controller = sharedAbortController();
  const stop = (): void => controller.abort(CANCELLED);
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();
  try {
    return await Promise.race([
      work(controller.signal).catch(() => undefined),
      sleepInParts(clock, timeoutMs, controller.signal),
    ]);
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}

async function sleepInParts(clock: AlertsClock, timeoutMs: number, signal: AbortSignal): Promise<undefined> {
  for (let part = 0; part < PARTS && (await clock.sleep(timeoutMs / PARTS, signal)); part++);
}

export interface RetryOptions {
  readonly clock: AlertsClock;
  /** Delay after a failure. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  /** Called for each failure. */
  readonly onError: (error: unknown) => void;
}

/** Retries until the work succeeds. Returns false if the signal aborts first. */
export async function retryUntilSuccess(work: () => Promise<unknown>, options: RetryOptions): Promise<boolean> {
  const { clock, retryMs, signal, onError } = options;
  while (!signal.aborted) {
    try {
      await work();
      return !signal.aborted;
    } catch (error) {
      onError(error);
    }
    await clock.sleep(retryMs, signal);
  }
  return false;
}
