import { type Samples } from './samples.ts';

/** A left-open time range (from, to] in Unix ms, as in Prometheus 3. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns the increase from the first to the last sample. For a counter, a decrease is a reset to 0. */
function growth({ length, values }: Samples, isCounter: boolean): number {
  let grown = (values[length - 1] ?? NaN) - (values[0] ?? NaN);
  if (!isCounter) return grown;
  for (let index = 1; index < length; index++) {
    const before = values[index - 1] ?? NaN;
    if ((values[index] ?? NaN) < before) grown += before;
  }
  return grown;
}

/**
 * Returns the factor that extrapolates the sampled interval to the range. It extends to a boundary if a sample is
 * close to it, and otherwise by half the average sample interval. A counter is never extrapolated below 0.
 *
 * @param startValue a counter's first value and increase, which determine where it would have been 0
 */
export function stretchOf(
  { fromMs, toMs }: TimeRange,
  seen: { readonly firstMs: number; readonly lastMs: number; readonly samples: number },
  startValue?: { readonly first: number; readonly grown: number },
): number {
  const seenS = (seen.lastMs - seen.firstMs) / 1000;
  const distanceS = seenS / (seen.samples - 1);
  let toStartS = (seen.firstMs - fromMs) / 1000;
  let toEndS = (toMs - seen.lastMs) / 1000;
  const threshold = distanceS * 1.1;
  if (toStartS >= threshold) toStartS = distanceS / 2;
  if (startValue !== undefined && startValue.grown > 0 && startValue.first >= 0) {
    toStartS = Math.min(toStartS, seenS * (startValue.first / startValue.grown));
  }
  if (toEndS >= threshold) toEndS = distanceS / 2;
  return seenS === 0 ? 1 : (seenS + toStartS + toEndS) / seenS;
}

/** Computes `rate`, `increase` and `delta`, which need at least two samples. */
export function extrapolated(
  samples: Samples,
  range: TimeRange,
  { isCounter, perSecond }: { readonly isCounter: boolean; readonly perSecond: boolean },
): number | undefined {
  const { length, times, values } = samples;
  if (length < 2) return undefined;
  const grown = growth(samples, isCounter);
  const seen = { firstMs: times[0] ?? 0, lastMs: times[length - 1] ?? 0, samples: length };
  const stretch = stretchOf(range, seen, isCounter ? { first: values[0] ?? NaN, grown } : undefined);
  return grown * (perSecond ? stretch / ((range.toMs - range.fromMs) / 1000) : stretch);
}
