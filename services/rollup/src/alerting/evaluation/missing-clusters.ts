// What becomes of alerts while clusters are missing (SPEC.md, "Missing clusters").
import { labelValue } from '../../engine/grouping.ts';
import { type Alert, stateOf } from './alert.ts';
import { sortedByName } from './alerting-rule.ts';
import type { Result } from './expand-results.ts';

/** The annotation that names the clusters which an alert's evaluation has lacked. */
export const MISSING_CLUSTERS = 'missing_clusters';
const MAX_NAMED = 20;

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
  { label, clusters }: Missing,
  next: (before: readonly Alert[], results: Results) => readonly Alert[],
): readonly Alert[] {
  const isHeld = ({ labels }: Result): boolean => clusters.has(labelValue(labels, label));
  const stays = (alert: Alert): boolean => stateOf(alert) !== 'resolved' && isHeld(alert);
  const evaluated = next(
    before.filter((alert) => !stays(alert)),
    new Map([...results].filter(([, result]) => !isHeld(result))),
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
