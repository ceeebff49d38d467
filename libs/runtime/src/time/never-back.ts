import { type Clock, SYSTEM_CLOCK } from './clock.ts';

/** Smaller differences between the two clocks come from rounding and slewing. */
const TOLERANCE_MS = 1000;

/**
 * Returns a clock for waits and expiries, which no step of the wall clock can stretch. It goes on when the wall clock
 * is set back. It follows a step forward, which may be a machine that has slept. Do not compare it with a timestamp.
 */
export function neverBack(wallNow: () => number, monotonic: Pick<Clock, 'now'> = SYSTEM_CLOCK): () => number {
  let last: { readonly wallMs: number; readonly elapsedMs: number } | undefined;
  let aheadMs = 0;
  return () => {
    const reading = { wallMs: wallNow(), elapsedMs: monotonic.now() };
    const { wallMs, elapsedMs } = last ?? reading;
    const lostMs = reading.elapsedMs - elapsedMs - (reading.wallMs - wallMs);
    if (lostMs > TOLERANCE_MS) aheadMs += Math.round(lostMs);
    last = reading;
    return reading.wallMs + aheadMs;
  };
}
