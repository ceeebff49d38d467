// The log stores when its clock was last seen. Where that time leaps, the clock has jumped or no service ran, and in
// either case no consumer had the chance to read.
import type { Tables } from '../journal/tables.ts';

export type Clock = Tables['clock'];

/** The stored time is renewed this often. */
const NOTE_MS = 30_000;
/** A longer step is a gap. */
const MAX_STEP_MS = 60_000;
/** Each checkpoint repeats the gaps, so the oldest are merged. */
const MAX_GAPS = 32;

/** Returns the clock that is to be stored now, or the same object if it is recent enough. */
export function advance(clock: Clock, nowMs: number, intervalMs: number): Clock {
  const { seenMs } = clock;
  if (Math.abs(nowMs - seenMs) < NOTE_MS) return clock;
  // A clock that is set back takes back its jump.
  const gaps = clock.gaps.filter(([from]) => from < nowMs).map(([from, to]) => [from, Math.min(to, nowMs)] as const);
  if (nowMs - seenMs > Math.max(MAX_STEP_MS, NOTE_MS + 2 * intervalMs)) gaps.push([seenMs, nowMs]);
  const [first, second] = gaps;
  if (gaps.length > MAX_GAPS && first !== undefined && second !== undefined) {
    gaps.splice(0, 2, [second[0] - (first[1] - first[0]), second[1]]);
  }
  return { seenMs: nowMs, gaps };
}

/** Returns the time since which the log has run for `durationMs`. */
export function runningSince({ gaps }: Clock, nowMs: number, durationMs: number): number {
  return gaps.reduceRight(
    (sinceMs, [from, to]) => (sinceMs < to ? sinceMs - (to - from) : sinceMs),
    nowMs - durationMs,
  );
}
