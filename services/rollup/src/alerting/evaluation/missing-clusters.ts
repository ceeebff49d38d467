// What becomes of alerts while clusters are missing (SPEC.md, "Missing clusters").
import { labelValue, sortedByName } from '../../engine/grouping.ts';
import { SeriesSet } from '../../engine/series-set.ts';
import type { Element } from '../../engine/value.ts';
import { type Alert, keyOf, stateOf } from './alert.ts';
import type { Result } from './expand-results.ts';

/** The annotation that names the clusters which an alert's evaluation has lacked. */
export const MISSING_CLUSTERS = 'missing_clusters';
const MAX_NAMED = 20;

export interface Missing {
  readonly label: string;
  /** For how long each has been missing, in ms. */
  readonly clusters: ReadonlyMap<string, number>;
}

type Results = ReadonlyMap<string, Result>;

interface Found {
  readonly before: readonly Alert[];
  readonly results: Results;
  /** The rule's `for`. */
  readonly forMs: number;
  /** Returns the keys of the results that only the last values of missing clusters bring about. */
  readonly unsure: () => ReadonlySet<string>;
}

/** @param present the same expression's elements without the missing clusters */
export function unsureOf(found: readonly Element[], results: Results, present = found): ReadonlySet<string> {
  const sure = new SeriesSet(present);
  return new Set([...results.keys()].filter((_, at) => !sure.has(found[at]?.labels ?? [])));
}

/**
 * Returns a rule's next alerts. Those of a missing cluster stay as they are, but a pending one is dropped once the
 * cluster has been missing for longer than its `for`. One without a cluster label goes on by the
 * last values of missing clusters, but does not begin or fire by them, because they may be long out of date.
 *
 * @param next evaluates the others
 */
export function withoutMissing(
  { before, results, forMs, unsure }: Found,
  { label, clusters }: Missing,
  next: (before: readonly Alert[], results: Results) => readonly Alert[],
): readonly Alert[] {
  const firing = new Set(before.filter((alert) => stateOf(alert) === 'firing').map(keyOf));
  let unsureKeys: ReadonlySet<string> | undefined;
  const isHeld = (key: string, { labels }: Result): boolean => {
    const cluster = labelValue(labels, label);
    return cluster === ''
      ? results.has(key) && !firing.has(key) && (unsureKeys ??= unsure()).has(key)
      : clusters.has(cluster);
  };
  const isOutdated = (alert: Alert): boolean =>
    stateOf(alert) === 'pending' && (clusters.get(labelValue(alert.labels, label)) ?? 0) > forMs;
  const stays = (alert: Alert): boolean =>
    stateOf(alert) !== 'resolved' && !isOutdated(alert) && isHeld(keyOf(alert), alert);
  const evaluated = next(
    before.filter((alert) => !stays(alert)),
    new Map([...results].filter((result) => !isHeld(...result))),
  );
  const all = [...clusters.keys()].sort();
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
