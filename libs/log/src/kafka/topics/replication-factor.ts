// Chooses the replicas of a new topic for which none are configured. Apache Kafka's own default is a single copy.
import type { TopicCluster } from './topic-config.ts';

/** Asks for the brokers' `default.replication.factor` in a request that creates a topic. */
export const BROKERS_FACTOR = -1;

const RESOURCE_BROKER = 4;
const WANTED_FACTORS = [3, 2] as const;

/**
 * Returns the factors to try before `BROKERS_FACTOR`, highest first. Trying is safer than counting the brokers, because
 * the controller also gives replicas to a broker that is restarting, and the metadata leaves that one out.
 */
export async function factorsAboveDefault(cluster: TopicCluster): Promise<readonly number[]> {
  const usual = await defaultFactor(cluster);
  return WANTED_FACTORS.filter((factor) => factor > usual);
}

/** Returns 1 if the brokers do not tell, as they do not without the right `DescribeConfigs` on the cluster. */
async function defaultFactor(cluster: TopicCluster): Promise<number> {
  const [nodeId] = await cluster.liveBrokers();
  if (nodeId === undefined) return 1;
  const broker = await cluster.connection(nodeId, 'control');
  const { resources } = await broker.call('DescribeConfigs', {
    resources: [{ type: RESOURCE_BROKER, name: String(nodeId) }],
  });
  const entry = resources[0]?.configEntries.find(({ configName }) => configName === 'default.replication.factor');
  return Number(entry?.configValue ?? 1);
}
