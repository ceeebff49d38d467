import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import { chosen } from '../labels/grouping.ts';
import { type Leaf } from '../plan/leaf.ts';

/** The merge partition for results without labels, including constants. */
export const HOME = 0;

/** Returns the merge partition of a leaf's group. Groups that may be combined get the same partition. */
export function placeOf({ placement }: Pick<Leaf, 'placement'>, labels: readonly Label[], places: number): number {
  return (fingerprintOf(chosen(labels, placement)).low >>> 0) % places;
}
