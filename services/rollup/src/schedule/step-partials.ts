// What a source computes for one step of a group.
import type { GroupPartial } from '@tandem/promql/aggregate';
import { type ClusterTimes, indexOf, type SourceStage, type View } from '@tandem/rules/evaluate';
import {
  alertsOnAbsence,
  dueRules,
  hasLanePerCluster,
  isAlerting,
  isEvaluation,
  type Leaf,
  type PlannedGroup,
  type PlannedRule,
  sourceLeavesOf,
} from '@tandem/rules/groups';
import { type Lane, laneOf, passIn } from '@tandem/rules/lanes';
import { entryOf } from '@tandem/runtime/maps';

import type { TickStep } from './schedule.ts';
import type { LastSeen } from './sender-clock.ts';

const SELECTED: readonly GroupPartial[] = [{ labels: [], partial: { numbers: [1] } }];

export function dueLeaves(group: PlannedGroup, timeMs: number): readonly Leaf[] {
  if (group.stepsMs.length === 0) return sourceLeavesOf(group);
  const ids = new Set(dueRules(group, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
  const duplicates = isEvaluation(group, timeMs) ? (group.duplicateLeaves ?? []) : [];
  return [...group.leaves.filter(({ id }) => ids.has(id)), ...duplicates];
}

/**
 * Returns a tenant's partials by the index of their leaf and view.
 *
 * @param lastSeen the clusters that have not come as far as the step
 */
export function partialsOf(
  { group, timeMs, includes }: TickStep,
  leaves: readonly Leaf[],
  { tenant, stage }: { readonly tenant: Lane; readonly stage: SourceStage },
  lastSeen: ReadonlyMap<string, LastSeen>,
): Map<number, readonly GroupPartial[]> {
  const partials = new Map<number, readonly GroupPartial[]>();
  const add = (view: View, some: readonly Leaf[], timeOf: ClusterTimes): void => {
    for (const leaf of some) {
      const found = stage.evaluateWithinBudget(timeMs, leaf, timeOf);
      if (found.length > 0) partials.set(indexOf(group, view, leaf), found);
    }
  };
  if (hasLanePerCluster(group)) {
    // Every leaf asks about every cluster.
    const known = new Map<string, boolean>();
    const isInStep = (cluster: string): boolean =>
      entryOf(known, cluster, () => passIn(laneOf(tenant, cluster), includes) !== undefined);
    add('on-time', leaves, (cluster) => (isInStep(cluster) ? timeMs : undefined));
    return partials;
  }
  const dueOf = (rules: readonly PlannedRule[]): readonly Leaf[] => {
    const ids = new Set(rules.flatMap((rule) => rule.leaves ?? []).map(({ id }) => id));
    return ids.size === 0 ? [] : leaves.filter(({ id }) => ids.has(id));
  };
  const isMissing = (cluster: string): boolean => lastSeen.get(cluster)?.isMissing === true;
  const isLate = (cluster: string): boolean => lastSeen.get(cluster)?.isMissing === false;
  add('on-time', leaves, (cluster) => (lastSeen.has(cluster) ? undefined : timeMs));
  if (lastSeen.size > 0) {
    const ofAlerts = dueOf(group.rules.filter(({ rule }) => isAlerting(rule)));
    add('missing', leaves, (cluster) => (isMissing(cluster) ? timeMs : undefined));
    add('missing-before', ofAlerts, (cluster) => (isMissing(cluster) ? lastSeen.get(cluster)?.ms : undefined));
    add('late', leaves, (cluster) => (isLate(cluster) ? timeMs : undefined));
    add('late-newest', ofAlerts, (cluster) => (isLate(cluster) ? lastSeen.get(cluster)?.ms : undefined));
  }
  // A series whose first sample is at 12:00:04 is already selected at 12:00:00. A partial would then start the tenant's
  // rules before it has any sample, and `absent` would fire.
  if (!stage.hasBegun(timeMs)) return partials;
  // Another source may have a missing cluster, so this does not depend on those of this one.
  for (const leaf of dueOf(group.rules.filter(alertsOnAbsence))) {
    const isEmpty = !partials.has(indexOf(group, 'on-time', leaf));
    if (isEmpty && stage.selects(leaf, (cluster) => !isMissing(cluster)))
      partials.set(indexOf(group, 'selected', leaf), SELECTED);
  }
  return partials;
}
