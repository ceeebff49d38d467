import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

import { type Value } from '../value.ts';

/** What is known of a group in one place: to be put together with that of others. */
export interface Part {
  /** The numbers of the operator. */
  readonly numbers: ArrayLike<number>;
  /** The sum of its native histograms, and how many there were. */
  readonly histogram?: FloatHistogram;
  readonly histograms?: number;
}

/** A group of a leaf with what was computed of it, to be sent to where it comes together. */
export interface GroupPart {
  readonly labels: readonly Label[];
  readonly part: Part;
}

/** Makes parts of the values of groups, which have small numbers. */
export interface PartMaker {
  /** Begins anew, for so many groups. */
  clear(groups: number): void;
  add(group: number, value: Value, timeMs: number): void;
  /** What there is of a group. */
  partsOf(group: number): readonly Part[];
}
