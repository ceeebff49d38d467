import { expect, test } from '@jest/globals';

import { KafkaTopicAdmin } from '../../../src/kafka/topics/topic-admin.ts';
import type { TopicCluster } from '../../../src/kafka/topics/topic-config.ts';
import type { BrokerConnection } from '../../../src/kafka/wire/connection.ts';
import { ByteReader, int32, text } from '../../../src/kafka/wire/primitives.ts';
import type { TopicSettings } from '../../../src/topics.ts';

const TOPIC: TopicSettings = { name: 't', partitions: 1, policy: 'compact', maxRecordBytes: 1024 };
const IGNORED = 0;
const NOT_AUTHORIZED = 29;
const POLICY_VIOLATION = 44;

interface Creation {
  readonly topics: readonly [{ readonly configEntries: readonly { name: string; value: string }[] }];
}

/** Three brokers that keep one setting at 1, and answer with `code` whenever a request names it. */
function provider(fixed: string, code: number, isMarked = false): KafkaTopicAdmin {
  const values = new Map([
    ['segment.ms', '1'],
    ['min.insync.replicas', '1'],
    [fixed, '1'],
  ]);
  const set = (entries: Creation['topics'][0]['configEntries']): number => {
    const errorCode = entries.some(({ name }) => name === fixed) ? code : 0;
    for (const { name, value } of entries) if (errorCode === 0 && name !== fixed) values.set(name, value);
    return errorCode;
  };
  const call = (request: string, { topics }: Creation): object => {
    if (request === 'CreateTopics')
      return { topicErrors: [{ topic: 't', errorCode: set(topics[0].configEntries), errorMessage: 'no' }] };
    const configEntries = Array.from(values, ([configName, configValue]) => ({
      configName,
      configValue,
      readOnly: isMarked && configName === fixed,
    }));
    return { resources: [{ errorCode: 0, configEntries }] };
  };
  const send = ({ body }: { readonly body: readonly Buffer[] }): Buffer => {
    const textAt = (at: number): string => new ByteReader(Buffer.concat(body.slice(at))).text() ?? '';
    const errorCode = set([{ name: textAt(4), value: textAt(6) }]);
    return Buffer.concat([int32(0), int32(1), Buffer.from([0, errorCode]), text('no')]);
  };
  const broker = { call, send } as unknown as BrokerConnection;
  const cluster: TopicCluster = {
    controller: () => Promise.resolve(broker),
    askAny: (question) => question(broker),
    connection: () => Promise.resolve(broker),
    liveBrokers: () => Promise.resolve([]),
    forgetTopic: () => undefined,
    replication: () => Promise.resolve({ factor: 3, brokers: 3 }),
    leader: () => Promise.resolve(1),
    topic: () => Promise.resolve({ leaders: [1] }),
  };
  return new KafkaTopicAdmin(cluster, 0);
}

async function differingAfterCreation(admin: KafkaTopicAdmin): Promise<readonly string[]> {
  expect(await admin.createTopics([TOPIC])).toEqual([{ topic: 't', outcome: 'created' }]);
  const settings: string[] = [];
  expect(await admin.checkTopics([TOPIC], ({ setting }) => settings.push(setting))).toEqual([]);
  return settings;
}

test.each([
  ['segment.bytes', POLICY_VIOLATION],
  ['segment.bytes', IGNORED],
  ['min.insync.replicas', POLICY_VIOLATION],
  ['min.insync.replicas', IGNORED],
])('a topic gets all other settings if the brokers keep %s and answer %d', async (setting, code) => {
  const admin = provider(setting, code);
  expect(await differingAfterCreation(admin)).toEqual([setting]);
  expect(await admin.alterTopic('t', setting, '2')).toMatchObject({ outcome: 'fixed' });
});

test('a setting that is marked as read-only is reported only if it can lose records', async () => {
  expect(await differingAfterCreation(provider('segment.bytes', POLICY_VIOLATION, true))).toEqual([]);
  expect(await differingAfterCreation(provider('min.insync.replicas', POLICY_VIOLATION, true))).toHaveLength(1);
});

test('no topic is created without a setting that Tandem depends on', async () => {
  const creation = provider('cleanup.policy', POLICY_VIOLATION).createTopics([TOPIC]);
  await expect(creation).rejects.toThrow('cannot create topic "t": no');
});

test('a missing right is not taken for a fixed setting', async () => {
  const change = provider('segment.ms', NOT_AUTHORIZED).alterTopic('t', 'segment.ms', '2');
  await expect(change).rejects.toMatchObject({ reason: 'misconfigured' });
});
