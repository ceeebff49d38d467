import { partitionOf } from '@tandem/log';
import { fingerprintOf, shardOf } from '@tandem/prometheus/series';
import { clusterKey, shardCountLookup, shardKey, type SpreadCluster } from '@tandem/records';
import type { TenantLabels } from '@tandem/remote-write';

import { CommandExit } from '../../command-exit.ts';
import { parseSelector } from '../../text/series-selector.ts';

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
  const { partitions, spread } = settings;
  const shards = shardCountLookup(spread)(tenant, cluster);
  const location = (topic: KeyLocation['topic'], key: Uint8Array, shard: number | null): KeyLocation => {
    return { topic, key: new TextDecoder().decode(key), shard, partition: partitionOf(key, partitions) };
  };
  const shardLocation = (shard: number): KeyLocation => location('samples', shardKey(tenant, cluster, shard), shard);
  const high = series === undefined ? undefined : fingerprint(series, cluster, settings).high;
  if (shards === 1) return [location('samples', clusterKey(tenant, cluster), null)];
  if (high !== undefined) return [shardLocation(shardOf({ high }, shards))];
  const all = Array.from({ length: shards }, (_, shard) => shardLocation(shard));
  return [...all, location('heartbeats', clusterKey(tenant, cluster), null)];
}

function fingerprint(
  series: string,
  cluster: string,
  { clusterLabel, replicaLabel, extraReplicaLabels = [] }: PartitionSettings,
): { readonly high: number } {
  const parsed = parseSelector(series);
  if (!parsed.ok) throw CommandExit.usage(`cannot read SERIES: ${parsed.problem}`);
  const seriesCluster = parsed.matchers.get(clusterLabel);
  if (seriesCluster !== undefined && seriesCluster !== cluster) {
    throw CommandExit.usage(`SERIES belongs to cluster ${JSON.stringify(seriesCluster)}`);
  }
  const labels = new Map([...parsed.matchers, [clusterLabel, cluster]]);
  for (const name of extraReplicaLabels) labels.delete(name);
  return fingerprintOf(
    Array.from(labels, ([name, value]) => ({ name, value })),
    replicaLabel,
  );
}
