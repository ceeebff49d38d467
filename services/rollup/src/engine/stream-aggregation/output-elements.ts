import { type Label } from '@tandem/prometheus/series';

import { type Element } from '../value.ts';
import { type ValueGroup } from './group-values.ts';
import { valueRangeOf } from './value-range.ts';

export const RANGE_LABEL = 'vmrange';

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

function withLabel(labels: readonly Label[], label: Label): readonly Label[] {
  return [...labels.filter(({ name }) => name !== label.name), label];
}
