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
