import { partitionOf } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { clusterKey, shardKey, type SpreadCluster, spreadOf } from '@tandem/records';
import { shardOfLabels } from '@tandem/remote-write';
import type { ClusterLabels } from '@tandem/rules/groups';

/** The parts of the log's active layout that decide where a series goes. */
export interface SeriesLayout {
  /** It starts at 0, and rises with each `tandem topics grow` or `renew`. */
  readonly version: number;
  readonly spread: readonly SpreadCluster[];
  /** Set if the cluster label also decides the partition of a series without a replica. */
  readonly byLabels?: ClusterLabels | undefined;
}

/** Returns the partition of `deduped` that has a series of a cluster. */
export function partitionOfSeries(
  { tenant, cluster, labels }: { readonly tenant: string; readonly cluster: string; readonly labels: readonly Label[] },
  spread: readonly SpreadCluster[],
  partitions: number,
): number {
  const sharding = spreadOf(spread, tenant, cluster);
  if (sharding.shards === 1) return partitionOf(clusterKey(tenant, cluster), partitions);
  return partitionOf(shardKey(tenant, cluster, shardOfLabels(labels, null, sharding)), partitions);
}
