// What becomes of alerts while clusters are missing (SPEC.md, "Missing clusters").
import type { Label } from '@tandem/prometheus/series';

import { labelValue } from '../../engine/grouping.ts';
import type { PlannedRule } from '../../engine/plan/planned-group.ts';
import { isSubqueryMetric } from '../../engine/plan/subqueries.ts';
import { type Alert, keyOf, stateOf } from './alert.ts';
import { sortedByName } from './alerting-rule.ts';
import type { Result } from './expand-results.ts';

/** The annotation that names the clusters which an alert's evaluation has lacked. */
export const MISSING_CLUSTERS = 'missing_clusters';
const MAX_NAMED = 20;
const ABSENT = /\babsent(?:_over_time)?\s*\(/u;

export interface Missing {
  readonly label: string;
  readonly clusters: ReadonlySet<string>;
}

type Results = ReadonlyMap<string, Result>;

/**
 * Returns a rule's next alerts. Those of a missing cluster stay as they are.
 *
 * @param next evaluates the others
 */
export function withoutMissing(
  { before, results }: { readonly before: readonly Alert[]; readonly results: Results },
  { rule, historyLeaves = [] }: PlannedRule,
  { label, clusters }: Missing,
  next: (before: readonly Alert[], results: Results) => readonly Alert[],
): readonly Alert[] {
  // The stream shows a missing cluster as it last was, but what has been recorded meanwhile lacks it.
  const lacksThem = historyLeaves.some(({ program }) => !isSubqueryMetric(program.metric ?? ''));
  const isHeld = (labels: readonly Label[], hasResult: boolean): boolean => {
    const cluster = labelValue(labels, label);
    return cluster === '' ? lacksThem && (!hasResult || ABSENT.test(rule.text)) : clusters.has(cluster);
  };
  const stays = (alert: Alert): boolean =>
    stateOf(alert) !== 'resolved' && isHeld(alert.labels, results.has(keyOf(alert)));
  const evaluated = next(
    before.filter((alert) => !stays(alert)),
    new Map([...results].filter(([, { labels }]) => !isHeld(labels, true))),
  );
  const all = [...clusters].sort();
  const named = [...all.slice(0, MAX_NAMED), ...(all.length > MAX_NAMED ? [`${all.length - MAX_NAMED} more`] : [])];
  return [...evaluated, ...before.filter(stays)].map((alert) => {
    const cluster = labelValue(alert.labels, label);
    if (stateOf(alert) === 'resolved' || (cluster !== '' && !clusters.has(cluster))) return alert;
    const others = alert.annotations.filter(({ name }) => name !== MISSING_CLUSTERS);
    return {
      ...alert,
      annotations: sortedByName([...others, { name: MISSING_CLUSTERS, value: cluster || named.join(', ') }]),
    };
  });
}
