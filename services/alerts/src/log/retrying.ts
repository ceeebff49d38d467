import { type AlertsClock } from '../clock.ts';

export interface Retrying {
  readonly clock: AlertsClock;
  /** Delay after a failure. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  /** Called for each failure. */
  readonly onError: (error: unknown) => void;
}

/** Retries until the work succeeds. Returns false if the signal aborts first. */
export async function retrying(work: () => Promise<unknown>, options: Retrying): Promise<boolean> {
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
