import { expect, test } from '@jest/globals';

import { KafkaTopicAdmin } from '../../../src/kafka/topics/topic-admin.ts';
import type { TopicCluster } from '../../../src/kafka/topics/topic-config.ts';
import { LogError } from '../../../src/log-error.ts';
import type { TopicSettings } from '../../../src/topics.ts';

const TOPIC: TopicSettings = { name: 'tandem.samples', partitions: 2, policy: 'delete', maxRecordBytes: 1024 };

interface CreationAnswer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** A cluster that reports a new topic as unknown for the first `unknownFor` lookups. */
function slowCluster(
  unknownFor: number,
  answer: CreationAnswer = { errorCode: 0, errorMessage: null },
): TopicCluster & { readonly asked: () => number } {
  let asked = 0;
  const response = { topicErrors: [{ topic: TOPIC.name, ...answer }] };
  const broker = { call: () => Promise.resolve(response) } as unknown as Awaited<
    ReturnType<TopicCluster['controller']>
  >;
  return {
    asked: () => asked,
    controller: () => Promise.resolve(broker),
    askAny: (question) => question(broker),
    connection: () => Promise.resolve(broker),
    liveBrokers: () => Promise.resolve([]),
    forgetTopic: () => undefined,
    replication: () => Promise.resolve({ factor: 1, brokers: 1 }),
    leader: () => Promise.resolve(1),
    topic: (name) => {
      asked += 1;
      if (asked > unknownFor) return Promise.resolve({ leaders: [1, 1] });
      return Promise.reject(new LogError('unknown-topic', `there is no topic "${name}"`));
    },
  };
}

test('createTopics waits until the broker knows the new topic', async () => {
  const cluster = slowCluster(2);
  await expect(new KafkaTopicAdmin(cluster, 10_000).createTopics([TOPIC])).resolves.toEqual([
    { topic: TOPIC.name, outcome: 'created' },
  ]);
  expect(cluster.asked()).toBe(3);
});

test('createTopics times out if the topic never appears', async () => {
  const creation = new KafkaTopicAdmin(slowCluster(Infinity), 50).createTopics([TOPIC]);
  await expect(creation).rejects.toMatchObject({ reason: 'unknown-topic' });
});

const TOO_FEW_BROKERS = 'Unable to replicate the partition 3 time(s): only 1 broker(s) are registered.';

test.each<[string, number, string | null, number | undefined, string]>([
  ['too few brokers', 38, TOO_FEW_BROKERS, 3, `with stream.kafka.replication_factor 3: ${TOO_FEW_BROKERS}`],
  ['a factor, without a reason', 38, null, 3, 'with stream.kafka.replication_factor 3: '],
  ['the brokers’ own factor', 38, TOO_FEW_BROKERS, undefined, 'without stream.kafka.replication_factor: '],
  ['a provider’s factor', 44, 'Topic replication factor must be 3', 1, 'with stream.kafka.replication_factor 1: '],
  ['too many partitions', 37, 'Too many', 3, 'with 2 partitions (stream.partitions): Too many'],
  ['another policy', 44, 'Bad name', 3, '"tandem.samples": Bad name'],
])('createTopics names the key behind a refusal for %s', async (_, errorCode, errorMessage, factor, text) => {
  const cluster = slowCluster(0, { errorCode, errorMessage });
  const topic = factor === undefined ? TOPIC : { ...TOPIC, replicationFactor: factor };
  await expect(new KafkaTopicAdmin(cluster, 10_000).createTopics([topic])).rejects.toMatchObject({
    reason: 'misconfigured',
    message: expect.stringContaining(text),
  });
});
