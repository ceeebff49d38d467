import type { Label } from '@tandem/prometheus/series';

import type { GroupPartial } from '../aggregate/aggregator.ts';
import type { LabelFilter } from '../labels/grouping.ts';
import type { Element, LastRecorded } from '../value.ts';
import type { SeriesProgram } from './series-program.ts';

export type VectorProgram = (inputs: Inputs) => readonly Element[];

/** The inputs of one evaluation in one merge partition. */
export interface Inputs {
  readonly timeMs: number;
  /** Whether this is the home partition, which is the only one that emits constants. */
  readonly isHome: boolean;
  /** Returns a leaf's merged result. */
  readonly elementsOf: (leaf: Leaf) => readonly Element[];
  /** Returns a leaf's unmerged partials. */
  readonly partialsOf: (leaf: Leaf) => readonly GroupPartial[];
  readonly last: LastRecorded;
}

/**
 * A leaf is a subexpression that a source partition can compute from its own series: one selector with per-series
 * functions and at most one mergeable aggregation, such as `sum(rate(x[5m]))`. The merge stage combines the leaves'
 * partial results and computes the rest of the expression tree. It also evaluates leaves over recorded metrics.
 */
export interface Leaf {
  /** Identical computations share an id, even across rules. */
  readonly id: string;
  readonly program: SeriesProgram;
  /** Relabels a selected series before grouping. Returning `undefined` drops the series. */
  readonly relabel?: (labels: readonly Label[]) => readonly Label[] | undefined;
  /** Without an aggregation, each series is its own group with a single partial. */
  readonly aggregation?: { readonly operator: string; readonly by: LabelFilter };
  /** Groups that agree on these labels go to the same merge partition. */
  readonly partitionBy: LabelFilter;
}

/** A recorded metric whose history other rules read. Each merge partition keeps the series it needs. */
export interface RecordedWindow {
  readonly metric: string;
  /** Series that agree on these labels are in the same merge partition. */
  readonly partitionBy: LabelFilter;
  /** Computes the metric for one evaluation. */
  readonly program: VectorProgram;
  /** The leaves that read this metric, by id. */
  readonly leaves: Map<string, Leaf>;
  /** The windows that this one depends on. */
  readonly reads: ReadonlySet<RecordedWindow>;
}

/** Returns how far before an evaluation the leaves need samples, in ms. */
export function reachOf(leaves: readonly Leaf[]): number {
  return Math.max(
    0,
    ...leaves.map(({ program: { rangeMs, offsetMs, activityWindowMs = 0 } }) =>
      Math.max(rangeMs + offsetMs, activityWindowMs),
    ),
  );
}

/** Returns the length of history that a window and its dependencies need, in ms. */
export function windowReachOf({ leaves, reads }: RecordedWindow): number {
  const leafReaches = [...leaves.values()].map(({ program }) => program.rangeMs + program.offsetMs);
  return Math.max(...leafReaches) + Math.max(0, ...[...reads].map(windowReachOf));
}
