import { joined } from '@tandem/promql';
import { entryOf } from '@tandem/runtime/maps';

import type { PlannedGroup, PlannedRule } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import type { RuleWindows } from './rule-windows.ts';

/**
 * Counts the distinct series that each rule reads in some windows. The work depends on the number of rules and not on
 * that of series.
 */
export function countSeriesRead(
  groups: readonly PlannedGroup[],
  windows: { readonly stream: readonly RuleWindows[]; readonly history: readonly RuleWindows[] },
): ReadonlyMap<PlannedRule, number> {
  const counts = new Map<PlannedRule, number>();
  const count = (all: readonly RuleWindows[], readers: ReadonlyMap<string, readonly PlannedRule[]>): void => {
    for (const stage of all.flatMap(({ stages }) => [...stages.values()])) {
      for (const { leaves, series } of stage.selections()) {
        const rules = new Set(joined(leaves.map(({ id }) => readers.get(id) ?? [])));
        for (const rule of rules) counts.set(rule, (counts.get(rule) ?? 0) + series);
      }
    }
  };
  count(windows.stream, readersByLeaf(groups, 'leaves'));
  count(windows.history, readersByLeaf(groups, 'historyLeaves'));
  return counts;
}

function readersByLeaf(
  groups: readonly PlannedGroup[],
  kind: 'leaves' | 'historyLeaves',
): ReadonlyMap<string, readonly PlannedRule[]> {
  const readers = new Map<string, PlannedRule[]>();
  for (const group of groups) {
    // The outputs of a stream aggregation have no leaves of their own, and all read the same series.
    const leavesOf = (rule: PlannedRule): readonly Leaf[] => rule[kind] ?? group[kind];
    for (const rule of group.rules) {
      for (const { id } of [rule, ...(rule.subqueries ?? [])].flatMap(leavesOf))
        entryOf(readers, id, () => []).push(rule);
    }
  }
  return readers;
}
