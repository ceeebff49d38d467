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
export const OVER = new DOMException('nobody waits any more', 'AbortError');
