import type { Finding } from '@tandem/api/common';
import { type SpreadCluster, spreadOf } from '@tandem/records';

/** Names the clusters that are still spread by series, although the configuration says by target. */
export function spreadFindings(
  configured: readonly SpreadCluster[],
  inForce: readonly SpreadCluster[],
): readonly Finding[] {
  const isWaiting = ({ tenant, cluster, shards, by }: SpreadCluster): boolean =>
    shards > 1 && by !== 'target' && spreadOf(configured, tenant, cluster).by === 'target';
  return inForce.filter(isWaiting).map(({ tenant, cluster }) => ({
    health: 'warning',
    problem: `The cluster ${JSON.stringify(cluster)} of the tenant ${tenant} is spread by series, so the store can get a scrape target that is mixed from two replicas.`,
    remedy: 'Run "tandem topics renew". To keep it, set "by: series" in stream.spread.',
  }));
}
