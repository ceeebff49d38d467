// The one estimate of how long a sender usually pauses between its records (README.md, "The usual pause").
import { BATCH_DEADLINE_MS, QUEUES_APART_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

/** The longest supported scrape interval, with room for jitter. */
export const LONGEST_GAP_MS = SLOWEST_SCRAPE_MS + QUEUES_APART_MS;

/** Dedup keeps the longest pause of each window of this much log time in which it has heard the sender. */
const WINDOW_MS = 15_000;
/** The kept pauses cover this much time, so a sender that has become slower is known as such by then. */
const MEMORY_MS = 900_000;
/** A stretch has this many windows, or covers `LONGEST_GAP_MS`. Every pause that recurs falls into it. */
const STRETCH_WINDOWS = 8;

/** What two consecutive records of a sender show. Times are Unix ms. */
export interface Arrival {
  /** The log times of the earlier and of the later record. */
  readonly beforeMs: number;
  readonly nowMs: number;
  /** How far the later record has moved the sender's newest sample on. */
  readonly advanceMs: number;
}

/** Returns the pause before a record. Waiting for Tandem does not count, and shows in samples that move on less far. */
export function pauseOf({ beforeMs, nowMs, advanceMs }: Arrival): number {
  return Math.max(0, Math.min(nowMs - beforeMs, advanceMs + BATCH_DEADLINE_MS));
}

/** Returns the pauses of the recent windows after a record, newest last. */
export function withPause(pausesMs: readonly number[], arrival: Arrival): readonly number[] {
  const pauseMs = pauseOf(arrival);
  if (pauseMs > 2 * LONGEST_GAP_MS) return pausesMs;
  const openMs = pausesMs.at(-1);
  const isSameWindow = Math.floor(arrival.nowMs / WINDOW_MS) <= Math.floor(arrival.beforeMs / WINDOW_MS);
  if (isSameWindow && openMs !== undefined) return pauseMs > openMs ? pausesMs.with(-1, pauseMs) : pausesMs;
  let from = pausesMs.length;
  for (let coveredMs = spanOf(pauseMs); from > 0 && coveredMs < MEMORY_MS;) coveredMs += spanOf(pausesMs[--from] ?? 0);
  return [...pausesMs.slice(from), pauseMs];
}

/**
 * Returns the longest pause that every stretch has had, or `undefined` until there is a whole stretch. A sender that
 * scrapes at 0 s and 5 s of each minute has a pause of 55 s in all of them. One that sends every 15 s keeps 15 s however
 * often it is down, as long as it has run for two minutes on end within `MEMORY_MS`.
 */
export function usualPauseMs(pausesMs: readonly number[]): number | undefined {
  let usualMs = Infinity;
  for (let from = 0; from < pausesMs.length; from++) usualMs = Math.min(usualMs, longestOfStretch(pausesMs, from));
  return usualMs === Infinity ? undefined : usualMs;
}

/** Returns the usual pause. Until that is known it is the longest so far, or 0. */
export function expectedPauseMs(pausesMs: readonly number[]): number {
  return usualPauseMs(pausesMs) ?? Math.max(0, ...pausesMs);
}

/** Returns the longest pause of the stretch that begins at an index, or `Infinity` if that has not ended. */
function longestOfStretch(pausesMs: readonly number[], from: number): number {
  let longestMs = 0;
  let coveredMs = 0;
  for (let at = from; at < pausesMs.length; at++) {
    const pauseMs = pausesMs[at] ?? 0;
    longestMs = Math.max(longestMs, pauseMs);
    coveredMs += spanOf(pauseMs);
    if (at + 1 - from === STRETCH_WINDOWS || coveredMs >= LONGEST_GAP_MS) return longestMs;
  }
  return Infinity;
}

function spanOf(pauseMs: number): number {
  return Math.max(pauseMs, WINDOW_MS);
}
