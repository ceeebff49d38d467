import { type Clock, Deadline, whenAborted } from '@tandem/runtime/time';

interface TimeoutOptions {
  readonly clock: Clock;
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
export async function withLogTimeout<T>(
  work: (signal: AbortSignal) => Promise<T>,
  { clock, timeoutMs, signal }: TimeoutOptions,
): Promise<T | undefined> {
  const deadline = new Deadline(timeoutMs, signal, inParts(clock));
  const ended = whenAborted(deadline.signal);
  try {
    return await Promise.race([work(deadline.signal).catch(() => undefined), ended]);
  } finally {
    deadline.cancel();
  }
}

function inParts(clock: Clock): Clock {
  const schedule = (run: () => void, delayMs: number): (() => void) => {
    let cancel: () => void;
    const start = (parts: number): void => {
      cancel = clock.schedule(parts === 1 ? run : () => start(parts - 1), delayMs / PARTS);
    };
    start(PARTS);
    return () => cancel();
  };
  return { now: () => clock.now(), schedule };
}

export interface RetryOptions {
  readonly clock: Clock;
  /** Delay after a failure. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  /** Called for each failure. */
  readonly onError: (error: unknown) => void;
}
