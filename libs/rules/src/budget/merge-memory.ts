import { labelValue } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';
import { entryOf } from '@tandem/runtime/maps';

import type { GroupAlerts } from '../alerts/group-alerts.ts';
import { RESULT_BYTES } from '../evaluate/leaf-members.ts';
import { type RuleFailure, RuleFailures } from '../evaluate/rule-failures.ts';
import { Shortages } from '../evaluate/shortages.ts';
import type { LeafHolding } from '../evaluate/source-stage.ts';
import { leafAt } from '../evaluate/views.ts';
import { clusterOf, type Lane, tenantOf } from '../lanes/lanes.ts';
import { CLUSTER } from '../plan/per-cluster.ts';
import type { PlannedGroup, PlannedRule } from '../plan/planned-group.ts';
import { examplesOf } from './examples.ts';

const BYTES = { partial: 260, item: 8, histogram: 400, bucket: 16, lastResult: RESULT_BYTES / 2, lane: 110 };
const MAX_STATE_NUMBERS = 8;

/** What one source has sent for a lane at a tick that is not complete. The budget may take partials out of it. */
export interface WaitingPartials {
  readonly timeMs: number;
  readonly lane: Lane;
  readonly leaves: Map<number, readonly GroupPartial[]>;
}

/** What a merge partition holds of one version of a group. */
export interface MergedGroup {
  readonly planned: PlannedGroup;
  readonly waiting: () => Iterable<WaitingPartials>;
  /** Counts the last results, which are kept for their stale markers. */
  readonly lastResults: () => number;
  /** Counts the lanes that its positions name. Each tenant has some in every group, even without any result. */
  readonly lanesBehind: () => number;
}

export type TenantHolding = LeafHolding & { readonly tenant: string };

/** The memory of one merge partition, apart from its history. */
export class MergeMemory {
  /** By the `file;name` of their group. */
  readonly alerts = new Map<string, GroupAlerts>();
  /** The leaves whose partials have given way, by tenant. */
  readonly shortages = new Map<string, Shortages>();
  readonly #groups = new Set<MergedGroup>();
  #failures: RuleFailures | undefined;
  #nowMs = -Infinity;

  get failures(): RuleFailures {
    return (this.#failures ??= new RuleFailures(
      Array.from(this.#groups, ({ planned }) => planned),
      'source',
    ));
  }

  add(group: MergedGroup): void {
    this.#groups.add(group);
    this.#failures = undefined;
  }

  retain(running: readonly PlannedGroup[]): void {
    const kept = new Set(running);
    for (const group of this.#groups) if (!kept.has(group.planned)) this.#groups.delete(group);
    this.#failures = undefined;
  }

  get lastResultBytes(): number {
    return [...this.#groups].reduce((sum, { lastResults }) => sum + lastResults() * BYTES.lastResult, 0);
  }

  get laneBytes(): number {
    return [...this.#groups].reduce((sum, { lanesBehind }) => sum + lanesBehind() * BYTES.lane, 0);
  }

  get waitingBytes(): number {
    let bytes = 0;
    for (const { waiting } of this.#groups) for (const { leaves } of waiting()) bytes += bytesOfLeaves(leaves);
    return bytes;
  }

  /** Takes the time of a tick that is evaluated, Unix ms. */
  passTime(timeMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, timeMs);
    for (const [tenant, shortages] of this.shortages) {
      shortages.pass(this.#nowMs, this.#nowMs);
      if (shortages.isEmpty) this.shortages.delete(tenant);
    }
  }

  /** Returns where a rule fails because partials that it depends on have given way. */
  failuresOf(rule: PlannedRule, lane: Lane, timeMs: number): readonly RuleFailure[] {
    const shortages = this.shortages.get(tenantOf(lane));
    if (shortages === undefined) return [];
    const all = this.failures.of(rule, shortages, timeMs);
    return all.filter(({ cluster }) => cluster === undefined || cluster === (clusterOf(lane) ?? cluster));
  }

  /** Returns what can give way: all waiting partials of a leaf in a cluster. */
  holdings(): readonly TenantHolding[] {
    return [...this.#groups].flatMap(({ planned, waiting }) =>
      [...Map.groupBy([...waiting()], ({ lane }) => lane)].flatMap(([lane, ticks]) => {
        const indexes = new Set(ticks.flatMap(({ leaves }) => [...leaves.keys()]));
        return [...indexes].flatMap((index) => this.#holdingsOf(planned, tenantOf(lane), index, ticks));
      }),
    );
  }

  #holdingsOf(
    planned: PlannedGroup,
    tenant: string,
    index: number,
    ticks: readonly WaitingPartials[],
  ): readonly TenantHolding[] {
    const leaf = leafAt(planned, index);
    if (leaf === undefined) return [];
    const clusterIn = ({ labels }: GroupPartial): string => labelValue(labels, CLUSTER);
    const giveWay = (cluster: string, label: string): void => {
      const shortages = entryOf(this.shortages, tenant, () => new Shortages());
      for (const { timeMs, leaves } of ticks) {
        const all = leaves.get(index) ?? [];
        const others = all.filter((partial) => clusterIn(partial) !== cluster);
        if (others.length === all.length) continue;
        if (others.length === 0) leaves.delete(index);
        else leaves.set(index, others);
        shortages.lack({ leaf, cluster, label }, timeMs + 1);
      }
    };
    const partials = ticks.flatMap(({ leaves }) => leaves.get(index) ?? []);
    return Array.from(Map.groupBy(partials, clusterIn), ([cluster, own]) => ({
      tenant,
      leaf,
      cluster,
      bytes: bytesOfPartials(own),
      examples: examplesOf(own),
      giveWay: (label) => giveWay(cluster, label),
    }));
  }
}

export function bytesOfLeaves(leaves: WaitingPartials['leaves']): number {
  let bytes = 0;
  for (const partials of leaves.values()) bytes += bytesOfPartials(partials);
  return bytes;
}

/** The partials of a leaf are alike, so the first stands for all. */
function bytesOfPartials(partials: readonly GroupPartial[]): number {
  const [first] = partials;
  if (first === undefined) return 0;
  const { numbers, histogram } = first.partial;
  const buckets = histogram === undefined ? 0 : histogram.positive.counts.length + histogram.negative.counts.length;
  const histogramBytes = histogram === undefined ? 0 : BYTES.histogram + buckets * BYTES.bucket;
  // A list of all values of a group says nothing about the length of the next one.
  const values = numbers.length > MAX_STATE_NUMBERS ? countNumbers(partials) : numbers.length * partials.length;
  return partials.length * (BYTES.partial + first.labels.length * BYTES.item + histogramBytes) + values * BYTES.item;
}

function countNumbers(partials: readonly GroupPartial[]): number {
  return partials.reduce((sum, { partial }) => sum + partial.numbers.length, 0);
}
