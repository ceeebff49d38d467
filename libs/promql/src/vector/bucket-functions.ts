import {
  bucketFraction,
  bucketQuantile,
  type ClassicBucket,
  histogramFraction,
  histogramQuantile,
} from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';

import { filterLabels, type LabelFilter, labelValue, seriesKey } from '../values/grouping.ts';
import type { Element } from '../values/value.ts';
import { withoutMetadata } from './label-functions.ts';

/** The labels that identify a classic histogram. */
const HISTOGRAM: LabelFilter = { mode: 'without', labels: ['le'] };

interface BucketFunction {
  readonly ofNative: (histogram: Exclude<Element['value'], number>, parameters: readonly number[]) => number;
  readonly ofBuckets: (buckets: readonly ClassicBucket[], parameters: readonly number[]) => number;
}

const FUNCTIONS: ReadonlyMap<string, BucketFunction> = new Map<string, BucketFunction>([
  [
    'histogram_quantile',
    {
      ofNative: (histogram, [phi = NaN]) => histogramQuantile(phi, histogram),
      ofBuckets: (buckets, [phi = NaN]) => bucketQuantile(phi, buckets),
    },
  ],
  [
    'histogram_fraction',
    {
      ofNative: (histogram, [lower = NaN, upper = NaN]) => histogramFraction(lower, upper, histogram),
      ofBuckets: (buckets, [lower = NaN, upper = NaN]) => bucketFraction(lower, upper, buckets),
    },
  ],
]);

/** Looks up a function that accepts both classic and native histograms. */
export function bucketFunctionOf(
  name: string,
): ((elements: readonly Element[], parameters: readonly number[]) => readonly Element[]) | undefined {
  const bucketFunction = FUNCTIONS.get(name);
  return bucketFunction && ((elements, parameters) => apply(bucketFunction, elements, parameters));
}

function apply(
  { ofNative, ofBuckets }: BucketFunction,
  elements: readonly Element[],
  parameters: readonly number[],
): readonly Element[] {
  const classic = new Map<string, { readonly labels: readonly Label[]; readonly buckets: ClassicBucket[] }>();
  for (const { labels, value } of elements) {
    const upperBound = parseUpperBound(labels);
    if (typeof value !== 'number' || upperBound === undefined) continue;
    const histogramLabels = filterLabels(labels, HISTOGRAM);
    const key = seriesKey(histogramLabels);
    const existing = classic.get(key);
    if (existing === undefined) classic.set(key, { labels: histogramLabels, buckets: [{ upperBound, count: value }] });
    else existing.buckets.push({ upperBound, count: value });
  }
  const results: Element[] = [];
  for (const { labels, value } of elements) {
    // A histogram that is both classic and native has no result.
    if (typeof value === 'number' || (classic.size > 0 && classic.delete(seriesKey(labels)))) continue;
    results.push({ labels, value: ofNative(value, parameters) });
  }
  for (const { labels, buckets } of classic.values()) results.push({ labels, value: ofBuckets(buckets, parameters) });
  return withoutMetadata(results);
}

/** Returns a bucket's upper bound, or `undefined` if `le` is missing or not a number. */
function parseUpperBound(labels: readonly Label[]): number | undefined {
  const text = labelValue(labels, 'le');
  if (/^[+-]?inf(?:inity)?$/iu.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  return /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/iu.test(text) ? Number(text) : undefined;
}
