import { type LabelsOf } from '@tandem/dedup';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { CommandExit } from '../config/command-exit.ts';
import { type ClusterName } from './cluster-name.ts';
import { findCluster } from './find-cluster.ts';
import { type Matchers } from './series-selector.ts';

/** A series, and what is said of its cluster beside it. */
export interface SeriesQuery {
  readonly tenant: string | undefined;
  /** Default: the matcher of the tenant's cluster label says it. */
  readonly cluster?: string | undefined;
  readonly matchers: Matchers;
}

/**
 * The cluster a series is of, among those the log knows.
 *
 * @throws {CommandExit} 1 where there is no such cluster, 2 where the matchers do not tell which, or name a replica
 */
export function explainedCluster(known: readonly ClusterName[], query: SeriesQuery, labelsOf: LabelsOf): ClusterName {
  const { tenant, cluster = '', matchers } = query;
  const name = cluster === '' ? clusterOfSeries(known, query, labelsOf) : findCluster(known, { tenant, cluster });
  const { replicaLabel } = labelsOf(name.tenant);
  if (matchers.has(replicaLabel)) {
    const replica = JSON.stringify(replicaLabel);
    throw new CommandExit(EXIT_CODES.usage, `SERIES must not name a replica (label ${replica}): all of them are shown`);
  }
  return name;
}

/** Tenants may have labels of their own: without one it is the cluster that is named by the label of its tenant. */
function clusterOfSeries(
  known: readonly ClusterName[],
  { tenant, matchers }: SeriesQuery,
  labelsOf: LabelsOf,
): ClusterName {
  const labelOf = (of: string | undefined): string => labelsOf(of).clusterLabel;
  const candidates = known.filter((name) => tenant === undefined || name.tenant === tenant);
  const meant = candidates.filter((name) => matchers.get(labelOf(name.tenant)) === name.cluster);
  const [cluster, other] = new Set(meant.map((name) => name.cluster));
  if (other !== undefined) {
    throw new CommandExit(EXIT_CODES.usage, 'SERIES names clusters of several tenants: name one with --tenant');
  }
  if (cluster !== undefined) return findCluster(meant, { tenant, cluster });
  const labels = [...new Set([tenant, ...candidates.map((name) => name.tenant)].map(labelOf))];
  const wanted = labels.map((label) => matchers.get(label) ?? '').find((value) => value !== '');
  if (wanted === undefined) throw new CommandExit(EXIT_CODES.usage, missingMatcher(labels));
  const named = known.filter((name) => matchers.get(labelOf(name.tenant)) === wanted);
  const others = known.filter((name) => name.cluster === wanted);
  if (others.length === 0 || named.some((name) => name.cluster === wanted)) {
    return findCluster(named, { tenant, cluster: wanted });
  }
  const owners = others.map((name) => `${JSON.stringify(name.tenant)} (label ${JSON.stringify(labelOf(name.tenant))})`);
  const message = `cannot find cluster ${JSON.stringify(wanted)} by this label: it is of tenant ${owners.join(', ')}`;
  throw new CommandExit(EXIT_CODES.failed, message);
}

function missingMatcher(labels: readonly string[]): string {
  const names = labels.map((label) => JSON.stringify(label)).join(' or ');
  return `SERIES must name the cluster: a matcher of the label ${names} is missing, or --cluster`;
}
