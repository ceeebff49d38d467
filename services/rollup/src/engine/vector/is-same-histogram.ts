import { type Buckets, compact, type FloatHistogram } from '@tandem/prometheus/histogram';

/** Whether two native histograms are equal for PromQL: the same layout and the same counts. */
export function isSameHistogram(one: FloatHistogram, other: FloatHistogram): boolean {
  const [a, b] = [compact(one), compact(other)];
  return (
    a.schema === b.schema &&
    a.zeroThreshold === b.zeroThreshold &&
    a.zeroCount === b.zeroCount &&
    a.count === b.count &&
    Object.is(a.sum, b.sum) &&
    haveSameNumbers(a.customBounds, b.customBounds) &&
    haveSameBuckets(a.positive, b.positive) &&
    haveSameBuckets(a.negative, b.negative)
  );
}

function haveSameBuckets(a: Buckets, b: Buckets): boolean {
  return haveSameNumbers(a.indexes, b.indexes) && haveSameNumbers(a.counts, b.counts);
}

function haveSameNumbers(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((number, place) => number === b[place]);
}
