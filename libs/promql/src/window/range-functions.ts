import type { Value } from '../values/value.ts';
import { RANGE_FUNCTIONS } from './float-range-functions.ts';
import { HISTOGRAM_FUNCTIONS } from './histogram-range-functions.ts';
import type { TimeRange } from './samples.ts';
import { hasChanged, isReset, lastStepOf, type Point, pointsByTime } from './steps.ts';
import { type SeriesWindow, Summary } from './summary.ts';
import { SUMMARY_FUNCTIONS } from './summary-functions.ts';

/** A range function over both the floats and the histograms of a series. */
export type RangeEvaluator = (
  window: SeriesWindow,
  range: TimeRange,
  parameter: number,
  timeMs: number,
) => Value | undefined;

type MixedFunction = (points: readonly Point[]) => Value | undefined;

/** Functions that read floats and histograms together, in time order. */
const MIXED_FUNCTIONS: ReadonlyMap<string, MixedFunction> = new Map<string, MixedFunction>([
  ['count_over_time', (points) => points.length],
  ['present_over_time', () => 1],
  ['first_over_time', (points) => points[0]?.value],
  ['last_over_time', (points) => points.at(-1)?.value],
  ['irate', (points) => lastStepOf(points, true)],
  ['idelta', (points) => lastStepOf(points, false)],
  ['changes', (points) => countSteps(points, hasChanged)],
  ['resets', (points) => countSteps(points, isReset)],
]);

const whole = new Summary();

export function rangeFunctionOf(name: string): RangeEvaluator | undefined {
  const ofSamples = sampleFunctionOf(name);
  const ofSummary = SUMMARY_FUNCTIONS.get(name);
  if (ofSamples === undefined || ofSummary === undefined) return ofSamples;
  return (window, range, parameter, timeMs) =>
    window.middle === undefined
      ? ofSamples(window, range, parameter, timeMs)
      : ofSummary.compute(whole.clear().addWindow(window, ofSummary.fields, window.middle), range, parameter, timeMs);
}

/** Whether a summary cannot stand in for the samples of a range function. */
export function needsEverySample(name: string): boolean {
  return !SUMMARY_FUNCTIONS.has(name);
}

function sampleFunctionOf(name: string): RangeEvaluator | undefined {
  const floatFunction = RANGE_FUNCTIONS.get(name);
  if (floatFunction === undefined) return undefined;
  const histogramFunction = HISTOGRAM_FUNCTIONS.get(name);
  const mixedFunction = MIXED_FUNCTIONS.get(name);
  return (window, range, parameter, timeMs) => {
    const { floats, histograms } = window;
    if (histograms.length > 0 && mixedFunction !== undefined) return mixedFunction(pointsByTime(window));
    if (histograms.length === 0 || histogramFunction === undefined)
      return floats.length === 0 ? undefined : floatFunction(floats, range, parameter, timeMs);
    if (floats.length > 0) return undefined;
    const result = histogramFunction(histograms.points.slice(0, histograms.length), range);
    return result === 'incompatible' ? undefined : result;
  };
}

export function countSteps(points: readonly Point[], predicate: (previous: Value, value: Value) => boolean): number {
  return points.filter(({ value }, index) => {
    const previous = points[index - 1]?.value;
    return previous !== undefined && predicate(previous, value);
  }).length;
}
