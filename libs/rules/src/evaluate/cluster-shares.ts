import type { Label } from '@tandem/prometheus/series';
import { filterLabels, labelValue } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';
import { entryOf } from '@tandem/runtime/maps';

import { CLUSTER, WITHOUT_CLUSTER } from '../plan/per-cluster.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import type { Inputs, Leaf } from '../plan/program.ts';

/** The partials of one tenant at a tick, or those of one of its clusters. */
export interface Partials {
  readonly ofStream: (leaf: Leaf) => readonly GroupPartial[];
  readonly ofHistory: (leaf: Leaf) => readonly GroupPartial[];
}

/** Partials by the value of their cluster label, which they have lost. It is empty for series without that label. */
type Shares = ReadonlyMap<string, readonly GroupPartial[]>;

/** Divides a tenant's partials at one tick, so that each cluster's rules see what a Prometheus in it would. */
export class ClusterShares {
  readonly #all: Partials;
  readonly #inputsOf: (share: Partials, cluster: string) => Inputs;
  readonly #stream = new Map<string, Shares>();
  /** Each rule adds to the history, so this lasts for one rule. */
  readonly #history = new Map<string, Shares>();
  readonly #inputs = new Map<string, Inputs>();

  constructor(all: Partials, inputsOf: (share: Partials, cluster: string) => Inputs) {
    this.#all = all;
    this.#inputsOf = inputsOf;
  }

  /**
   * Returns the inputs of each cluster that is active or has series that a rule reads, in the order of their names.
   *
   * @param isLabel recognises the names that do not count as active, so that `absent` has no result for them
   */
  inputsFor(rule: PlannedRule, isLabel?: (name: string) => boolean): Map<string, Inputs> {
    const { leaves = [], historyLeaves = [], outlastsInput } = rule;
    this.#history.clear();
    const clusters = new Set<string>();
    for (const leaf of leaves) {
      for (const cluster of this.#ofStream(leaf).keys())
        if (leaf.listsClusters !== true || isLabel?.(cluster) !== true) clusters.add(cluster);
    }
    for (const leaf of outlastsInput === true ? historyLeaves : [])
      for (const cluster of this.#ofHistory(leaf).keys()) clusters.add(cluster);
    const inputsOf = (cluster: string): Inputs => entryOf(this.#inputs, cluster, () => this.#shareOf(cluster));
    return new Map([...clusters].sort().map((cluster) => [cluster, inputsOf(cluster)]));
  }

  #shareOf(cluster: string): Inputs {
    const ofStream: Partials['ofStream'] = (leaf) => this.#ofStream(leaf).get(cluster) ?? [];
    return this.#inputsOf({ ofStream, ofHistory: (leaf) => this.#ofHistory(leaf).get(cluster) ?? [] }, cluster);
  }

  #ofStream(leaf: Leaf): Shares {
    return entryOf(this.#stream, leaf.id, () => divide(this.#all.ofStream(leaf)));
  }

  #ofHistory(leaf: Leaf): Shares {
    return entryOf(this.#history, leaf.id, () => divide(this.#all.ofHistory(leaf)));
  }
}

function divide(partials: readonly GroupPartial[]): Shares {
  const shares = new Map<string, GroupPartial[]>();
  let cluster: string | undefined;
  let share: GroupPartial[] = [];
  for (const { labels, partial } of partials) {
    const own = labelValue(labels, CLUSTER);
    // The series of a cluster mostly follow each other.
    if (own !== cluster) share = entryOf(shares, (cluster = own), () => []);
    share.push({ labels: filterLabels(labels, WITHOUT_CLUSTER), partial });
  }
  return shares;
}

/** Says in which clusters a rule has failed, if in any. */
export function describeFailures(
  outcomes: readonly { readonly cluster: Label; readonly error?: string | undefined }[],
): string | undefined {
  const failed = outcomes.filter(({ error }) => error !== undefined);
  const [first] = failed;
  if (first === undefined) return undefined;
  const more = failed.length > 1 ? ` and ${failed.length - 1} more` : '';
  return `in ${first.cluster.name} ${JSON.stringify(first.cluster.value)}${more}: ${first.error}`;
}
