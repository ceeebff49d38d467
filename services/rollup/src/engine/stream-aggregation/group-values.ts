import { type Label } from '@tandem/prometheus/series';

import { type GroupPart } from '../aggregate/part.ts';
import { labelsKey } from '../labels/grouping.ts';

/** A group with the values of all of its samples. */
export interface ValueGroup {
  readonly labels: readonly Label[];
  readonly values: readonly number[];
}

/** Concatenates the value lists of each group. */
export function groupValues(parts: readonly GroupPart[]): readonly ValueGroup[] {
  const groups = new Map<string, { readonly labels: readonly Label[]; readonly values: number[] }>();
  for (const { labels, part } of parts) {
    const key = labelsKey(labels);
    const group = groups.get(key) ?? { labels, values: [] };
    groups.set(key, group);
    for (const value of Array.from(part.numbers)) group.values.push(value);
  }
  return [...groups.values()];
}
