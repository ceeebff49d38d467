import type { Finding } from '@tandem/api/common';
import { type Log, RepartitionedLog, topicName } from '@tandem/log';
import { hasOwnSenders, readClusters } from '@tandem/pairs';
import { clusterIdOf, type SpreadCluster, spreadOf } from '@tandem/records';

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
    remedy:
      'Once all processes run this version, run "tandem topics renew". To keep it, set "by: series" in stream.spread.',
  }));
}

/** Finds a sender whose replica label has come or gone in an earlier version's log, if ingest has not moved its series. */
export async function scatteredAgentFindings(log: Log, prefix: string): Promise<readonly Finding[]> {
  const topic = topicName(prefix, 'clusters');
  if (!(log instanceof RepartitionedLog) || (await log.partitions(topic)) === 1 || log.isByCluster) return [];
  const { agents, clusters } = await readClusters(log, topic);
  const pairs = new Set(clusters.filter(hasOwnSenders).map(({ tenant, cluster }) => clusterIdOf(tenant, cluster)));
  const agent = agents.find(({ tenant, cluster }) => pairs.has(clusterIdOf(tenant, cluster)));
  if (agent === undefined) return [];
  return [
    {
      health: 'warning',
      problem: `The cluster ${JSON.stringify(agent.cluster)} has sent with and without a replica label to a log from an earlier version, and ingest could not move its series. Rules count them twice for five minutes after each such change.`,
      remedy: 'Once all processes run this version, run "tandem topics renew --by-cluster".',
    },
  ];
}
