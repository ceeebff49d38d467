import type { Label } from '@tandem/prometheus/series';
import type { Element, LabelFilter, LastRecorded } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';

import { type LongWindow, UNSEALED_MS } from '../parts/spans.ts';
import type { SeriesProgram } from './series-program.ts';

export type VectorProgram = (inputs: Inputs) => readonly Element[];

/** The inputs of one evaluation in one merge partition. */
export interface Inputs {
  readonly timeMs: number;
  /** Whether this is the primary partition, which is the only one that emits constants. */
  readonly isPrimary: boolean;
  /** Returns a leaf's merged result. */
  readonly elementsOf: (leaf: Leaf) => readonly Element[];
  /** Evaluates a leaf over the recorded series, merged with the same leaf over other series of the stream if given. */
  readonly historyOf: (leaf: Leaf, streamLeaf?: Leaf) => readonly Element[];
  /** Returns a leaf's unmerged partials. */
  readonly partialsOf: (leaf: Leaf) => readonly GroupPartial[];
  readonly last: LastRecorded;
  /** Evaluates an inlined rule, which the key names. If that fails, it returns what a reader would still find of it. */
  readonly inlined: (key: string, evaluate: () => readonly Element[]) => readonly Element[];
  /** If a group runs for each cluster, a rule is evaluated on each of these in place of the inputs of all clusters. */
  readonly clusters?: Clusters;
  /** The cluster to which the inputs are limited. Their elements lack its labels. */
  readonly cluster?: RuleCluster | undefined;
  /** Tells an alerting rule whose series it reads. */
  readonly origins?: () => Origins;
  /** Applies the matchers that a template has computed for the selector at a position in its query. */
  readonly narrow?: (selector: number, wide: () => readonly Element[]) => readonly Element[];
}

/** What the leaves of a rule have of the clusters that are missing, and of the other senders. */
export interface Origins {
  /** The results of the missing clusters when they were last live. Their values must not be used. */
  readonly missing: readonly Pick<GroupPartial, 'labels'>[];
  readonly live: readonly Pick<GroupPartial, 'labels'>[];
  /** Whether a leaf without any live result has series of the other senders. */
  readonly selectsLive: boolean;
}

/** The names of the cluster label. */
export interface ClusterLabels {
  readonly general: string;
  /** The tenants that have another. */
  readonly ofTenants: readonly { readonly tenant: string; readonly label: string }[];
}

/** One of the clusters for which a rule runs. */
export interface RuleCluster {
  readonly name: string;
  /** The labels that its results get, sorted by name. One with an empty value is removed from them. */
  readonly labels: readonly Label[];
}

/** The inputs of a rule that runs for each cluster. */
export interface Clusters {
  /** The name of the tenant's cluster label. */
  readonly name: string;
  /** By the cluster's name, which is empty for the series that name none. */
  readonly inputs: ReadonlyMap<string, Inputs>;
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
  /** It is set if the window reaches further back than samples stay in memory. */
  readonly long?: LongWindow;
  /** Relabels a selected series before grouping. Returning `undefined` drops the series. */
  readonly relabel?: (labels: readonly Label[], tenant: string) => readonly Label[] | undefined;
  /** Whether `relabel` does nothing but rename the cluster label. */
  readonly relabelsOnlyCluster?: boolean;
  /** Without an aggregation, each series is its own group with a single partial. */
  readonly aggregation?: { readonly operator: string; readonly by: LabelFilter };
  /** Groups that agree on these labels go to the same merge partition. */
  readonly partitionBy: LabelFilter;
  /** The names of the cluster label, if it keeps the clusters apart. */
  readonly perCluster?: ClusterLabels;
  /** Whether it also has a partial for each HA cluster that has sent any samples lately. */
  readonly listsClusters?: boolean;
  /** Whether it selects what senders send under the name of a rule. Each series keeps all its labels. */
  readonly isSent?: boolean;
  /** A leaf over recorded series also has the results of such a leaf. */
  readonly sent?: {
    readonly leaf: Leaf;
    /** Whether a sent series counts in place of a recorded one with the same labels. */
    readonly isPreferred: boolean;
  };
  /** It is set if the leaf selects only the series of this tenant. */
  readonly tenant?: string;
  /** With more series than this in a source, the rules that read it fail. */
  readonly maxSeries?: number | undefined;
}

/** Returns how far before an evaluation a leaf reads samples from memory, in ms. */
export function windowInMemoryOf({ program, long }: Leaf): number {
  return long === undefined ? program.rangeMs + program.offsetMs : UNSEALED_MS;
}

/** Returns how far before an evaluation the leaves need samples in memory, in ms. */
export function reachOf(leaves: readonly Leaf[]): number {
  return Math.max(0, ...leaves.map((leaf) => Math.max(windowInMemoryOf(leaf), leaf.program.activityWindowMs ?? 0)));
}

/** Returns how far before an evaluation the leaves read parts, in ms. It is 0 if no window is long. */
export function longReachOf(leaves: readonly Leaf[]): number {
  return Math.max(0, ...leaves.map(({ long }) => (long === undefined ? 0 : long.rangeMs + long.offsetMs)));
}
