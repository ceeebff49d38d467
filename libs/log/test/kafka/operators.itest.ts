import { randomBytes } from 'node:crypto';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { whenAborted } from '@tandem/runtime/time';
import { acquireKafka, type Kafka, kafka, KafkaProxy, uniquePrefix, until, withKafkaAdmin } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { KafkaLog, type KafkaLogOptions } from '../../src/kafka/kafka-log.ts';
import { LogError } from '../../src/log-error.ts';
import type { Claim } from '../../src/log.ts';
import type { OutgoingRecord } from '../../src/record.ts';
import type { TopicSettings } from '../../src/topics.ts';
import { append, copyTopics, values } from './support/copy-topics.ts';
import { holdClaim, setQuota, setTopicConfig, warningsInto } from './support/operator.ts';

const describeWith = await requires(kafka);

describeWith('what operators do to a cluster', () => {
  let broker: Kafka;
  const opened: KafkaLog[] = [];

  beforeAll(async () => {
    broker = await acquireKafka();
  });

  afterAll(async () => {
    await Promise.all(opened.map((log) => log.close()));
    await broker.stop();
  });

  function open(options: Partial<KafkaLogOptions> = {}): KafkaLog {
    const log = new KafkaLog({ brokers: broker.brokers, clientId: 'test', timeoutMs: 60_000, ...options });
    opened.push(log);
    return log;
  }

  const recordsOf = (topic: string, texts: readonly string[]): OutgoingRecord[] =>
    texts.map((text) => ({ topic, partition: 0, key: null, value: Buffer.from(text) }));

  const topicOf = (name: string): TopicSettings => ({ name, partitions: 1, policy: 'delete', maxRecordBytes: 1e6 });

  test('a replication factor above the number of brokers is refused by its key', async () => {
    const topic = { ...topicOf(`${uniquePrefix('copies')}t`), replicationFactor: 99 };
    await expect(open().createTopics([topic])).rejects.toThrow('with stream.kafka.replication_factor 99: ');
  });

  test('added partitions get no owner, so the members share those in use', async () => {
    const log = open();
    const topic = `${uniquePrefix('added')}t`;
    await log.createTopics([{ ...topicOf(topic), partitions: 4 }]);
    const request = { group: topic, topics: [topic], partitions: new Map([[topic, 2]]) };
    const onClaim = ({ signal }: Claim): Promise<void> => whenAborted(signal);
    const members = await Promise.all([log, open()].map((client) => client.join({ ...request, onClaim })));
    const held = (): number[][] => members.map((member) => member.assignment().map(({ partition }) => partition));
    await until(() => held().every((own) => own.length === 1), { what: 'a partition for each member' });
    expect(held().flat().sort()).toEqual([0, 1]);
    await Promise.all(members.map((member) => member.leave()));
  });

  test('a seal is tried with a valid record, and fails if the brokers take that', async () => {
    const prefix = uniquePrefix('seal');
    const sealed = `${prefix}a`;
    const unsealed = `${prefix}b`;
    const direct = open();
    await direct.createTopics([topicOf(sealed), topicOf(unsealed)]);
    const proxy = await KafkaProxy.start(broker);
    // These brokers show the limit, and write to a topic that has none.
    proxy.onRequest = ({ api, body }) => {
      if (api === 'Produce') body.write(unsealed, body.indexOf(sealed));
    };
    const log = open({ brokers: proxy.brokers, timeoutMs: 3000 });
    const seal = (): Promise<string | false> =>
      log.seal([topicOf(sealed)], true, { key: null, value: Buffer.from('probe') }).then(
        () => 'sealed',
        (error: unknown) => error instanceof LogError && !error.retryable && error.message,
      );
    const outcome = await until(seal, { what: 'the seal to be given up' }).finally(() => proxy.stop());
    expect(outcome).toMatch(/do not enforce its max\.message\.bytes/u);
    expect(new Set(await values(direct, unsealed, 0))).toEqual(new Set(['probe']));
  });

  test('a topic that recompresses is accepted, and read in each codec', async () => {
    const log = open();
    const settings = {
      name: `${uniquePrefix('codecs')}t`,
      partitions: 1,
      policy: 'delete',
      maxRecordBytes: 1e6,
    } as const;
    await log.createTopics([settings]);
    const written: string[] = [];
    for (const codec of ['gzip', 'snappy', 'lz4', 'zstd']) {
      await setTopicConfig(broker, settings.name, 'compression.type', codec);
      const isSet = async (): Promise<boolean> => {
        const resources = [{ type: 2, name: settings.name, configNames: ['compression.type'] }];
        const described = await withKafkaAdmin(broker.brokers, (admin) =>
          admin.describeConfigs({ resources, includeSynonyms: false }),
        );
        return described.resources[0]?.configEntries[0]?.configValue === codec;
      };
      await until(isSet, { what: `the setting ${codec}` });
      // These span several blocks, of which some cannot be compressed.
      const texts = [codec.repeat(30_000), randomBytes(60_000).toString('base64'), codec];
      await log.append(recordsOf(settings.name, texts));
      written.push(...texts);
      expect(await log.checkTopics([settings])).toEqual([]);
    }
    expect(await values(log, settings.name, 0)).toEqual(written);
  });

  test('a producer quota is counted and named, and costs neither the claim nor a record', async () => {
    const clientId = uniquePrefix('quota');
    const warnings: string[] = [];
    const errors: unknown[] = [];
    let throttledMs = 0;
    const onThrottled = (requests: string, ms: number): void => void (throttledMs += requests === 'produce' ? ms : 0);
    const log = open({ clientId, onThrottled, logger: warningsInto(warnings), sessionTimeoutMs: 60_000 });
    const { input, output, group } = await copyTopics(log, 'quota');
    await setQuota(broker, clientId, 'producer_byte_rate', 5000);
    const { claim } = await holdClaim(log, { group, topics: [input], onError: (error) => errors.push(error) });
    const written: string[] = [];
    const commit = async (text: string): Promise<void> => {
      await claim.commit(written.push(text), recordsOf(output, [text]));
    };
    await until(() => commit('x'.repeat(19_000)).then(() => throttledMs > 0), { what: 'throttling' });
    await commit('last');
    expect(await values(log, output, 0)).toEqual(written);
    expect(errors).toEqual([]);
    expect(warnings).toContainEqual(expect.stringMatching(/throttling produce requests, because a quota/));
  });

  test('a group whose offsets are deleted resumes from their copy, and says so', async () => {
    const expired: string[] = [];
    const log = open({ onPositionExpired: (group) => expired.push(group), sessionTimeoutMs: 60_000 });
    const { input, group } = await copyTopics(log, 'deleted');
    await append(log, input, 0, 10);
    const first = await holdClaim(log, { group, topics: [input] });
    await first.claim.commit(3, [], 'half');
    await until(async () => (await log.committed(`${group}:kept`, input, 0)) === 3, { what: 'the copy' });
    await first.leave();
    await until(() => withKafkaAdmin(broker.brokers, (admin) => admin.deleteGroups([group])), { what: 'the deletion' });
    expect(await log.committed(group, input, 0)).toBe(3);
    const { claim } = await holdClaim(log, { group, topics: [input] });
    expect([claim.position, claim.progress, expired[0]]).toEqual([3, 'half', group]);
  });

  test('a claim ends with its topic, and the next starts at the beginning of the new one', async () => {
    const log = open({ sessionTimeoutMs: 60_000 });
    const group = uniquePrefix('anew');
    const settings = { name: `${group}t`, partitions: 1, policy: 'delete', maxRecordBytes: 1e6 } as const;
    const topic = settings.name;
    const other = open();
    await other.createTopics([settings]);
    await other.append(recordsOf(topic, ['1', '2', '3']));
    const claims: Claim[] = [];
    const onClaim = async (claim: Claim): Promise<void> => {
      claims.push(claim);
      await whenAborted(claim.signal);
    };
    await log.join({ group, topics: [topic], onClaim, initial: 'end' });
    const first = await until(() => claims[0], { what: 'a claim' });
    const { topicId } = await log.bounds(topic, 0);
    await withKafkaAdmin(broker.brokers, (admin) => admin.deleteTopics({ topics: [topic], timeout: 60_000 }));
    await until(async () => (await other.createTopics([settings]))[0]?.outcome === 'created', { what: 'a new topic' });
    await other.append(recordsOf(topic, ['1', '2', '3', '4', '5']));
    // This client has not noticed yet, so the brokers get an offset of the old topic.
    await first.commit(3);
    await log.checkTopics([settings]);
    const second = await until(() => claims[1], { what: 'another claim' });
    expect([first.signal.aborted, second.position, await log.committed(group, topic, 0)]).toEqual([true, 0, 0]);
    expect((await log.bounds(topic, 0)).topicId).not.toBe(topicId);
  });
});
