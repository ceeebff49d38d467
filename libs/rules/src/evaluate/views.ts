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

/**
 * The leaves of a group in the order of their indexes. Those of sent series have their views after all the others',
 * because they are no part of the group's id, and so must not move the indexes that it stands for.
 */
interface Layout {
  readonly common: readonly Leaf[];
  readonly sent: readonly Leaf[];
  /** By a leaf's id, the index of its first view and the distance to the next. */
  readonly places: ReadonlyMap<string, { readonly first: number; readonly step: number }>;
}

const layouts = new WeakMap<PlannedGroup, Layout>();

function layoutOf(group: PlannedGroup): Layout {
  const known = layouts.get(group);
  if (known !== undefined) return known;
  const common = sourceLeavesOf(group).filter(({ isSent }) => isSent !== true);
  const sent = group.leaves.filter(({ isSent }) => isSent === true);
  const places = new Map([
    ...common.map(({ id }, at) => [id, { first: at, step: common.length }] as const),
    ...sent.map(({ id }, at) => [id, { first: firstSentIndex(common) + at, step: sent.length }] as const),
  ]);
  layouts.set(group, { common, sent, places });
  return { common, sent, places };
}

/** The marks of failing rules need an index even if there is no other leaf. */
function firstSentIndex(common: readonly Leaf[]): number {
  return VIEWS.length * Math.max(1, common.length);
}

/** Returns the index under which a view of a leaf is sent. */
export function indexOf(group: PlannedGroup, view: View, { id }: Leaf): number {
  const place = layoutOf(group).places.get(id);
  return place === undefined ? -1 : place.first + VIEWS.indexOf(view) * place.step;
}

/** Returns the index under which the marks of failing rules are sent. Every merge partition gets them. */
export function indexOfFailures(group: PlannedGroup): number {
  return VIEWS.indexOf('failed') * layoutOf(group).common.length;
}

/** Returns the leaf whose partials are sent under an index. The marks of failing rules have none. */
export function leafAt(group: PlannedGroup, index: number): Leaf | undefined {
  const { common, sent } = layoutOf(group);
  if (index >= firstSentIndex(common)) return sent[(index - firstSentIndex(common)) % sent.length];
  return index < indexOfFailures(group) ? common[index % common.length] : undefined;
}

/** Checks whether a step has any view but the first. */
export function hasViews(group: PlannedGroup, partials: PartialsByLeaf): boolean {
  const { common, sent } = layoutOf(group);
  const firstSent = firstSentIndex(common);
  return [...partials.keys()].some((index) => index >= (index < firstSent ? common.length : firstSent + sent.length));
}

/** Returns a function that gives a leaf's partials in some views together. */
export function viewReader(
  group: PlannedGroup,
  partials: PartialsByLeaf,
): (leaf: Leaf, ...views: readonly View[]) => readonly GroupPartial[] {
  return (leaf, ...views) => {
    let found: readonly GroupPartial[] = [];
    for (const view of views) {
      const more = partials.get(indexOf(group, view, leaf));
      if (more !== undefined) found = found.length === 0 ? more : [...found, ...more];
    }
    return found;
  };
}

/** Returns the partials of a step in which all clusters are on time. */
export function onTime(group: PlannedGroup, evaluate: (leaf: Leaf) => readonly GroupPartial[]): PartialsByLeaf {
  return new Map(group.leaves.map((leaf) => [indexOf(group, 'on-time', leaf), evaluate(leaf)]));
}
