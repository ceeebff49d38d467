// The log does not say how old the records were that it has removed. A partition that begins at 12:00 may have lost
// those of 11:59, or may have been idle since yesterday. A source therefore remembers when it had records.
import { z } from 'zod';

/** Append times, Unix ms. */
export const ACTIVITY = z.object({
  /** The records on both sides of the last silence that was longer than any window. */
  pausedMs: z.number(),
  resumedMs: z.number(),
  lastMs: z.number(),
});

export type Activity = z.infer<typeof ACTIVITY>;

/** @param reachMs how far the windows reach back */
export function activityAfter(before: Activity, appendedMs: number, reachMs: number): Activity {
  if (appendedMs - before.lastMs <= reachMs) return { ...before, lastMs: appendedMs };
  return { pausedMs: before.lastMs, resumedMs: appendedMs, lastMs: appendedMs };
}

/** Returns what is assumed without a stored one: an empty partition has been idle, and any other has not. */
export function assumedActivity(retainedFromMs: number, nowMs: number): Activity {
  return { pausedMs: 0, resumedMs: 0, lastMs: retainedFromMs === Infinity ? 0 : nowMs };
}

/** Returns the latest time at which a removed record can have been appended. */
export function removedUntilMs({ pausedMs, resumedMs, lastMs }: Activity, retainedFromMs: number): number {
  return Math.min(retainedFromMs, retainedFromMs <= resumedMs ? pausedMs : lastMs);
}
