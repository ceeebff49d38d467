// The series of a removed group may go on in another one (see "Reloading rules" in SPEC.md).
import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { isFor, isRecordedAs, lastEvaluation, LOOKBACK_MS, type PlannedGroup } from '@tandem/rules/groups';

/** A series whose group has been removed. */
interface Leaving {
  readonly tenant: string;
  readonly labels: readonly Label[];
  /** The first evaluation that the group does not have, Unix ms. */
  readonly dueMs: number;
  /** The group's interval, if it is known. */
  readonly intervalMs: number | undefined;
}

/**
 * Returns a function that gives the time before which a series ends, Unix ms. As in Prometheus, a rule that may go on
 * with it has two of the old group's intervals to do so.
 */
export function endTimesAmong(groups: readonly PlannedGroup[]): (series: Leaving) => number {
  const all = groups.flatMap(({ group, rules }) => rules.map(({ rule }) => ({ group, rule })));
  const byMetric = Map.groupBy(all, ({ rule }) => rule.record);
  return ({ tenant, labels, dueMs, intervalMs }) => {
    const times = (byMetric.get(labelValue(labels, METRIC_NAME)) ?? [])
      .filter(({ group, rule }) => isFor(group, tenant) && isRecordedAs(rule, labels))
      .map(({ group }) => lastEvaluation(group, dueMs - 1) + group.intervalMs);
    const nextMs = Math.min(...times);
    return nextMs - dueMs <= (intervalMs === undefined ? LOOKBACK_MS : 2 * intervalMs) ? nextMs : dueMs;
  };
}

export function writesToHistory({ group, rules }: PlannedGroup, tenant: string, labels: readonly Label[]): boolean {
  return (
    isFor(group, tenant) && rules.some(({ rule, isInHistory }) => isInHistory === true && isRecordedAs(rule, labels))
  );
}
