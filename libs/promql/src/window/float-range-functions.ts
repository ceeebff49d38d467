import { compareValues, KahanSum, OVERFLOW_SCALE, quantileOf } from '../values/value.ts';
import type { Samples, TimeRange } from './samples.ts';

/** Computes a value from at least one sample. Returns `undefined` if there is no result. */
type RangeFunction = (samples: Samples, range: TimeRange, parameter: number, timeMs: number) => number | undefined;

const sums = { first: new KahanSum(), second: new KahanSum(), third: new KahanSum(), fourth: new KahanSum() };

function sumOverTime({ length, values }: Samples): number {
  const sum = sums.first;
  sum.clear();
  for (let index = 0; index < length; index++) sum.add(values[index] ?? NaN);
  return sum.total;
}

/** Divides the sum by the count. If the sum overflows, it is taken again on a smaller scale. */
function avgOverTime(samples: Samples, scale = 1): number {
  const { length, values } = samples;
  const sum = sums.first;
  sum.clear();
  for (let index = 0; index < length; index++) sum.add((values[index] ?? NaN) * scale);
  if (scale === 1 && !Number.isFinite(sum.sum)) return avgOverTime(samples, OVERFLOW_SCALE);
  return (sum.sum / length + sum.lost / length) / scale;
}

function extreme({ length, values }: Samples, isBetter: (value: number, than: number) => boolean): number {
  let best = values[0] ?? NaN;
  for (let index = 1; index < length; index++) {
    const value = values[index] ?? NaN;
    if (isBetter(value, best) || Number.isNaN(best)) best = value;
  }
  return best;
}

/** Computes the population variance with Welford's algorithm and compensated sums. */
function variance({ length, values }: Samples): number {
  const { first: mean, second: squares } = sums;
  mean.clear();
  squares.clear();
  for (let index = 0; index < length; index++) {
    const value = values[index] ?? NaN;
    const delta = value - mean.total;
    mean.add(delta / (index + 1));
    squares.add(delta * (value - mean.total));
  }
  return squares.total / length;
}

function countSteps({ length, values }: Samples, predicate: (previous: number, value: number) => boolean): number {
  let count = 0;
  for (let index = 1; index < length; index++) {
    if (predicate(values[index - 1] ?? NaN, values[index] ?? NaN)) count++;
  }
  return count;
}

/** Computes `irate` and `idelta` from the last two samples. */
function lastStep({ length, times, values }: Samples, isRate: boolean): number | undefined {
  if (length < 2) return undefined;
  const stepMs = (times[length - 1] ?? 0) - (times[length - 2] ?? 0);
  return instantChange(values[length - 2] ?? NaN, values[length - 1] ?? NaN, stepMs, isRate);
}

export function instantChange(previous: number, last: number, stepMs: number, isRate: boolean): number {
  if (!isRate) return last - previous;
  return (last < previous ? last : last - previous) / (stepMs / 1000);
}

/** Fits a least-squares line, and returns its slope per second and its value at a time. */
function regression({ length, times, values }: Samples, atMs: number): { slope: number; value: number } {
  const { first: sumX, second: sumY, third: sumXY, fourth: sumXX } = sums;
  for (const sum of [sumX, sumY, sumXY, sumXX]) sum.clear();
  const start = values[0] ?? NaN;
  let constant = true;
  for (let index = 0; index < length; index++) {
    const x = ((times[index] ?? 0) - atMs) / 1000;
    const y = values[index] ?? NaN;
    constant &&= y === start;
    sumX.add(x);
    sumY.add(y);
    sumXY.add(x * y);
    sumXX.add(x * x);
  }
  if (constant) return Number.isFinite(start) ? { slope: 0, value: start } : { slope: NaN, value: NaN };
  const covariance = sumXY.total - (sumX.total * sumY.total) / length;
  const slope = covariance / (sumXX.total - (sumX.total * sumX.total) / length);
  return { slope, value: sumY.total / length - (slope * sumX.total) / length };
}

/** Prometheus 3's range functions for float samples. */
export const RANGE_FUNCTIONS: ReadonlyMap<string, RangeFunction> = new Map<string, RangeFunction>([
  ['rate', (samples, range) => extrapolated(samples, range, { isCounter: true, perSecond: true })],
  ['increase', (samples, range) => extrapolated(samples, range, { isCounter: true, perSecond: false })],
  ['delta', (samples, range) => extrapolated(samples, range, { isCounter: false, perSecond: false })],
  ['irate', (samples) => lastStep(samples, true)],
  ['idelta', (samples) => lastStep(samples, false)],
  ['sum_over_time', sumOverTime],
  ['avg_over_time', (samples) => avgOverTime(samples)],
  ['min_over_time', (samples) => extreme(samples, (value, than) => value < than)],
  ['max_over_time', (samples) => extreme(samples, (value, than) => value > than)],
  ['count_over_time', ({ length }) => length],
  ['first_over_time', ({ values }) => values[0]],
  ['last_over_time', ({ length, values }) => values[length - 1]],
  ['present_over_time', () => 1],
  ['stdvar_over_time', variance],
  ['stddev_over_time', (samples) => Math.sqrt(variance(samples))],
  [
    'changes',
    (samples) =>
      countSteps(samples, (previous, value) => value !== previous && !(Number.isNaN(value) && Number.isNaN(previous))),
  ],
  ['resets', (samples) => countSteps(samples, (previous, value) => value < previous)],
  [
    'quantile_over_time',
    ({ length, values }, _range, phi) => quantileOf(phi, [...values.subarray(0, length)].sort(compareValues)),
  ],
  ['deriv', (samples) => (samples.length < 2 ? undefined : regression(samples, samples.times[0] ?? 0).slope)],
  [
    'predict_linear',
    (samples, _range, seconds, timeMs) => {
      if (samples.length < 2) return undefined;
      // The prediction counts from the evaluation, even if the range has an offset.
      const { slope, value } = regression(samples, timeMs);
      return slope * seconds + value;
    },
  ],
]);

/** Returns the increase from the first to the last sample. For a counter, a decrease is a reset to 0. */
function increase({ length, values }: Samples, isCounter: boolean): number {
  let total = (values[length - 1] ?? NaN) - (values[0] ?? NaN);
  if (!isCounter) return total;
  for (let index = 1; index < length; index++) {
    const previous = values[index - 1] ?? NaN;
    if ((values[index] ?? NaN) < previous) total += previous;
  }
  return total;
}

/** Tells `rate`, `increase` and `delta` apart. */
export interface RateKind {
  readonly isCounter: boolean;
  readonly perSecond: boolean;
}

/** At least two samples, the first value, and the increase from there to the last. */
interface Growth {
  readonly firstMs: number;
  readonly lastMs: number;
  readonly samples: number;
  readonly first: number;
  readonly grown: number;
}

/**
 * Returns the factor that extrapolates the sampled interval to the range. It extends to a boundary if a sample is
 * close to it, and otherwise by half the average sample interval. A counter is never extrapolated below 0.
 */
export function extrapolate({ fromMs, toMs }: TimeRange, growth: Growth, { isCounter, perSecond }: RateKind): number {
  const { firstMs, lastMs, samples, first, grown } = growth;
  const seenS = (lastMs - firstMs) / 1000;
  const distanceS = seenS / (samples - 1);
  let toStartS = (firstMs - fromMs) / 1000;
  let toEndS = (toMs - lastMs) / 1000;
  const threshold = distanceS * 1.1;
  if (toStartS >= threshold) toStartS = distanceS / 2;
  if (isCounter && grown > 0 && first >= 0) toStartS = Math.min(toStartS, seenS * (first / grown));
  if (toEndS >= threshold) toEndS = distanceS / 2;
  const factor = (seenS + toStartS + toEndS) / seenS;
  return perSecond ? factor / ((toMs - fromMs) / 1000) : factor;
}

/** Computes `rate`, `increase` and `delta`, which need at least two samples. */
function extrapolated(samples: Samples, range: TimeRange, kind: RateKind): number | undefined {
  const { length, times, values } = samples;
  if (length < 2) return undefined;
  const grown = increase(samples, kind.isCounter);
  const firstMs = times[0] ?? 0;
  const lastMs = times[length - 1] ?? 0;
  return grown * extrapolate(range, { firstMs, lastMs, samples: length, first: values[0] ?? NaN, grown }, kind);
}
