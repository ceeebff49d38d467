// What a source computes for one step of a group.
import type { GroupPartial } from '../aggregate/aggregator.ts';
import { type Lane, laneOf } from '../lanes.ts';
import { dueRules, isEvaluation, type PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { sourceLeavesOf } from '../plan/twins.ts';
import type { ClusterTimes } from './leaf-state.ts';
import type { Step } from './schedule.ts';
import type { SourceStage } from './source-stage.ts';

export function dueLeaves(group: PlannedGroup, timeMs: number): readonly Leaf[] {
  if (group.stepsMs.length === 0) return sourceLeavesOf(group);
  const ids = new Set(dueRules(group, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
  const twins = isEvaluation(group, timeMs) ? (group.twinLeaves ?? []) : [];
  return [...group.leaves.filter(({ id }) => ids.has(id)), ...twins];
}

/**
 * Returns a tenant's partials by leaf.
 *
 * @param standing the clusters that have not come as far as the step, with the times at which they are seen
 */
export function partialsOf(
  { group, timeMs, includes }: Step,
  leaves: readonly Leaf[],
  { tenant, stage }: { readonly tenant: Lane; readonly stage: SourceStage },
  standing: ReadonlyMap<string, number>,
): Map<number, readonly GroupPartial[]> {
  const all = sourceLeavesOf(group);
  const partials = new Map<number, readonly GroupPartial[]>();
  const timeOf: ClusterTimes = (cluster) => {
    if (group.hasClusterLanes === true) return includes(laneOf(tenant, cluster)) ? timeMs : undefined;
    return standing.get(cluster) ?? timeMs;
  };
  for (const leaf of leaves) {
    const found = stage.evaluate(timeMs, leaf, timeOf);
    if (found.length > 0)
      partials.set(
        all.findIndex(({ id }) => id === leaf.id),
        found,
      );
  }
  return partials;
}
