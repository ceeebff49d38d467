import { CommandExit } from '@tandem/admin/command-exit';
import { parseSelector } from '@tandem/admin/text/series-selector';
import { partitionOf } from '@tandem/log';
import { type Label, pairOfSeries, POD_LABEL } from '@tandem/prometheus/series';
import { clusterKey, shardKey, type SpreadCluster, spreadOf } from '@tandem/records';
import { shardOfLabels, type TenantLabels } from '@tandem/remote-write';

export interface PartitionQuery {
  readonly tenant: string;
  readonly cluster: string;
  /** All labels of a series except the replica label. The cluster label is optional. */
  readonly series: string | undefined;
}

/** The labels are those of the queried tenant. */
export interface PartitionSettings extends TenantLabels {
  readonly partitions: number;
  readonly spread: readonly SpreadCluster[];
}

interface KeyLocation {
  readonly topic: 'samples' | 'heartbeats';
  readonly key: string;
  /** Null for heartbeats and for clusters that are not spread. */
  readonly shard: number | null;
  readonly partition: number;
}

export function locationsOf(
  { tenant, cluster, series }: PartitionQuery,
  settings: PartitionSettings,
): readonly KeyLocation[] {
  const { partitions, spread, replicaLabel } = settings;
  const sharding = spreadOf(spread, tenant, cluster);
  const { shards } = sharding;
  const location = (topic: KeyLocation['topic'], key: Uint8Array, shard: number | null): KeyLocation => {
    return { topic, key: new TextDecoder().decode(key), shard, partition: partitionOf(key, partitions) };
  };
  const shardLocation = (shard: number): KeyLocation => location('samples', shardKey(tenant, cluster, shard), shard);
  const labels = series === undefined ? undefined : labelsOf(series, cluster, settings);
  if (shards === 1) return [location('samples', clusterKey(tenant, cluster), null)];
  if (labels !== undefined) return [shardLocation(shardOfLabels(labels, replicaLabel, sharding))];
  const all = Array.from({ length: shards }, (_, shard) => shardLocation(shard));
  return [...all, location('heartbeats', clusterKey(tenant, cluster), null)];
}

function labelsOf(
  series: string,
  cluster: string,
  { clusterLabel, extraReplicaLabels = [] }: PartitionSettings,
): readonly Label[] {
  const parsed = parseSelector(series);
  if (!parsed.ok) throw CommandExit.usage(`cannot read SERIES: ${parsed.problem}`);
  const given = Array.from(parsed.matchers, ([name, value]) => ({ name, value }));
  if (pairOfSeries(given, clusterLabel) === cluster)
    return given.filter(({ name }) => name !== POD_LABEL && !extraReplicaLabels.includes(name));
  const seriesCluster = parsed.matchers.get(clusterLabel);
  if (seriesCluster !== undefined && seriesCluster !== cluster) {
    throw CommandExit.usage(`SERIES belongs to cluster ${JSON.stringify(seriesCluster)}`);
  }
  const labels = new Map([...parsed.matchers, [clusterLabel, cluster]]);
  for (const name of extraReplicaLabels) labels.delete(name);
  return Array.from(labels, ([name, value]) => ({ name, value }));
}
