import type { Label } from '@tandem/prometheus/series';
import type { Expression } from '@tandem/promql/syntax';

import type { LaneScheme } from '../lanes/lane-schemes.ts';
import type { Leaf, VectorProgram } from './program.ts';
import { type GroupSettings, isAlerting, type RecordedAs } from './rule.ts';
import type { Branch, RuleReads } from './rule-reads.ts';

/** A rule that can be computed. */
export interface PlannedRule {
  /** The output of a stream aggregation has no expression. */
  readonly rule: RecordedAs & { readonly text: string; readonly expression?: Expression; readonly line?: number };
  readonly program: VectorProgram;
  /** The leaves that the source stage computes for it, and those that read the history. */
  readonly leaves?: readonly Leaf[];
  readonly historyLeaves?: readonly Leaf[];
  readonly reads?: RuleReads | undefined;
  readonly branches?: readonly Branch[];
  /** Whether the primary of its group evaluates all of it. */
  readonly isOnPrimary?: boolean;
  /** Whether its output goes into the history, because rules read it from there. */
  readonly isInHistory?: boolean;
  /** Whether it goes on for an inactive tenant while it finds series in the history. A cycle would never end. */
  readonly outlastsInput?: boolean;
  /** Its subqueries, inner ones first. */
  readonly subqueries?: readonly PlannedSubquery[];
  /** The queries of its templates. Their leaves and subqueries are listed among its own. */
  readonly queries?: readonly PlannedRule[];
}

/** The body of a subquery. It is recorded into the history at every multiple of its step, just before its rule runs. */
export interface PlannedSubquery extends PlannedRule {
  readonly stepMs: number;
}

/** A group of rules that can be computed. */
export interface PlannedGroup {
  /** The id is the same on every instance and changes whenever a rule does. */
  readonly id: string;
  readonly group: GroupSettings;
  /** The hash that selects its primary, if any of its rules needs one. Groups that share a history have the same. */
  readonly primary?: number;
  readonly laneScheme: LaneScheme;
  readonly rules: readonly PlannedRule[];
  /** The subexpressions that the source stage computes. */
  readonly leaves: readonly Leaf[];
  /** The subexpressions that the primary partition computes from the history of recorded series. */
  readonly historyLeaves: readonly Leaf[];
  /** The leaves that look for series of the stream with the labels of its results. No evaluation waits for them. */
  readonly duplicateLeaves?: readonly Leaf[];
  /** The steps of its subqueries. The group ticks at their multiples as well as at its own evaluations. */
  readonly stepsMs: readonly number[];
  /** Whether rules add to their previous output. */
  readonly isCumulative: boolean;
  /** Tells the series whose names its results keep, so that `/federate` serves the results in their place. */
  readonly replaces?: (labels: readonly Label[]) => boolean;
  /** The time until it begins if it is added while rules run. The default is a minute. */
  readonly headStartMs?: number;
}

/** Returns the merge partition for a group's constants, results without labels and rules that need a primary. */
export function primaryPartitionOf({ primary = 0 }: Pick<PlannedGroup, 'primary'>, partitions: number): number {
  return primary % partitions;
}

/** Returns the `file;name` prefix of a group id, which stays the same when the group is edited or renamed. */
export function groupNameOf(id: string): string {
  return id.slice(0, id.lastIndexOf(';'));
}

/** Returns the name that all versions of a group share. */
export function nameOf({ id }: PlannedGroup): string {
  return groupNameOf(id);
}

/** Returns `file;name` as the user has written them, which is how Prometheus labels a group. */
export function groupLabel({ group }: PlannedGroup): string {
  return `${group.file};${group.name}`;
}

export function hasLanePerCluster({ laneScheme }: PlannedGroup): boolean {
  return laneScheme.kind === 'cluster';
}

export function hasAlertingRules({ rules }: PlannedGroup): boolean {
  return rules.some(({ rule }) => isAlerting(rule));
}

export function hasRecordingRules({ rules }: PlannedGroup): boolean {
  return rules.some(({ rule }) => !isAlerting(rule));
}

/**
 * Whether rollup must wait for all samples before it stores a group's results. That also holds for a group of alerts
 * with a subquery, because a recording rule in another group may have the same subquery and read its stored steps.
 */
export function hasExactResults(planned: PlannedGroup): boolean {
  return hasRecordingRules(planned) || planned.stepsMs.length > 0;
}

/** Whether any rule or subquery of a group reads the history or writes to it. */
export function usesHistory({ historyLeaves, rules }: PlannedGroup): boolean {
  return historyLeaves.length > 0 || rules.some(({ isInHistory }) => isInHistory);
}

/** Whether a replay cannot reproduce the last output, so that a partition's next owner must read it back. */
export function dependsOnOutput({ isCumulative, historyLeaves }: PlannedGroup): boolean {
  return isCumulative || historyLeaves.length > 0;
}

/** Returns the part of a group's id that follows from its rules. */
export function rulesIdOf(id: string): string {
  return id.slice(groupNameOf(id).length);
}

/** Returns the last evaluation of a group's rules at or before a time, Unix ms. */
export function lastEvaluation({ intervalMs, evaluationOffsetMs }: GroupSettings, timeMs: number): number {
  return Math.floor((timeMs - evaluationOffsetMs) / intervalMs) * intervalMs + evaluationOffsetMs;
}

/** Returns the last evaluation or subquery step at or before a time. */
export function lastTick({ group, stepsMs }: PlannedGroup, timeMs: number): number {
  let lastMs = lastEvaluation(group, timeMs);
  for (const stepMs of stepsMs) lastMs = Math.max(lastMs, Math.floor(timeMs / stepMs) * stepMs);
  return lastMs;
}

/** Returns the first evaluation or subquery step after a time. */
export function nextTick({ group, stepsMs }: PlannedGroup, timeMs: number): number {
  const steps = stepsMs.map((stepMs) => (Math.floor(timeMs / stepMs) + 1) * stepMs);
  return Math.min(lastEvaluation(group, timeMs) + group.intervalMs, ...steps);
}

export function isEvaluation({ group }: PlannedGroup, tickMs: number): boolean {
  return lastEvaluation(group, tickMs) === tickMs;
}

export function dueSubqueries({ subqueries = [] }: PlannedRule, tickMs: number): readonly PlannedSubquery[] {
  return subqueries.filter(({ stepMs }) => tickMs % stepMs === 0);
}

/** Returns the rules and subqueries that run at a tick. */
export function dueRules(planned: PlannedGroup, tickMs: number): readonly PlannedRule[] {
  const withRules = isEvaluation(planned, tickMs);
  return planned.rules.flatMap((rule) => [...dueSubqueries(rule, tickMs), ...(withRules ? [rule] : [])]);
}
