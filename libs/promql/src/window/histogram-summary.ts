import {
  add,
  compact,
  detectReset,
  emptyLike,
  type FloatHistogram,
  type Incompatible,
  subtract,
} from '@tandem/prometheus/histogram';

/** A sum of histograms, which is `undefined` if there are none. */
export type HistogramSum = FloatHistogram | Incompatible | undefined;

export interface HistogramPoint {
  /** Unix ms. */
  readonly timeMs: number;
  readonly histogram: FloatHistogram;
}

/** What range functions need to know about consecutive native histograms of a series. */
export interface HistogramSummary {
  readonly count: number;
  readonly first: HistogramPoint;
  /** The one before the last. */
  readonly previous: HistogramPoint | undefined;
  readonly last: HistogramPoint;
  /** Whether a reset follows the first histogram. `rate` then ignores it, even if its layout is incompatible. */
  readonly startsWithReset: boolean;
  /** The sum of the histograms that a reset follows, except the first. */
  readonly beforeResets: HistogramSum;
  readonly sum: HistogramSum;
}

/** @param withSum whether to compute `sum` */
export function summaryOfHistogram(point: HistogramPoint, withSum: boolean): HistogramSummary {
  const sum = withSum ? point.histogram : undefined;
  const ends = { first: point, previous: undefined, last: point };
  return { count: 1, ...ends, startsWithReset: false, beforeResets: undefined, sum };
}

export function joinHistogramSummaries(earlier: HistogramSummary, later: HistogramSummary): HistogramSummary {
  const isReset = detectReset(later.first.histogram, earlier.last.histogram);
  const beforeResets = [
    isReset && earlier.count > 1 ? earlier.last.histogram : undefined,
    later.startsWithReset ? later.first.histogram : undefined,
    later.beforeResets,
  ];
  return {
    count: earlier.count + later.count,
    first: earlier.first,
    previous: later.previous ?? earlier.last,
    last: later.last,
    startsWithReset: earlier.count > 1 ? earlier.startsWithReset : isReset,
    beforeResets: beforeResets.reduce(plus, earlier.beforeResets),
    sum: earlier.sum && plus(earlier.sum, later.sum),
  };
}

/** Gives the result of `histogramIncrease` on the summarised histograms. */
export function increaseOf(summary: HistogramSummary, isCounter: boolean): HistogramSum {
  const { count, first, last, startsWithReset, beforeResets } = summary;
  if (count < 2) return undefined;
  const start = isCounter && startsWithReset ? emptyLike(last.histogram) : first.histogram;
  const increase = plus(subtract(last.histogram, start), isCounter ? beforeResets : undefined);
  return typeof increase === 'object' ? compact(increase) : increase;
}

function plus(left: HistogramSum, right: HistogramSum): HistogramSum {
  if (left === undefined || right === undefined) return left ?? right;
  return left === 'incompatible' || right === 'incompatible' ? 'incompatible' : add(left, right);
}
