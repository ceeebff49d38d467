import { averageHistograms, histogramIncrease, multiply, sumHistograms } from '@tandem/prometheus/histogram';

import { extrapolate, type RateKind } from './float-range-functions.ts';
import type { HistogramPoint, HistogramSum, HistogramSummary } from './histogram-summary.ts';
import type { TimeRange } from './samples.ts';

type HistogramFunction = (points: readonly HistogramPoint[], range: TimeRange) => HistogramSum;

/** The range functions that support native histograms. A range that mixes them with floats has no result. */
export const HISTOGRAM_FUNCTIONS: ReadonlyMap<string, HistogramFunction> = new Map<string, HistogramFunction>([
  ['rate', extrapolated({ isCounter: true, perSecond: true })],
  ['increase', extrapolated({ isCounter: true, perSecond: false })],
  ['delta', extrapolated({ isCounter: false, perSecond: false })],
  ['sum_over_time', (points) => sumHistograms(points.map(({ histogram }) => histogram))],
  ['avg_over_time', (points) => averageHistograms(points.map(({ histogram }) => histogram))],
]);

function extrapolated(kind: RateKind): HistogramFunction {
  return (points, range) => {
    const first = points[0];
    const last = points.at(-1);
    const histograms = points.map(({ histogram }) => histogram);
    const increase = histogramIncrease(histograms, kind.isCounter);
    return first && last && extrapolateHistogram(increase, { first, last, count: points.length }, range, kind);
  };
}

/** Extends the increase between the first and the last histogram to the range. */
export function extrapolateHistogram(
  increase: HistogramSum,
  { first, last, count }: Pick<HistogramSummary, 'first' | 'last' | 'count'>,
  range: TimeRange,
  kind: RateKind,
): HistogramSum {
  if (typeof increase !== 'object') return increase;
  const times = { firstMs: first.timeMs, lastMs: last.timeMs, samples: count };
  return multiply(
    increase,
    extrapolate(range, { ...times, first: first.histogram.count, grown: increase.count }, kind),
  );
}
