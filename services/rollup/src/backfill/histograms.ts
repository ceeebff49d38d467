// The query API lists the bounds of the buckets that are not empty. This file finds the layout that they came from.
import { type Buckets, CUSTOM_BUCKETS, type FloatHistogram, hasCustomBuckets } from '@tandem/prometheus/histogram';
import type { HistogramPoint } from '@tandem/promql/window';
import type { ListedBucket, ListedHistogram } from '@tandem/query-api';

export type BucketLayout = Pick<FloatHistogram, 'schema' | 'zeroThreshold' | 'customBounds'>;

/** The finest comes first, because it costs no resolution when it is combined with another. */
const SCHEMAS = [8, 7, 6, 5, 4, 3, 2, 1, 0, -1, -2, -3, -4];
const NO_BUCKETS: Buckets = { indexes: [], counts: [] };

/** @param live the series' layout in the stream, which is used wherever it fits */
export function restoreHistograms(listed: readonly ListedHistogram[], live?: BucketLayout): HistogramPoint[] {
  if (listed.length === 0) return [];
  const buckets = listed.flatMap((histogram) => histogram.buckets);
  const bounds = [...new Set(buckets.flatMap(({ lower, upper }) => [lower, upper]))].filter(Number.isFinite);
  const toCustom = (customBounds: readonly number[]): HistogramPoint[] =>
    listed.map((histogram) => ({ timeMs: histogram.timeMs, histogram: withBounds(histogram, customBounds) }));
  if (live !== undefined && hasCustomBuckets(live) && bounds.every((bound) => live.customBounds.includes(bound))) {
    return toCustom(live.customBounds);
  }
  const points: HistogramPoint[] = [];
  let zeroThreshold = buckets.find(isZeroBucket)?.upper ?? live?.zeroThreshold ?? 0;
  let schemas = live === undefined || hasCustomBuckets(live) ? SCHEMAS : [live.schema, ...SCHEMAS];
  for (const each of listed) {
    zeroThreshold = each.buckets.find(isZeroBucket)?.upper ?? zeroThreshold;
    let histogram: FloatHistogram | undefined;
    for (const schema of schemas) histogram ??= withSchema(each, schema, zeroThreshold);
    if (histogram === undefined) return toCustom(bounds.sort((a, b) => a - b));
    schemas = [histogram.schema, ...SCHEMAS];
    points.push({ timeMs: each.timeMs, histogram });
  }
  return points;
}

function isZeroBucket({ lower, upper }: ListedBucket): boolean {
  return lower === -upper && Number.isFinite(upper);
}

function withBounds({ count, sum, buckets }: ListedHistogram, customBounds: readonly number[]): FloatHistogram {
  const indexes = buckets.map(({ upper }) => (upper === Infinity ? customBounds.length : customBounds.indexOf(upper)));
  const positive = { indexes, counts: buckets.map((bucket) => bucket.count) };
  const layout = { schema: CUSTOM_BUCKETS, zeroThreshold: 0, customBounds };
  return { ...layout, count, sum, zeroCount: 0, positive, negative: NO_BUCKETS, resetHint: 'unknown' };
}

function withSchema(listed: ListedHistogram, schema: number, zeroThreshold: number): FloatHistogram | undefined {
  const { count, sum, buckets } = listed;
  const others = buckets.filter((bucket) => !isZeroBucket(bucket));
  const above = others.filter(({ upper }) => upper > 0);
  const mirrored = others
    .filter(({ upper }) => upper <= 0)
    .map((bucket) => ({ ...bucket, lower: -bucket.upper, upper: -bucket.lower }))
    .reverse();
  const [positive, negative] = [above, mirrored].map((side) => indexed(side, schema, zeroThreshold));
  if (positive === undefined || negative === undefined) return undefined;
  const zeroCount = buckets.find(isZeroBucket)?.count ?? 0;
  return { schema, zeroThreshold, customBounds: [], count, sum, zeroCount, positive, negative, resetHint: 'unknown' };
}

/** Returns `undefined` unless all bounds are those of the schema. */
function indexed(side: readonly ListedBucket[], schema: number, zeroThreshold: number): Buckets | undefined {
  const positionOf = (bound: number): number => Math.log2(bound) * 2 ** schema;
  const isAt = (bound: number, index: number): boolean => Math.abs(positionOf(bound) - index) < 1e-7;
  const indexes: number[] = [];
  for (const { lower, upper } of side) {
    // Infinite observations have a bucket after that of the largest float.
    const isOverflow = upper === Infinity && lower === Number.MAX_VALUE;
    const index = isOverflow ? Math.round(positionOf(lower)) + 1 : Math.round(positionOf(upper));
    // The zero bucket may overlap its neighbour, which is then listed from the threshold on.
    const isCut = lower === zeroThreshold && positionOf(lower) > index - 1;
    if (!isOverflow && !(isAt(upper, index) && (isCut || isAt(lower, index - 1)))) return undefined;
    indexes.push(index);
  }
  return { indexes, counts: side.map(({ count }) => count) };
}
