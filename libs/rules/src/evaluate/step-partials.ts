// What a source computes for one step of a group.
import type { GroupPartial } from '@tandem/promql/aggregate';
import { entryOf } from '@tandem/runtime/maps';

import { type Lane, laneOf, passIn } from '../lanes/lanes.ts';
import { alertsOnAbsence } from '../plan/concerns.ts';
import { sourceLeavesOf } from '../plan/duplicates.ts';
import {
  dueRules,
  hasLanePerCluster,
  isEvaluation,
  type PlannedGroup,
  type PlannedRule,
} from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { isAlerting } from '../plan/rule.ts';
import type { ClusterTimes } from './leaf-state.ts';
import type { RuleFailures } from './rule-failures.ts';
import type { SourceStage } from './source-stage.ts';
import { indexOf, indexOfFailures, type View } from './views.ts';

/** A tick of a group, in some of its lanes. */
export interface GroupStep {
  readonly group: PlannedGroup;
  readonly timeMs: number;
  readonly includes: (lane: Lane) => boolean;
}

/** What a source has of one tenant. */
export interface TenantInput {
  readonly tenant: Lane;
  readonly stage: SourceStage;
  readonly failures: RuleFailures;
  /** The clusters that have not come as far as the step, with the time that they have reached (Unix ms). */
  readonly lastSeen: ReadonlyMap<string, { readonly ms: number; readonly isMissing: boolean }>;
}

const SELECTED: readonly GroupPartial[] = [{ labels: [], partial: { numbers: [1] } }];

export function dueLeaves(group: PlannedGroup, timeMs: number): readonly Leaf[] {
  if (group.stepsMs.length === 0) return sourceLeavesOf(group);
  const ids = new Set(dueRules(group, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
  const duplicates = isEvaluation(group, timeMs) ? (group.duplicateLeaves ?? []) : [];
  return [...group.leaves.filter(({ id }) => ids.has(id)), ...duplicates];
}

/** Returns all that a source sends for a tenant: the partials of each leaf and view, and the marks of failing rules. */
export function partialsOf(
  step: GroupStep,
  leaves: readonly Leaf[],
  input: TenantInput,
): Map<number, readonly GroupPartial[]> {
  const { group, timeMs, includes } = step;
  const { tenant, stage, failures } = input;
  const partials = viewsOf(step, leaves, input);
  // A leaf may give way while it is evaluated, so the marks come last.
  const isInStep = (cluster: string): boolean =>
    passIn(group.laneScheme.laneOf(tenant, cluster), includes) !== undefined;
  const marks = failures.marksOf(group, stage.shortages, timeMs, isInStep);
  return marks.length === 0 ? partials : partials.set(indexOfFailures(group), marks);
}

function viewsOf(
  { group, timeMs, includes }: GroupStep,
  leaves: readonly Leaf[],
  { tenant, stage, lastSeen }: TenantInput,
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
    const isProvisional = passIn(tenant, includes) === 'provisional';
    const isRead = ({ rule, isInHistory }: PlannedRule): boolean => isAlerting(rule) || isInHistory === true;
    const atNewest = isProvisional ? dueOf(dueRules(group, timeMs).filter(isRead)) : ofAlerts;
    add('missing', leaves, (cluster) => (isMissing(cluster) ? timeMs : undefined));
    add('missing-before', ofAlerts, (cluster) => (isMissing(cluster) ? lastSeen.get(cluster)?.ms : undefined));
    add('late', leaves, (cluster) => (isLate(cluster) ? timeMs : undefined));
    add('late-newest', atNewest, (cluster) => (isLate(cluster) ? lastSeen.get(cluster)?.ms : undefined));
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
