// Scrapes with the same labels write one series, which then has the timestamps of several loops. Its steps are uneven
// although nothing is missed, and a standby with other phases has samples in the wide ones.
import { SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import { JITTER, type Point, WIDEST_STEP } from './point-list.ts';

/** The standby's samples are also counted this much earlier and later, so that jitter at an edge adds none. */
const SHIFTS_MS = [0, -100, 100];
/** A hole that is more than so many times as wide as each other step is no part of a rhythm. */
const OUTLIER = 2.5;

/** The time from one timestamp to the next. */
export interface Spacing {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Returns whether a hole may belong to a replica's rhythm. That is so if a standby has no more samples than the replica
 * between the hole and another uneven step, or if the standby pauses about as long at that time.
 */
export function isRhythm(hole: Spacing, own: readonly Point[], standby: readonly Point[]): boolean {
  const ownMs = timesOf(own);
  const standbyMs = timesOf(standby);
  // Of slow loops less than one round may be known, so that there is nothing to count.
  const isAlike = (step: Spacing): boolean =>
    step.fromMs < hole.toMs && step.toMs > hole.fromMs && WIDEST_STEP * widthMs(step) >= widthMs(hole);
  if (widthMs(hole) <= SLOWEST_SCRAPE_MS && unevenSteps(standbyMs).some(isAlike)) return true;
  const isOther = ({ fromMs }: Spacing): boolean => fromMs !== hole.fromMs;
  if (stepsOf(ownMs).every((step) => !isOther(step) || OUTLIER * widthMs(step) < widthMs(hole))) return false;
  // The end of the hole counts as a sample, also while the replica's next one is still to come.
  const countedMs = ownMs.includes(hole.toMs) ? ownMs : [...ownMs, hole.toMs];
  const keepsUp = (fromMs: number, toMs: number): boolean => {
    const count = countIn(countedMs, fromMs, toMs);
    return SHIFTS_MS.some((shiftMs) => countIn(standbyMs, fromMs + shiftMs, toMs + shiftMs) <= count);
  };
  const others = unevenSteps(ownMs).filter(isOther);
  return others.some(({ fromMs, toMs }) =>
    fromMs < hole.fromMs ? keepsUp(toMs, hole.toMs) : keepsUp(hole.fromMs, fromMs),
  );
}

/** Returns the steps that differ from the median. */
function unevenSteps(timesMs: readonly number[]): Spacing[] {
  const steps = stepsOf(timesMs);
  const usualMs = steps.map(widthMs).sort((a, b) => a - b)[(steps.length - 1) >> 1] ?? 0;
  return steps.filter((step) => Math.abs(widthMs(step) - usualMs) > JITTER * usualMs);
}

function stepsOf(timesMs: readonly number[]): Spacing[] {
  return timesMs.slice(1).map((toMs, index) => ({ fromMs: timesMs[index] ?? toMs, toMs }));
}

function widthMs({ fromMs, toMs }: Spacing): number {
  return toMs - fromMs;
}

function timesOf(points: readonly Point[]): number[] {
  return points.filter(({ isStale }) => !isStale).map(({ timeMs }) => timeMs);
}

function countIn(timesMs: readonly number[], fromMs: number, toMs: number): number {
  return timesMs.reduce((count, timeMs) => count + Number(timeMs > fromMs && timeMs <= toMs), 0);
}
