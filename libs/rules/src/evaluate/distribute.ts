import type { GroupPartial, PartialsByLeaf } from '@tandem/promql/aggregate';

import { type PlannedGroup, primaryPartitionOf } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { partitionerOf } from './merge-stage.ts';
import { leafAt } from './views.ts';

type Share = Map<string, Map<number, readonly GroupPartial[]>>;

/** Divides a source's partials among the merge partitions. Each share has its partials by tenant and leaf. */
export function distribute(
  group: PlannedGroup,
  tenants: ReadonlyMap<string, PartialsByLeaf>,
  partitions: number,
): readonly Share[] {
  const shares = Array.from({ length: partitions }, (): Share => new Map());
  const primary = primaryPartitionOf(group, partitions);
  for (const [tenant, partials] of tenants) {
    // The primary emits constants, so it needs to know every tenant.
    shares[primary]?.set(tenant, new Map());
    for (const [index, all] of partials) {
      const leaf = leafAt(group, index);
      // The marks of failing rules have no leaf, and go everywhere.
      const lists = leaf === undefined ? shares.map(() => all).entries() : divide(all, leaf, partitions, primary);
      for (const [partition, list] of lists) {
        const share = shares[partition];
        share?.set(tenant, (share.get(tenant) ?? new Map<number, readonly GroupPartial[]>()).set(index, list));
      }
    }
  }
  return shares;
}

/** Returns a leaf's partials by merge partition. */
function divide(
  partials: readonly GroupPartial[],
  leaf: Leaf,
  partitions: number,
  primary: number,
): Iterable<readonly [number, readonly GroupPartial[]]> {
  if (partials.length === 0) return [];
  if (leaf.partitionBy.mode === 'by' && leaf.partitionBy.labels.length === 0) return [[primary, partials]];
  const lists = new Map<number, GroupPartial[]>();
  const partitionOf = partitionerOf(leaf, partitions, primary);
  for (const partial of partials) {
    const partition = partitionOf(partial.labels);
    if (lists.get(partition)?.push(partial) === undefined) lists.set(partition, [partial]);
  }
  return lists;
}
