import type { Label } from '@tandem/prometheus/series';
import { filterLabels, labelsKey } from '@tandem/promql';
import { Aggregator, ALL_VALUES, type GroupPartial, ValueLists } from '@tandem/promql/aggregate';
import type { Leaf, PlannedGroup } from '@tandem/rules/groups';
import type { LateSample } from '@tandem/rules/planning';
import { entryOf } from '@tandem/runtime/maps';

import type { TickStep } from './schedule.ts';

/** A late sample with its series. */
export interface MissedSample extends Omit<LateSample, 'evaluatedMs'> {
  readonly tenant: string;
  readonly fingerprint: string;
  readonly labels: readonly Label[];
}

/** The late samples of one leaf and tenant. */
interface LateLeaf {
  /** What the next evaluation adds, by the key of the group's labels. */
  readonly groups: Map<string, { readonly labels: readonly Label[]; readonly values: number[] }>;
  /** The newest late sample of each series. Its window does not keep it, because it is too old for that. */
  readonly lasts: Map<string, NonNullable<LateSample['previous']>>;
}

/** Keeps what late samples add to cumulative outputs, until the next evaluation of their group. */
export class LateTotals {
  /** By group id, tenant and index of the leaf. */
  readonly #late = new Map<string, Map<string, Map<number, LateLeaf>>>();

  /** @param evaluatedMs the group's last evaluation, Unix ms */
  add(group: PlannedGroup, leaf: Leaf, sample: MissedSample, evaluatedMs: number): void {
    const { program, aggregation, relabel } = leaf;
    if (program.lateValue === undefined || aggregation === undefined) return;
    const { tenant, fingerprint, timeMs, value } = sample;
    const { groups, lasts } = this.#open(group, tenant, leaf);
    const last = lasts.get(fingerprint);
    if (timeMs <= (last?.timeMs ?? -Infinity) || Number.isNaN(value)) return;
    const previous = (sample.previous?.timeMs ?? -Infinity) > (last?.timeMs ?? -Infinity) ? sample.previous : last;
    lasts.set(fingerprint, { timeMs, value, countedMs: evaluatedMs });
    const added = program.lateValue({ ...sample, previous, evaluatedMs });
    if (added === undefined) return;
    const labels = filterLabels(relabel?.(sample.labels, tenant) ?? sample.labels, aggregation.by);
    const { values } = entryOf(groups, labelsKey(labels), () => ({ labels, values: [] }));
    values.push(aggregation.operator === ALL_VALUES ? added : added + (values.pop() ?? 0));
  }

  /** Removes and yields what an evaluation adds, with its tenant and the index of its leaf. */
  *take({ group, timeMs, includes }: TickStep): Generator<readonly [string, number, readonly GroupPartial[]]> {
    const tenants = this.#late.get(group.id);
    for (const [tenant, leaves] of tenants ?? []) {
      if (!includes(tenant)) continue;
      for (const [index, { groups, lasts }] of leaves) {
        const { aggregation, program } = group.leaves[index] ?? {};
        if (aggregation === undefined || program === undefined) continue;
        const builder = aggregation.operator === ALL_VALUES ? new ValueLists() : new Aggregator(aggregation.operator);
        builder.clear(groups.size);
        const partials = [...groups.values()].flatMap(({ labels, values }, at) => {
          for (const value of values) builder.add(at, value, timeMs);
          return builder.partialsOf(at).map((partial) => ({ labels, partial }));
        });
        groups.clear();
        for (const [key, { countedMs }] of lasts) if (countedMs + program.rangeMs < timeMs) lasts.delete(key);
        if (lasts.size === 0) leaves.delete(index);
        if (partials.length > 0) yield [tenant, index, partials];
      }
      if (leaves.size === 0) tenants?.delete(tenant);
    }
  }

  /** Forgets all other groups. */
  retain(groups: readonly PlannedGroup[]): void {
    for (const id of this.#late.keys()) if (!groups.some((group) => group.id === id)) this.#late.delete(id);
  }

  #open(group: PlannedGroup, tenant: string, leaf: Leaf): LateLeaf {
    const tenants = entryOf(this.#late, group.id, () => new Map<string, Map<number, LateLeaf>>());
    const leaves = entryOf(tenants, tenant, () => new Map<number, LateLeaf>());
    const index = group.leaves.findIndex(({ id }) => id === leaf.id);
    return entryOf(leaves, index, () => ({ groups: new Map(), lasts: new Map() }));
  }
}
