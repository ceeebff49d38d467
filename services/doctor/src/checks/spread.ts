import type { Finding } from '@tandem/api/common';
import { type Log, RepartitionedLog, topicName } from '@tandem/log';
import { readClusters } from '@tandem/pairs';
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
    problem: `The cluster ${JSON.stringify(cluster)} of the tenant ${tenant} is spread by series, so the store can get a target that is mixed from two replicas.`,
    remedy:
      'Once all processes run this version, run "tandem topics renew". To keep it, set "by: series" in stream.spread.',
  }));
}

/** Finds single agents in a log from before their series went to the partition of their cluster. */
export async function scatteredAgentFindings(log: Log, prefix: string): Promise<readonly Finding[]> {
  const topic = topicName(prefix, 'clusters');
  if (!(log instanceof RepartitionedLog) || (await log.partitions(topic)) === 1 || log.isByCluster) return [];
  const [agent] = (await readClusters(log, topic)).agents;
  if (agent === undefined) return [];
  return [
    {
      health: 'warning',
      problem: `This log is from an earlier version. If a single agent such as ${JSON.stringify(agent.cluster)} gains a replica label, rules count its series twice for five minutes.`,
      remedy: 'Once all processes run this version, run "tandem topics renew --by-cluster".',
    },
  ];
}
