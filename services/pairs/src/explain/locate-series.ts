import { CommandExit } from '@tandem/admin/command-exit';
import type { Matchers } from '@tandem/admin/text/series';
import { parseSelector } from '@tandem/admin/text/series-selector';
import type { LabelsOf } from '@tandem/dedup';
import { partitionOf } from '@tandem/log';
import { namingLabels, pairOfSeries, partsOfName, partsOfSeries, POD_LABEL } from '@tandem/prometheus/series';
import { shardKey } from '@tandem/records';
import { recognisesOperator, shardOfLabels } from '@tandem/remote-write';

import { type ClusterName, findCluster } from '../clusters/cluster-name.ts';

export interface SeriesQuery {
  readonly tenant: string | undefined;
  /** Defaults to the value of the matcher on the tenant's cluster label. */
  readonly cluster?: string | undefined;
  readonly matchers: Matchers;
}

/**
 * Finds the cluster that a series belongs to.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if the matchers are ambiguous or name a replica
 */
export function findSeriesCluster(known: readonly ClusterName[], query: SeriesQuery, labelsOf: LabelsOf): ClusterName {
  const { tenant, cluster = '', matchers } = query;
  const name = cluster === '' ? clusterOfSeries(known, query, labelsOf) : findCluster(known, { tenant, cluster });
  const labels = labelsOf(name.tenant);
  const { replicaLabel, extraReplicaLabels = [] } = labels;
  const named = [replicaLabel, ...extraReplicaLabels, ...(recognisesOperator(labels) ? [POD_LABEL] : [])].find(
    (label) => matchers.has(label),
  );
  if (named !== undefined) {
    const replica = JSON.stringify(named);
    throw CommandExit.usage(`SERIES must not name a replica (label ${replica}): all of them are shown`);
  }
  return name;
}

/** Tenants can have their own cluster label, so each cluster is matched against its tenant's label. */
function clusterOfSeries(
  known: readonly ClusterName[],
  { tenant, matchers }: SeriesQuery,
  labelsOf: LabelsOf,
): ClusterName {
  const labelOf = (tenantName: string | undefined): string => labelsOf(tenantName).clusterLabel;
  const candidates = known.filter((name) => tenant === undefined || name.tenant === tenant);
  const matching = clustersNamedBy(matchers, candidates, labelOf);
  const [cluster, other] = new Set(matching.map((name) => name.cluster));
  if (other !== undefined) {
    const isOneTenant = new Set(matching.map((name) => name.tenant)).size === 1;
    throw CommandExit.usage(
      isOneTenant
        ? `SERIES fits the clusters ${JSON.stringify(cluster)} and ${JSON.stringify(other)}: name one with --cluster`
        : 'SERIES names clusters of several tenants: name one with --tenant',
    );
  }
  if (cluster !== undefined) return findCluster(matching, { tenant, cluster });
  const labels = [...new Set([tenant, ...candidates.map((name) => name.tenant)].map(labelOf))];
  const requested = labels.map((label) => matchers.get(label) ?? '').find((value) => value !== '');
  if (requested === undefined) throw CommandExit.usage(missingMatcher(labels));
  const named = known.filter((name) => matchers.get(labelOf(name.tenant)) === requested);
  const others = known.filter((name) => name.cluster === requested);
  if (others.length === 0 || named.some((name) => name.cluster === requested)) {
    return findCluster(named, { tenant, cluster: requested });
  }
  const owners = others.map((name) => `${JSON.stringify(name.tenant)} (label ${JSON.stringify(labelOf(name.tenant))})`);
  const message = `cannot find cluster ${JSON.stringify(requested)} by this label: it belongs to tenant ${owners.join(', ')}`;
  throw CommandExit.failed(message);
}

/** A pair of the Prometheus Operator is found by both `cluster` and `prometheus`, or failing all else by one of them. */
function clustersNamedBy(
  matchers: Matchers,
  candidates: readonly ClusterName[],
  labelOf: (tenant: string) => string,
): readonly ClusterName[] {
  const labels = Array.from(matchers, ([name, value]) => ({ name, value }));
  const { site, resource } = partsOfSeries(labels);
  const hasPart = ({ tenant, cluster }: ClusterName): boolean => {
    const parts = namingLabels(labelOf(tenant)).length > 1 ? partsOfName(cluster) : undefined;
    return site === '' ? parts?.resource === resource : resource === '' && parts?.site === site;
  };
  const isPair = ({ tenant, cluster }: ClusterName): boolean => pairOfSeries(labels, labelOf(tenant)) === cluster;
  const hasLabel = ({ tenant, cluster }: ClusterName): boolean => matchers.get(labelOf(tenant)) === cluster;
  const byTenant = Map.groupBy(candidates, ({ tenant }) => tenant);
  return [...byTenant.values()].flatMap(
    (own) => [isPair, hasLabel, hasPart].map((fits) => own.filter(fits)).find(({ length }) => length > 0) ?? [],
  );
}

function missingMatcher(labels: readonly string[]): string {
  const names = labels.map((label) => JSON.stringify(label)).join(' or ');
  return `SERIES must name the cluster: a matcher of the label ${names} is missing (or use --cluster)`;
}

/** A shard of a spread cluster, and its partition of `samples`. */
interface ShardLocation {
  readonly shard: number;
  readonly partition: number;
}

interface ShardLayout {
  readonly shards: number;
  /** The partition count of `samples`. */
  readonly partitions: number;
  readonly replicaLabel: string;
}

/** Lists all shards of a cluster, starting with those that can have the series with exactly the matched labels. */
export function shardsOfSeries(
  { tenant, cluster }: ClusterName,
  matchers: Matchers,
  { shards, partitions, replicaLabel }: ShardLayout,
): readonly [ShardLocation, ...ShardLocation[]] {
  const labels = Array.from(matchers, ([name, value]) => ({ name, value }));
  const likelyShard = shardOfLabels(labels, replicaLabel, { shards, by: 'target' });
  const bySeries = shardOfLabels(labels, replicaLabel, { shards, by: 'series' });
  const location = (shard: number): ShardLocation => {
    return { shard, partition: partitionOf(shardKey(tenant, cluster, shard), partitions) };
  };
  const all = new Set([bySeries, ...Array.from({ length: shards }, (_, shard) => shard)]);
  const others = [...all].filter((shard) => shard !== likelyShard);
  return [location(likelyShard), ...others.map(location)];
}

/** Returns whether the matchers name every label of a series, in which case no other shard has to be searched. */
export function isWholeSeries(series: string, matchers: Matchers): boolean {
  const parsed = parseSelector(series);
  const nonEmpty = [...matchers].filter(([, value]) => value !== '');
  return (
    parsed.ok &&
    parsed.matchers.size === nonEmpty.length &&
    nonEmpty.every(([name, value]) => parsed.matchers.get(name) === value)
  );
}
