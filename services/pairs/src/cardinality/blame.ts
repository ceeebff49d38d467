import type { Cardinality, Ranked } from '@tandem/api/pairs';

import type { Census, Scope } from './census.ts';

/** Dropping the series that have one of these would drop what works as intended. */
const INNOCENT: ReadonlySet<string> = new Set(['__name__', 'instance', 'job', 'le', 'quantile']);
/** A label stands out if its values have doubled and grown by this many. */
const LEAST_GROWTH = 50;
/** Where growth is unknown, it needs this many values, and ten for each target. */
const LEAST_VALUES = 1000;

/**
 * Names the label that stands out, if one does, with a rule that drops the series that it has multiplied.
 *
 * @param scope the only tenant and cluster that the rule may concern
 */
export function blameOf(
  census: Pick<Census, 'metrics' | 'labels' | 'clusterLabels'>,
  ranked: Pick<Cardinality, 'metrics' | 'labels'>,
  { tenant, cluster }: Scope,
): Cardinality['blame'] {
  const leastValues = Math.max(LEAST_VALUES, 10 * (census.labels.get('instance') ?? 0));
  const standsOut = (label: Ranked): boolean =>
    label.growth === null ? label.count >= leastValues : label.growth >= LEAST_GROWTH && hasDoubled(label);
  const label = ranked.labels.find((one) => !INNOCENT.has(one.name) && standsOut(one))?.name;
  if (label === undefined) return null;
  const having = ranked.metrics.filter(({ name }) => census.metrics.get(name)?.labels.has(label) === true);
  const metrics = having.filter((one) => one.growth === null || hasDoubled(one)).map(({ name }) => name);
  if (metrics.length === 0) return null;
  const conditions = new Map([[label, '.+']]);
  if (metrics.length < having.length) conditions.set('__name__', `(${metrics.map(escaped).join('|')})`);
  const [clusterLabel] = census.clusterLabels ?? [];
  if (cluster !== undefined && clusterLabel !== undefined) conditions.set(clusterLabel, escaped(cluster));
  const sources = JSON.stringify([...conditions.keys()]);
  const regex = JSON.stringify([...conditions.values()].join(';'));
  return { label, metrics, tenant, rule: `- { action: drop, source_labels: ${sources}, regex: ${regex} }` };
}

function hasDoubled({ count, growth }: Ranked): boolean {
  return 2 * (growth ?? 0) >= count;
}

function escaped(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/gu, String.raw`\$&`);
}
