import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  delay,
  type KafkaProcess,
  kafkaProcess,
  startKafka,
  uniquePrefix,
  until,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { CompactedReader } from '../../src/compacted-reader.ts';
import { KafkaLog, type KafkaLogOptions } from '../../src/kafka/kafka-log.ts';
import { readToBarrier } from '../../src/read.ts';
import type { OutgoingRecord } from '../../src/record.ts';
import { append, copyTopics, values } from './support/copy-topics.ts';
import { holdClaim, setQuota, setTopicConfig, warningsInto } from './support/operator.ts';

const describeWith = await requires(kafkaProcess);

const SHORT_TIMES = {
  'group.min.session.timeout.ms': '25000',
  'offsets.retention.minutes': '1',
  'offsets.retention.check.interval.ms': '1000',
  'transactional.id.expiration.ms': '2000',
  'transaction.remove.expired.transaction.cleanup.interval.ms': '500',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
  'transaction.max.timeout.ms': '120000',
  'producer.id.expiration.ms': '2000',
  'producer.id.expiration.check.interval.ms': '500',
};

const record = (topic: string, value: string | null, key: string | null = null): OutgoingRecord => ({
  topic,
  partition: 0,
  key: key === null ? null : Buffer.from(key),
  value: value === null ? null : Buffer.from(value),
});

describeWith('a broker with tight limits and short memory', () => {
  let broker: KafkaProcess;
  const opened: KafkaLog[] = [];

  beforeAll(async () => {
    broker = await startKafka({ properties: SHORT_TIMES });
  });

  afterAll(async () => {
    await Promise.all(opened.map((log) => log.close()));
    await broker.stop();
  });

  function open(options: Partial<KafkaLogOptions> = {}): KafkaLog {
    const log = new KafkaLog({ brokers: broker.brokers, clientId: 'test', ...options });
    opened.push(log);
    return log;
  }

  test.concurrent('admits a member whose session is too short, which says what it uses instead', async () => {
    const warnings: string[] = [];
    const log = open({ logger: warningsInto(warnings) });
    const { input, group } = await copyTopics(log, 'session');
    await holdClaim(log, { group, topics: [input] });
    expect(warnings).toContainEqual(expect.stringContaining('group.min.session.timeout.ms'));
  });

  test('deletes the offsets of a stopped group, which still resumes where it stopped', async () => {
    const expired: string[] = [];
    const log = open({ onPositionExpired: (group) => expired.push(group) });
    const { input, group } = await copyTopics(log, 'expired');
    await append(log, input, 0, 10);
    const first = await holdClaim(log, { group, topics: [input] });
    await first.claim.commit(2);
    await first.claim.commit(3);
    await first.leave();
    const isDeleted = async (): Promise<boolean> =>
      (await withKafkaAdmin(broker.brokers, (admin) => admin.fetchOffsets({ groupId: group }))).length === 0;
    await until(isDeleted, { what: 'the offsets to expire', intervalMs: 2000, timeoutMs: 120_000 });
    // The copy is as old as the offsets, so it would be gone by now too.
    await delay(5000);
    const { claim } = await holdClaim(log, { group, topics: [input], initial: 'end' });
    expect([claim.position, expired]).toEqual([3, [group]]);
  });

  test.concurrent('forgets idle producers, whose next commits and appends are written once', async () => {
    const errors: unknown[] = [];
    const log = open({ sessionTimeoutMs: 60_000 });
    const { input, output, group } = await copyTopics(log, 'idle');
    const { claim } = await holdClaim(log, { group, topics: [input], onError: (error) => errors.push(error) });
    for (const next of [1, 2, 3]) {
      await log.append([record(input, `in ${next}`)]);
      await claim.commit(next, next === 2 ? [] : [record(output, `out ${next}`)]);
      await delay(6000);
    }
    expect(await values(log, input, 0)).toEqual(['in 1', 'in 2', 'in 3']);
    expect(await values(log, output, 0)).toEqual(['out 1', 'out 3']);
    expect([await log.committed(group, input, 0), errors]).toEqual([3, []]);
  });

  test.concurrent('removes a tombstone while a reader is away, which still learns of the deletion', async () => {
    const log = open();
    const topic = `${uniquePrefix('tombstones')}t`;
    await log.createTopics([{ name: topic, partitions: 1, policy: 'compact', maxRecordBytes: 1000 }]);
    const quick = { 'delete.retention.ms': '100', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' };
    for (const [key, value] of Object.entries(quick)) await setTopicConfig(broker, topic, key, value);
    const reader = new CompactedReader(log);
    const keys = new Set<string>();
    const refresh = (from: number): Promise<number> =>
      readToBarrier(reader, { topic, partition: 0, signal: new AbortController().signal }, from, ({ key, value }) => {
        keys[value === null ? 'delete' : 'add'](String(key));
      });
    await log.append([record(topic, 'v', 'stays'), record(topic, 'v', 'goes')]);
    const position = await refresh(0);
    await log.append([record(topic, null, 'goes')]);
    const isRemoved = async (): Promise<boolean> => {
      await log.append([record(topic, 'v', 'filler')]);
      return !(await values(log, topic, 0)).includes('null');
    };
    await until(isRemoved, { what: 'the tombstone to be removed', intervalMs: 500 });
    await refresh(position);
    expect([...keys]).toEqual(['stays', 'filler']);
  });

  test.concurrent('throttles a transaction beyond its timeout, which is committed once all the same', async () => {
    const clientId = uniquePrefix('quota');
    const errors: unknown[] = [];
    const log = open({ clientId, transactionTimeoutMs: 6000 });
    const { input, output, group } = await copyTopics(log, 'slow');
    await setTopicConfig(broker, output, 'max.message.bytes', '1000000');
    await setQuota(broker, clientId, 'producer_byte_rate', 40_000);
    const { claim } = await holdClaim(log, { group, topics: [input], onError: (error) => errors.push(error) });
    const texts = ['a', 'b'].map((letter) => letter.repeat(850_000));
    const startedAt = performance.now();
    await claim.commit(
      1,
      texts.map((text) => record(output, text)),
    );
    expect(performance.now() - startedAt).toBeGreaterThan(15_000);
    expect((await values(log, output, 0)).map((text) => `${text[0] ?? ''} ${text.length}`)).toEqual([
      'a 850000',
      'b 850000',
    ]);
    expect(errors).toEqual([]);
  });

  test.concurrent('throttles appends and fetches, and an append that times out meanwhile is not written', async () => {
    const clientId = uniquePrefix('quota');
    const kinds = new Set<string>();
    const log = open({ clientId, timeoutMs: 5000, onThrottled: (requests) => kinds.add(requests) });
    await setQuota(broker, clientId, 'producer_byte_rate', 4000);
    await setQuota(broker, clientId, 'consumer_byte_rate', 10_000);
    const { input } = await copyTopics(log, 'appends');
    await delay(1000);
    await log.append([record(input, 'x'.repeat(90_000))]);
    await expect(log.append([record(input, 'late')])).rejects.toThrow('quota producer_byte_rate');
    await until(() => log.append([record(input, 'y'.repeat(50_000))]), { what: 'an append' });
    expect((await values(log, input, 0)).map(({ length }) => length)).toEqual([90_000, 50_000]);
    expect([...kinds]).toEqual(['produce', 'fetch']);
  });
});
