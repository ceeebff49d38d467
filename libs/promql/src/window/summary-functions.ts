import { divide } from '@tandem/prometheus/histogram';

import type { Value } from '../values/value.ts';
import { extrapolate, type RateKind } from './float-range-functions.ts';
import { extrapolateHistogram } from './histogram-range-functions.ts';
import { type HistogramSum, type HistogramSummary, increaseOf } from './histogram-summary.ts';
import type { TimeRange } from './samples.ts';
import { lastStepOf } from './steps.ts';
import type { Summary, SummaryFields } from './summary.ts';

/** A range function that is computed from the summary of at least one sample. */
export interface SummaryFunction {
  readonly fields: SummaryFields;
  readonly compute: (summary: Summary, range: TimeRange, parameter: number, timeMs: number) => Value | undefined;
}

type OfFloats = (summary: Summary, range: TimeRange, parameter: number, timeMs: number) => number | undefined;

/** Builds a function that ignores native histograms. */
function floatsOnly(fields: SummaryFields, ofFloats: OfFloats): SummaryFunction {
  return { fields, compute: (summary, ...rest) => (summary.count === 0 ? undefined : ofFloats(summary, ...rest)) };
}

/** Builds a function that has no result for a range that mixes floats and histograms. */
function unmixed(
  fields: SummaryFields,
  ofFloats: OfFloats,
  ofHistograms: (summary: HistogramSummary, range: TimeRange) => HistogramSum,
): SummaryFunction {
  return {
    fields,
    compute: (summary, range, parameter, timeMs) => {
      if (summary.histograms === undefined) return ofFloats(summary, range, parameter, timeMs);
      const result = summary.count > 0 ? undefined : ofHistograms(summary.histograms, range);
      return result === 'incompatible' ? undefined : result;
    },
  };
}

function extrapolated(kind: RateKind): SummaryFunction {
  return unmixed(
    kind.isCounter ? 'steps' : 'ends',
    ({ count, firstMs, first, lastMs, last, beforeResets }, range) => {
      if (count < 2) return undefined;
      const grown = kind.isCounter ? last - first + beforeResets : last - first;
      return grown * extrapolate(range, { firstMs, lastMs, samples: count, first, grown }, kind);
    },
    (summary, range) => extrapolateHistogram(increaseOf(summary, kind.isCounter), summary, range, kind),
  );
}

function lastStep(isRate: boolean): SummaryFunction {
  return { fields: 'ends', compute: ({ lastPoints }) => lastStepOf(lastPoints, isRate) };
}

function predict(summary: Summary, _range: TimeRange, seconds: number, timeMs: number): number | undefined {
  const { count, first, firstMs, meanValue, meanSeconds, products, timeSquares } = summary;
  if (count < 2) return undefined;
  const slope = products / timeSquares;
  return slope * seconds + (first + meanValue + slope * ((timeMs - firstMs) / 1000 - meanSeconds));
}

/** The range functions that do not need every sample. */
export const SUMMARY_FUNCTIONS: ReadonlyMap<string, SummaryFunction> = new Map<string, SummaryFunction>([
  ['rate', extrapolated({ isCounter: true, perSecond: true })],
  ['increase', extrapolated({ isCounter: true, perSecond: false })],
  ['delta', extrapolated({ isCounter: false, perSecond: false })],
  ['irate', lastStep(true)],
  ['idelta', lastStep(false)],
  [
    'sum_over_time',
    unmixed(
      'sum',
      ({ sum, lost }) => sum + lost,
      ({ sum }) => sum,
    ),
  ],
  [
    'avg_over_time',
    unmixed(
      'sum',
      ({ sum, lost, count }) => sum / count + lost / count,
      ({ sum, count }) => (typeof sum === 'object' ? divide(sum, count) : sum),
    ),
  ],
  ['min_over_time', floatsOnly('extremes', ({ min }) => min)],
  ['max_over_time', floatsOnly('extremes', ({ max }) => max)],
  ['count_over_time', { fields: 'ends', compute: ({ samples }) => samples }],
  ['first_over_time', { fields: 'ends', compute: ({ firstValue }) => firstValue }],
  ['last_over_time', { fields: 'ends', compute: ({ lastValue }) => lastValue }],
  ['present_over_time', { fields: 'ends', compute: () => 1 }],
  ['changes', { fields: 'steps', compute: ({ changes }) => changes }],
  ['resets', { fields: 'steps', compute: ({ resets }) => resets }],
  ['stdvar_over_time', floatsOnly('moments', ({ valueSquares, count }) => valueSquares / count)],
  ['stddev_over_time', floatsOnly('moments', ({ valueSquares, count }) => Math.sqrt(valueSquares / count))],
  [
    'deriv',
    floatsOnly('moments', ({ count, products, timeSquares }) => (count < 2 ? undefined : products / timeSquares)),
  ],
  ['predict_linear', floatsOnly('moments', predict)],
]);
