import { expect, test } from '@jest/globals';

import { KafkaTopicAdmin } from '../../../src/kafka/topics/topic-admin.ts';
import type { TopicCluster } from '../../../src/kafka/topics/topic-config.ts';
import type { BrokerConnection } from '../../../src/kafka/wire/connection.ts';
import type { TopicSettings } from '../../../src/topics.ts';

const TOPIC: TopicSettings = { name: 't', partitions: 1, policy: 'delete', maxRecordBytes: 1024 };
const REQUEST_TIMED_OUT = 7;
const CLUSTER_AUTHORIZATION_FAILED = 31;
const INVALID_REPLICATION_FACTOR = 38;
const POLICY_VIOLATION = 44;

interface Site {
  readonly brokers: number;
  /** The brokers' `default.replication.factor`. */
  readonly usual: number;
  readonly configured?: number;
  readonly hidesSettings?: boolean;
  /** Whether a policy allows only the usual factor. */
  readonly isPrescribed?: boolean;
  readonly timesOutOnce?: boolean;
}

interface Creation {
  readonly topics: readonly [{ readonly replicationFactor: number }];
}

/** Creates a topic, and returns the number of replicas that it gets. */
async function replicasOn(site: Site): Promise<number> {
  let factor = 0;
  let timesOut = site.timesOutOnce === true;
  const create = (asked: number): number => {
    if (timesOut) {
      timesOut = false;
      return REQUEST_TIMED_OUT;
    }
    const wanted = asked === -1 ? site.usual : asked;
    if (wanted > site.brokers) return INVALID_REPLICATION_FACTOR;
    if (site.isPrescribed === true && wanted !== site.usual) return POLICY_VIOLATION;
    factor = wanted;
    return 0;
  };
  const call = (request: string, { topics }: Creation): object => {
    if (request === 'CreateTopics')
      return { topicErrors: [{ topic: 't', errorCode: create(topics[0].replicationFactor), errorMessage: 'no' }] };
    if (site.hidesSettings === true)
      return { resources: [{ errorCode: CLUSTER_AUTHORIZATION_FAILED, configEntries: [] }] };
    const configEntries = [{ configName: 'default.replication.factor', configValue: String(site.usual) }];
    return { resources: [{ errorCode: 0, configEntries }] };
  };
  const broker = { call } as unknown as BrokerConnection;
  const cluster: TopicCluster = {
    controller: () => Promise.resolve(broker),
    askAny: (question) => question(broker),
    connection: () => Promise.resolve(broker),
    liveBrokers: () => Promise.resolve([1]),
    forgetTopic: () => undefined,
    replication: () => Promise.resolve({ factor: 1, brokers: site.brokers }),
    leader: () => Promise.resolve(1),
    topic: () => Promise.resolve({ leaders: [1] }),
  };
  const topic = site.configured === undefined ? TOPIC : { ...TOPIC, replicationFactor: site.configured };
  await new KafkaTopicAdmin(cluster, 10_000).createTopics([topic]);
  return factor;
}

test.each<[string, Site, number]>([
  ['one broker', { brokers: 1, usual: 1 }, 1],
  ['two brokers', { brokers: 2, usual: 1 }, 2],
  ['three brokers', { brokers: 3, usual: 1 }, 3],
  ['many brokers', { brokers: 9, usual: 2 }, 3],
  ['brokers whose default is higher', { brokers: 9, usual: 4 }, 4],
  ['brokers that hide their default', { brokers: 3, usual: 1, hidesSettings: true }, 3],
  ['a provider that prescribes its default', { brokers: 3, usual: 2, isPrescribed: true }, 2],
  ['brokers that time out at first', { brokers: 3, usual: 1, timesOutOnce: true }, 3],
  ['brokers for which a factor is configured', { brokers: 3, usual: 3, configured: 1 }, 1],
])('a topic gets the right number of replicas on %s', async (_, site, replicas) => {
  expect(await replicasOn(site)).toBe(replicas);
});
