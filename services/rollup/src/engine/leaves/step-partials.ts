// What a source computes for one step of a group.
import type { GroupPartial } from '../aggregate/aggregator.ts';
import { type Lane, laneOf } from '../lanes.ts';
import { dueRules, isEvaluation, type PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { sourceLeavesOf, variantsOf } from '../plan/twins.ts';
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
 * @param standing the clusters that have not come as far as the step, with the times at which alerts see them
 */
export function partialsOf(
  { group, timeMs, includes }: Step,
  leaves: readonly Leaf[],
  { tenant, stage }: { readonly tenant: Lane; readonly stage: SourceStage },
  standing: ReadonlyMap<string, number>,
): Map<number, readonly GroupPartial[]> {
  const all = sourceLeavesOf(group);
  const partials = new Map<number, readonly GroupPartial[]>();
  const add = (index: number, leaf: Leaf, timeOf: ClusterTimes): void => {
    const found = stage.evaluate(timeMs, leaf, timeOf);
    if (found.length > 0) partials.set(index, found);
  };
  const own: ClusterTimes = (cluster) =>
    group.hasClusterLanes !== true || includes(laneOf(tenant, cluster)) ? timeMs : undefined;
  const ofAlerts = readBy(standing.size > 0 ? group.rules : [], true);
  const ofRecords = readBy(standing.size > 0 ? group.rules : [], false);
  for (const leaf of leaves) {
    const index = all.findIndex(({ id }) => id === leaf.id);
    if (!ofAlerts.has(leaf.id)) add(index, leaf, own);
    else if (!ofRecords.has(leaf.id)) add(index, leaf, (cluster) => standing.get(cluster) ?? timeMs);
    else {
      const { arrived, lastKnown } = variantsOf(group, index);
      add(index, leaf, (cluster) => (standing.has(cluster) ? undefined : timeMs));
      add(arrived, leaf, (cluster) => (standing.has(cluster) ? timeMs : undefined));
      add(lastKnown, leaf, (cluster) => standing.get(cluster));
    }
  }
  return partials;
}

/** Returns the ids of the leaves that the alerting rules read, or the others. */
function readBy(rules: PlannedGroup['rules'], isAlerting: boolean): ReadonlySet<string> {
  const readers = rules.filter(({ rule }) => (rule.alerting !== undefined) === isAlerting);
  const withSteps = readers.flatMap((rule) => [rule, ...(rule.subqueries ?? [])]);
  return new Set(withSteps.flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
}
