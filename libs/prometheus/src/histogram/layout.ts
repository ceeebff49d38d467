import { exponentialBound, filterBuckets, haveSameItems, regroupBuckets } from './buckets.ts';
import {
  type Buckets,
  type FloatHistogram,
  hasCustomBuckets,
  type Incompatible,
  type Layout,
} from './float-histogram.ts';

/**
 * Finds the finest layout that fits both histograms without splitting a bucket. It has the lower schema and a zero
 * threshold outside every populated bucket, or the custom bounds that both share.
 */
export function commonLayout(a: FloatHistogram, b: FloatHistogram): Layout | Incompatible {
  if (hasCustomBuckets(a) !== hasCustomBuckets(b)) return 'incompatible';
  if (hasCustomBuckets(a)) {
    if (haveSameItems(a.customBounds, b.customBounds)) return a;
    const shared = new Set(b.customBounds);
    return { ...layoutOf(a), customBounds: a.customBounds.filter((bound) => shared.has(bound)) };
  }
  if (a.schema === b.schema && a.zeroThreshold === b.zeroThreshold) return a;
  return { schema: Math.min(a.schema, b.schema), zeroThreshold: commonThreshold(a, b), customBounds: [] };
}

/**
 * Converts a histogram to a layout from {@link commonLayout}. Observations that move into the zero bucket are counted
 * once. Prometheus counts some twice in `a + b` (but not `b + a`) if `b` has the finer schema and the smaller zero
 * bucket.
 */
export function inLayout(histogram: FloatHistogram, layout: Layout): FloatHistogram {
  if (hasCustomBuckets(histogram)) return withBounds(histogram, layout.customBounds);
  return reduceSchema(withZeroThreshold(histogram, layout.zeroThreshold), layout.schema);
}

/** Lowers the resolution of exponential buckets. Custom buckets and schemas that are low enough are unchanged. */
export function reduceSchema(histogram: FloatHistogram, schema: number): FloatHistogram {
  if (schema >= histogram.schema || hasCustomBuckets(histogram)) return histogram;
  const merged = 2 ** (histogram.schema - schema);
  const indexOf = (index: number): number => Math.floor((index - 1) / merged) + 1;
  const { positive, negative } = histogram;
  return {
    ...histogram,
    schema,
    positive: regroupBuckets(positive, indexOf),
    negative: regroupBuckets(negative, indexOf),
  };
}

function layoutOf({ schema, zeroThreshold, customBounds }: Layout): Layout {
  return { schema, zeroThreshold, customBounds };
}

function commonThreshold(a: FloatHistogram, b: FloatHistogram): number {
  let threshold = Math.max(a.zeroThreshold, b.zeroThreshold);
  for (;;) {
    const next = thresholdAtBucketBound(b, thresholdAtBucketBound(a, threshold));
    if (!(next > threshold)) return threshold;
    threshold = next;
  }
}

/** Raises a threshold that falls inside a populated bucket to that bucket's upper bound. */
function thresholdAtBucketBound(histogram: FloatHistogram, threshold: number): number {
  if (threshold === histogram.zeroThreshold) return threshold;
  const { positive, negative, schema } = histogram;
  for (const { indexes, counts } of [positive, negative]) {
    const position = indexes.findIndex((index) => exponentialBound(index, schema) > threshold);
    const index = indexes[position];
    if (index === undefined || counts[position] === 0) continue;
    if (exponentialBound(index - 1, schema) < threshold) return exponentialBound(index, schema);
  }
  return threshold;
}

function withZeroThreshold(histogram: FloatHistogram, zeroThreshold: number): FloatHistogram {
  if (zeroThreshold === histogram.zeroThreshold) return histogram;
  let { zeroCount } = histogram;
  const withoutZeroBucket = (side: Buckets): Buckets =>
    filterBuckets(side, (index, count) => {
      if (exponentialBound(index - 1, histogram.schema) >= zeroThreshold) return true;
      zeroCount += count;
      return false;
    });
  const positive = withoutZeroBucket(histogram.positive);
  const negative = withoutZeroBucket(histogram.negative);
  return { ...histogram, zeroThreshold, zeroCount, positive, negative };
}

/** @param customBounds a subset of the histogram's bounds */
function withBounds(histogram: FloatHistogram, customBounds: readonly number[]): FloatHistogram {
  const sourceBounds = histogram.customBounds;
  if (haveSameItems(sourceBounds, customBounds)) return histogram;
  const indexOf = (index: number): number => {
    const bound = sourceBounds[index] ?? Infinity;
    const target = customBounds.findIndex((candidate) => candidate >= bound);
    return target < 0 ? customBounds.length : target;
  };
  return { ...histogram, customBounds, positive: regroupBuckets(histogram.positive, indexOf) };
}
