import { formatShortest } from '@tandem/go/strconv';

import { type Bucket, bucketsOf } from './buckets.ts';
import { type FloatHistogram, hasCustomBuckets } from './float-histogram.ts';

/** Writes a histogram as `count_values` does: `{count:3, sum:4.5, [-0.1,0.1]:1, (1,2]:2}`. */
export function formatHistogram(histogram: FloatHistogram): string {
  const { count, sum, zeroThreshold, zeroCount } = histogram;
  const opening = ({ lower }: Bucket): string => (hasCustomBuckets(histogram) && lower === -Infinity ? '[' : '(');
  const buckets = [
    ...bucketsOf(histogram, 'negative')
      .reverse()
      .flatMap((bucket) => formatBucket('[', bucket, ')')),
    ...formatBucket('[', { lower: -zeroThreshold, upper: zeroThreshold, count: zeroCount }, ']'),
    ...bucketsOf(histogram, 'positive').flatMap((bucket) => formatBucket(opening(bucket), bucket, ']')),
  ];
  return `{${[`count:${formatNumber(count)}`, `sum:${formatNumber(sum)}`, ...buckets].join(', ')}}`;
}

function formatBucket(opening: string, { lower, upper, count }: Bucket, closing: string): readonly string[] {
  return count === 0
    ? []
    : [`${opening}${formatNumber(lower)},${formatNumber(upper)}${closing}:${formatNumber(count)}`];
}

function formatNumber(value: number): string {
  return Object.is(value, -0) ? '-0' : formatShortest(value);
}

/** A bucket as Prometheus' query API gives it. */
export interface BoundedBucket extends Bucket {
  /** Which bounds belong to it: 0 is the upper one, 1 the lower one, and 3 both. */
  readonly boundaries: 0 | 1 | 3;
}

/** Lists the buckets that are not empty, in ascending order. */
export function boundedBuckets(histogram: FloatHistogram): readonly BoundedBucket[] {
  const { zeroThreshold, zeroCount } = histogram;
  const isCustom = hasCustomBuckets(histogram);
  const negative = bucketsOf(histogram, 'negative', zeroThreshold).reverse();
  const positive = bucketsOf(histogram, 'positive', isCustom ? -Infinity : zeroThreshold);
  const all: BoundedBucket[] = [
    ...negative.map((bucket): BoundedBucket => ({ boundaries: 1, ...bucket })),
    { boundaries: 3, lower: -zeroThreshold, upper: zeroThreshold, count: zeroCount },
    ...positive.map((bucket): BoundedBucket => ({ boundaries: bucket.lower === -Infinity ? 3 : 0, ...bucket })),
  ];
  return all.filter(({ count }) => count !== 0);
}
