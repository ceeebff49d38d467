// What a source computes for one step of a group.
import type { GroupPartial } from '../aggregate/aggregator.ts';
import { type Lane, laneOf } from '../lanes.ts';
import { dueRules, isEvaluation, type PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { sourceLeavesOf } from '../plan/duplicates.ts';
import type { ClusterTimes } from './leaf-state.ts';
import type { Step } from './schedule.ts';
import type { LastSeen } from './sender.ts';
import type { SourceStage } from './source-stage.ts';

export function dueLeaves(group: PlannedGroup, timeMs: number): readonly Leaf[] {
  if (group.stepsMs.length === 0) return sourceLeavesOf(group);
  const ids = new Set(dueRules(group, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
  const duplicates = isEvaluation(group, timeMs) ? (group.duplicateLeaves ?? []) : [];
  return [...group.leaves.filter(({ id }) => ids.has(id)), ...duplicates];
}

/**
 * Returns a tenant's partials by leaf. Those of missing clusters follow under a second run of indexes.
 *
 * @param lastSeen the clusters that have not come as far as the step
 */
export function partialsOf(
  { group, timeMs, includes }: Step,
  leaves: readonly Leaf[],
  { tenant, stage }: { readonly tenant: Lane; readonly stage: SourceStage },
  lastSeen: ReadonlyMap<string, LastSeen>,
): Map<number, readonly GroupPartial[]> {
  const all = sourceLeavesOf(group);
  const partials = new Map<number, readonly GroupPartial[]>();
  const add = (firstIndex: number, timeOf: ClusterTimes): void => {
    for (const leaf of leaves) {
      const found = stage.evaluate(timeMs, leaf, timeOf);
      if (found.length > 0) partials.set(firstIndex + all.findIndex(({ id }) => id === leaf.id), found);
    }
  };
  const timesOf =
    (isMissing: boolean): ClusterTimes =>
    (cluster) => {
      const seen = lastSeen.get(cluster) ?? { ms: timeMs, isMissing: false };
      return seen.isMissing === isMissing ? seen.ms : undefined;
    };
  if (group.hasClusterLanes === true) add(0, (cluster) => (includes(laneOf(tenant, cluster)) ? timeMs : undefined));
  else add(0, timesOf(false));
  if (group.hasClusterLanes !== true && lastSeen.size > 0) add(all.length, timesOf(true));
  return partials;
}
