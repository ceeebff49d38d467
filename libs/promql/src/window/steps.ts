import { detectReset, divide, histogramIncrease } from '@tandem/prometheus/histogram';

import { isSameHistogram, type Value } from '../values/value.ts';
import { instantChange } from './float-range-functions.ts';
import type { WindowSamples } from './samples.ts';

export interface Point {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: Value;
}

/** Returns the floats and histograms of a window together, in time order. */
export function pointsByTime({ floats, histograms }: WindowSamples): readonly Point[] {
  const points: Point[] = histograms.points
    .slice(0, histograms.length)
    .map(({ timeMs, histogram }) => ({ timeMs, value: histogram }));
  for (let index = 0; index < floats.length; index++) {
    points.push({ timeMs: floats.times[index] ?? 0, value: floats.values[index] ?? NaN });
  }
  return points.sort((a, b) => a.timeMs - b.timeMs);
}

/** Computes `irate` and `idelta`. Only the last two points must be of the same kind. */
export function lastStepOf(points: readonly Point[], isRate: boolean): Value | undefined {
  const [previous, last] = points.slice(-2);
  if (previous === undefined || last === undefined) return undefined;
  const from = previous.value;
  const to = last.value;
  const stepMs = last.timeMs - previous.timeMs;
  if (typeof from === 'number' && typeof to === 'number') return instantChange(from, to, stepMs, isRate);
  if (typeof from === 'number' || typeof to === 'number') return undefined;
  const increase = histogramIncrease([from, to], isRate);
  if (typeof increase !== 'object') return undefined;
  return isRate ? divide(increase, stepMs / 1000) : increase;
}

export function hasChanged(previous: Value, value: Value): boolean {
  if (typeof previous === 'number' && typeof value === 'number') {
    return previous !== value && !(Number.isNaN(previous) && Number.isNaN(value));
  }
  if (typeof previous === 'number' || typeof value === 'number') return true;
  return !isSameHistogram(previous, value);
}

/** A change between float and histogram also counts as a reset. */
export function isReset(previous: Value, value: Value): boolean {
  if (typeof previous === 'number') return typeof value !== 'number' || value < previous;
  return typeof value === 'number' || detectReset(value, previous);
}
