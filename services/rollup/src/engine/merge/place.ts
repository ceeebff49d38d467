import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import { chosen } from '../labels/grouping.ts';
import { type Leaf } from '../plan/leaf.ts';

/** Where what has no labels comes together, constants among it. */
export const HOME = 0;

/** In which of so many places a group of a leaf comes together with all that it has to meet. */
export function placeOf({ placement }: Pick<Leaf, 'placement'>, labels: readonly Label[], places: number): number {
  return (fingerprintOf(chosen(labels, placement)).low >>> 0) % places;
}
