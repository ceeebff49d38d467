import { OVER, type AlertsClock } from '../clock.ts';

export interface Patience {
  readonly clock: AlertsClock;
  /** Time after which the log is considered unavailable. */
  readonly patienceMs: number;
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
export async function inTime<T>(
  work: (end: AbortSignal) => Promise<T>,
  { clock, patienceMs, signal }: Patience,
): Promise<T | undefined> {
  const end = new AbortController();
  const stop = (): void => end.abort(OVER);
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();
  try {
    return await Promise.race([work(end.signal).catch(() => undefined), lapse(clock, patienceMs, end.signal)]);
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}

async function lapse(clock: AlertsClock, patienceMs: number, signal: AbortSignal): Promise<undefined> {
  for (let part = 0; part < PARTS && (await clock.sleep(patienceMs / PARTS, signal)); part++);
}
