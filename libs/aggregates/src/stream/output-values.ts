import { formatExponent } from '@tandem/go/strconv';
import type { Label } from '@tandem/prometheus/series';
import {
  type Element,
  filterLabels,
  groupByLabels,
  joined,
  type LabelFilter,
  type LastRecorded,
  seriesKey,
} from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';
import { withLabel } from '@tandem/promql/vector';

/** A group with the values of all of its samples. */
interface ValueGroup {
  readonly labels: readonly Label[];
  readonly values: readonly number[];
}

/** Concatenates the value lists of each group. */
export function groupValues(partials: readonly GroupPartial[]): readonly ValueGroup[] {
  return Array.from(groupByLabels(partials), ({ labels, members }) => ({
    labels,
    values: joined(members.map(({ partial }) => Array.from(partial.numbers))),
  }));
}

const RANGE_LABEL = 'vmrange';

/** Counts the distinct values in each group. */
export function uniqueValues(groups: readonly ValueGroup[]): readonly Element[] {
  return groups.map(({ labels, values }) => ({ labels, value: new Set(values).size }));
}

/** Computes nearest-rank quantiles, without interpolation. */
export function quantiles(groups: readonly ValueGroup[], phis: readonly number[]): readonly Element[] {
  return groups.flatMap(({ labels, values }) => {
    const ascending = Float64Array.from(values).sort();
    return phis.map((phi) => ({
      labels: withLabel(labels, { name: 'quantile', value: String(phi) }),
      value: ascending[Math.floor(phi * (ascending.length - 1) + 0.5)] ?? NaN,
    }));
  });
}

/** Counts the values in each bucket. */
export function buckets(groups: readonly ValueGroup[]): readonly Element[] {
  return groups.flatMap(({ labels, values }) => {
    const counts = new Map<string, number>();
    for (const value of values) {
      const range = valueRangeOf(value);
      if (range !== undefined) counts.set(range, (counts.get(range) ?? 0) + 1);
    }
    return [...counts].map(([value, count]) => ({
      labels: withLabel(labels, { name: RANGE_LABEL, value }),
      value: count,
    }));
  });
}

/** VictoriaMetrics has 18 buckets for each power of ten from 1e-9 to 1e18. */
const PER_DECADE = 18;
const FIRST_POWER = -9;
const LAST_POWER = 18;
const BUCKETS = (LAST_POWER - FIRST_POWER) * PER_DECADE;

/** Returns a value's left-open `vmrange`, like `1.136e+01...1.292e+01`. Negative values have none. */
function valueRangeOf(value: number): string | undefined {
  if (!(value >= 0)) return undefined;
  const position = (Math.log10(value) - FIRST_POWER) * PER_DECADE;
  if (position < 0) return `0...${formatBound(0)}`;
  if (position >= BUCKETS) return `${formatBound(BUCKETS)}...+Inf`;
  // A value on a boundary belongs to the lower bucket.
  const bucket = Number.isInteger(position) && position > 0 ? position - 1 : Math.floor(position);
  return `${formatBound(bucket)}...${formatBound(bucket + 1)}`;
}

function formatBound(bucket: number): string {
  return formatExponent(10 ** (FIRST_POWER + bucket / PER_DECADE), 3);
}

/** A total resets at this size, because a float64 would start to lose increments. */
const MAX_TOTAL = 2 ** 53;

/** Adds the current values to the previously recorded totals. */
export function accumulate(elements: readonly Element[], { series, isReplayed }: LastRecorded): readonly Element[] {
  const totals = new Map(series.map(({ labels, value }) => [seriesKey(labels), value]));
  return elements.map(({ labels, value }) => {
    const last = totals.get(seriesKey(labels));
    if (typeof last !== 'number' || typeof value !== 'number') return { labels, value };
    if (isReplayed) return { labels, value: last };
    return { labels, value: Math.abs(last) >= MAX_TOTAL ? value : last + value };
  });
}

const WITHOUT_RANGE: LabelFilter = { mode: 'without', labels: [RANGE_LABEL] };

/** Returns the previous totals of buckets that got no samples, for groups that still exist. */
export function unchangedBuckets(
  groups: readonly Element[],
  current: readonly Element[],
  { series }: LastRecorded,
): readonly Element[] {
  const liveGroups = new Set(groups.map(({ labels }) => seriesKey(labels)));
  const updatedKeys = new Set(current.map(({ labels }) => seriesKey(labels)));
  return series.filter(
    ({ labels }) =>
      !updatedKeys.has(seriesKey(labels)) && liveGroups.has(seriesKey(filterLabels(labels, WITHOUT_RANGE))),
  );
}
