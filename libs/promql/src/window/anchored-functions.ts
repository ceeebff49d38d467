// An anchored range begins with the last sample at or before its start, and is not extrapolated.
import { compact, divide, histogramIncrease, subtract } from '@tandem/prometheus/histogram';

import type { Value } from '../values/value.ts';
import type { RateKind } from './float-range-functions.ts';
import { countSteps, type RangeEvaluator } from './range-functions.ts';
import type { TimeRange } from './samples.ts';
import { hasChanged, isReset, type Point, pointsByTime } from './steps.ts';

/** The window of such a function also has the lookback before its range. */
export const ANCHORED_FUNCTIONS: ReadonlyMap<string, RangeEvaluator> = new Map([
  ['rate', growth({ isCounter: true, perSecond: true })],
  ['increase', growth({ isCounter: true, perSecond: false })],
  ['delta', growth({ isCounter: false, perSecond: false })],
  ['changes', steps(hasChanged)],
  ['resets', steps(isReset)],
]);

/** Returns no points unless one is inside the range. */
function fromAnchor(points: readonly Point[], { fromMs }: TimeRange): readonly Point[] {
  const inside = points.findIndex(({ timeMs }) => timeMs > fromMs);
  return inside === -1 ? [] : points.slice(Math.max(0, inside - 1));
}

function steps(predicate: (previous: Value, value: Value) => boolean): RangeEvaluator {
  return (window, range) => {
    const points = fromAnchor(pointsByTime(window), range);
    return points.length === 0 ? undefined : countSteps(points, predicate);
  };
}

function growth({ isCounter, perSecond }: RateKind): RangeEvaluator {
  return (window, range) => {
    if (window.floats.length > 0 && window.histograms.length > 0) return undefined;
    const values = fromAnchor(pointsByTime(window), range).map(({ value }) => value);
    const seconds = perSecond ? (range.toMs - range.fromMs) / 1000 : 1;
    const [first] = values;
    if (first === undefined) return undefined;
    if (typeof first === 'number') {
      const floats = values.filter((value) => typeof value === 'number');
      const lost = isCounter ? floats.filter((value, at) => (floats[at + 1] ?? value) < value) : [];
      return ((floats.at(-1) ?? NaN) - first + lost.reduce((sum, value) => sum + value, 0)) / seconds;
    }
    const histograms = values.filter((value) => typeof value !== 'number');
    const increase = histogramIncrease(histograms, isCounter) ?? subtract(first, first);
    return increase === 'incompatible' ? undefined : compact(divide(increase, seconds));
  };
}
