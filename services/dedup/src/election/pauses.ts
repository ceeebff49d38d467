// What is usual for a sender. Dedup keeps one pause for each window of 15 s in which it has heard the sender.

const MAX_WINDOWS = 20;
/** With this many, the longest pause is taken for an outage. */
const ENOUGH_WINDOWS = 8;

/** Returns the pauses of the recent windows after one more has closed, newest last. */
export function withWindow(pausesMs: readonly number[], pauseMs: number): readonly number[] {
  return [...pausesMs, pauseMs].slice(-MAX_WINDOWS);
}

/** Returns the second longest pause, once there are enough. */
export function usualOf(pausesMs: readonly number[]): number | undefined {
  return pausesMs.length < ENOUGH_WINDOWS ? undefined : pausesMs.toSorted((a, b) => b - a)[1];
}
