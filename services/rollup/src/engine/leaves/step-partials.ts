// What a source computes for one step of a group.
import type { GroupPartial } from '../aggregate/aggregator.ts';
import { type Lane, laneOf } from '../lanes.ts';
import { dueRules, isEvaluation, type PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { sourceLeavesOf } from '../plan/twins.ts';
import type { ClusterTimes } from './leaf-state.ts';
import type { Step } from './schedule.ts';
import type { Stand } from './sender.ts';
import type { SourceStage } from './source-stage.ts';

export function dueLeaves(group: PlannedGroup, timeMs: number): readonly Leaf[] {
  if (group.stepsMs.length === 0) return sourceLeavesOf(group);
  const ids = new Set(dueRules(group, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
  const twins = isEvaluation(group, timeMs) ? (group.twinLeaves ?? []) : [];
  return [...group.leaves.filter(({ id }) => ids.has(id)), ...twins];
}

/**
 * Returns a tenant's partials by leaf. Those of missing clusters follow under a second run of indexes.
 *
 * @param standing the clusters that have not come as far as the step
 */
export function partialsOf(
  { group, timeMs, includes }: Step,
  leaves: readonly Leaf[],
  { tenant, stage }: { readonly tenant: Lane; readonly stage: SourceStage },
  standing: ReadonlyMap<string, Stand>,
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
      const stand = standing.get(cluster) ?? { ms: timeMs, isMissing: false };
      return stand.isMissing === isMissing ? stand.ms : undefined;
    };
  if (group.hasClusterLanes === true) add(0, (cluster) => (includes(laneOf(tenant, cluster)) ? timeMs : undefined));
  else add(0, timesOf(false));
  if (group.hasClusterLanes !== true && standing.size > 0) add(all.length, timesOf(true));
  return partials;
}
