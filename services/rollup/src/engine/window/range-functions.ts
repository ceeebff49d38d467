import {
  averageHistograms,
  detectReset,
  divide,
  type FloatHistogram,
  histogramIncrease,
  type Incompatible,
  multiply,
  sumHistograms,
} from '@tandem/prometheus/histogram';

import { isSameHistogram, type Value } from '../value.ts';
import { extrapolationFactor, RANGE_FUNCTIONS } from './float-range-functions.ts';
import type { WindowSamples } from './sample-store.ts';
import type { HistogramPoint, TimeRange } from './samples.ts';

/** A range function over both the floats and the histograms of a series. */
type RangeEvaluator = (window: WindowSamples, range: TimeRange, parameter: number) => Value | undefined;

type HistogramFunction = (points: readonly HistogramPoint[], range: TimeRange) => Value | Incompatible | undefined;

/** Functions that support native histograms. A range that mixes them with floats has no result. */
const HISTOGRAM_FUNCTIONS: ReadonlyMap<string, HistogramFunction> = new Map<string, HistogramFunction>([
  ['rate', (points, range) => extrapolated(points, range, { isCounter: true, perSecond: true })],
  ['increase', (points, range) => extrapolated(points, range, { isCounter: true, perSecond: false })],
  ['delta', (points, range) => extrapolated(points, range, { isCounter: false, perSecond: false })],
  ['irate', (points) => lastStep(points, true)],
  ['idelta', (points) => lastStep(points, false)],
  ['sum_over_time', (points) => sumHistograms(points.map(({ histogram }) => histogram))],
  ['avg_over_time', (points) => averageHistograms(points.map(({ histogram }) => histogram))],
]);

/** Functions that read floats and histograms together, in time order. */
const MIXED_FUNCTIONS: ReadonlyMap<string, (values: readonly Value[]) => Value | undefined> = new Map<
  string,
  (values: readonly Value[]) => Value | undefined
>([
  ['count_over_time', (values) => values.length],
  ['present_over_time', () => 1],
  ['last_over_time', (values) => values.at(-1)],
  ['changes', (values) => countSteps(values, hasChanged)],
  ['resets', (values) => countSteps(values, isReset)],
]);

export function rangeFunctionOf(name: string): RangeEvaluator | undefined {
  const floatFunction = RANGE_FUNCTIONS.get(name);
  if (floatFunction === undefined) return undefined;
  const [histogramFunction, mixedFunction] = [HISTOGRAM_FUNCTIONS.get(name), MIXED_FUNCTIONS.get(name)];
  return (window, range, parameter) => {
    const { floats, histograms } = window;
    if (histograms.length === 0) return floats.length === 0 ? undefined : floatFunction(floats, range, parameter);
    if (mixedFunction !== undefined) return mixedFunction(valuesByTime(window));
    if (histogramFunction === undefined)
      return floats.length === 0 ? undefined : floatFunction(floats, range, parameter);
    if (floats.length > 0) return undefined;
    const result = histogramFunction(histograms.points.slice(0, histograms.length), range);
    return result === 'incompatible' ? undefined : result;
  };
}

function extrapolated(
  points: readonly HistogramPoint[],
  range: TimeRange,
  { isCounter, perSecond }: { readonly isCounter: boolean; readonly perSecond: boolean },
): FloatHistogram | Incompatible | undefined {
  const increase = histogramIncrease(
    points.map(({ histogram }) => histogram),
    isCounter,
  );
  const [first, last] = [points[0], points.at(-1)];
  if (increase === undefined || increase === 'incompatible' || first === undefined || last === undefined)
    return increase;
  const start = isCounter ? { first: first.histogram.count, grown: increase.count } : undefined;
  const factor = extrapolationFactor(
    range,
    { firstMs: first.timeMs, lastMs: last.timeMs, samples: points.length },
    start,
  );
  return multiply(increase, perSecond ? factor / ((range.toMs - range.fromMs) / 1000) : factor);
}

function lastStep(points: readonly HistogramPoint[], isRate: boolean): FloatHistogram | Incompatible | undefined {
  const [previous, last] = points.slice(-2);
  if (previous === undefined || last === undefined) return undefined;
  const increase = histogramIncrease([previous.histogram, last.histogram], isRate);
  if (increase === undefined || increase === 'incompatible' || !isRate) return increase;
  return divide(increase, (last.timeMs - previous.timeMs) / 1000);
}

function valuesByTime({ floats, histograms }: WindowSamples): readonly Value[] {
  const points: { readonly timeMs: number; readonly value: Value }[] = histograms.points
    .slice(0, histograms.length)
    .map(({ timeMs, histogram }) => ({ timeMs, value: histogram }));
  for (let index = 0; index < floats.length; index++) {
    points.push({ timeMs: floats.times[index] ?? 0, value: floats.values[index] ?? NaN });
  }
  return points.sort((a, b) => a.timeMs - b.timeMs).map(({ value }) => value);
}

function countSteps(values: readonly Value[], predicate: (previous: Value, value: Value) => boolean): number {
  return values.filter((value, index) => {
    const previous = values[index - 1];
    return previous !== undefined && predicate(previous, value);
  }).length;
}

function hasChanged(previous: Value, value: Value): boolean {
  if (typeof previous === 'number' && typeof value === 'number') {
    return previous !== value && !(Number.isNaN(previous) && Number.isNaN(value));
  }
  if (typeof previous === 'number' || typeof value === 'number') return true;
  return !isSameHistogram(previous, value);
}

/** A change between float and histogram also counts as a reset. */
function isReset(previous: Value, value: Value): boolean {
  if (typeof previous === 'number') return typeof value !== 'number' || value < previous;
  return typeof value === 'number' || detectReset(value, previous);
}
