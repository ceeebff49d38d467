// A step has a run of indexes for each view of its leaves (rollup's SPEC.md, "Missing clusters"). The numbers are
// stored.
import type { GroupPartial, PartialsByLeaf } from '@tandem/promql/aggregate';

import { sourceLeavesOf } from '../plan/duplicates.ts';
import type { PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';

const VIEWS = [
  /** The clusters that have come as far as the step, and the senders that are no cluster. */
  'on-time',
  /** The missing clusters when they were last live. Only the labels count, and tell which alerts concern them. */
  'missing-before',
  /** What has arrived of the missing clusters. */
  'missing',
  /** What has arrived of the clusters whose samples always come late. */
  'late',
  /** The same clusters at their newest samples, which is how alerts see them, also through the history. */
  'late-newest',
  /** One partial without labels, if a leaf has no result although it selects series that are not missing. */
  'selected',
  /** Only its first index is used. It has the marks of the rules that fail for lack of memory. */
  'failed',
] as const;

export type View = (typeof VIEWS)[number];

/** Returns the index under which a view of a leaf is sent. */
export function indexOf(group: PlannedGroup, view: View, { id }: Leaf): number {
  const leaves = sourceLeavesOf(group);
  const at = leaves.findIndex((leaf) => leaf.id === id);
  return at < 0 ? -1 : VIEWS.indexOf(view) * leaves.length + at;
}

/** Returns the index under which the marks of failing rules are sent. Every merge partition gets them. */
export function indexOfFailures(group: PlannedGroup): number {
  return VIEWS.indexOf('failed') * sourceLeavesOf(group).length;
}

/** Returns the leaf whose partials are sent under an index. The marks of failing rules have none. */
export function leafAt(group: PlannedGroup, index: number): Leaf | undefined {
  const leaves = sourceLeavesOf(group);
  return index < indexOfFailures(group) ? leaves[index % leaves.length] : undefined;
}

/** Checks whether a step has any view but the first. */
export function hasViews(group: PlannedGroup, partials: PartialsByLeaf): boolean {
  const { length } = sourceLeavesOf(group);
  return [...partials.keys()].some((index) => index >= length);
}

/** Returns a function that gives a leaf's partials in some views together. */
export function viewReader(
  group: PlannedGroup,
  partials: PartialsByLeaf,
): (leaf: Leaf, ...views: readonly View[]) => readonly GroupPartial[] {
  const leaves = sourceLeavesOf(group);
  return ({ id }, ...views) => {
    const at = leaves.findIndex((leaf) => leaf.id === id);
    let found: readonly GroupPartial[] = [];
    for (const view of at < 0 ? [] : views) {
      const more = partials.get(VIEWS.indexOf(view) * leaves.length + at);
      if (more !== undefined) found = found.length === 0 ? more : [...found, ...more];
    }
    return found;
  };
}
