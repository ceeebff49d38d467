import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label } from '@tandem/prometheus/series';

import { type Value } from '../value.ts';

/** The partial aggregate of one group in one source partition. */
export interface Part {
  /** The operator's state. */
  readonly numbers: ArrayLike<number>;
  /** The sum of the group's native histograms. `histograms` is their count. */
  readonly histogram?: FloatHistogram;
  readonly histograms?: number;
}

/** A partial with the labels of its group, as sent to a merge partition. */
export interface GroupPart {
  readonly labels: readonly Label[];
  readonly part: Part;
}

/** Builds partials from the values of groups, which are identified by index. */
export interface PartMaker {
  /** Resets the state for the given number of groups. */
  clear(groups: number): void;
  add(group: number, value: Value, timeMs: number): void;
  partsOf(group: number): readonly Part[];
}
