import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { freePort, type KafkaProcess, kafkaProcess, startKafka, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { type KafkaLogOptions, openKafkaLog } from '../../src/kafka/index.ts';
import type { Log, Membership } from '../../src/log.ts';
import type { OutgoingRecord } from '../../src/record.ts';
import { append, copyTopics, values } from './support/copy-topics.ts';
import { SESSION_TIMEOUT_MS } from './support/kafka-harness.ts';

const describeWith = await requires(kafkaProcess);
const TIMEOUT_MS = 1500;

function record(topic: string, value: string, partition = 0): OutgoingRecord {
  return { topic, partition, key: null, value: Buffer.from(value) };
}

async function settings(log: Log, name: string): Promise<void> {
  await log.createTopics([{ name, partitions: 2, policy: 'delete', maxRecordBytes: 1_048_576 }]);
}

describeWith('while brokers are unavailable,', () => {
  let broker: KafkaProcess;
  const opened: Log[] = [];

  async function open(brokers: readonly string[], options: Partial<KafkaLogOptions> = {}): Promise<Log> {
    const log = await openKafkaLog({ brokers, clientId: 'test', sessionTimeoutMs: SESSION_TIMEOUT_MS, ...options });
    opened.push(log);
    return log;
  }

  beforeAll(async () => {
    broker = await startKafka({ properties: { 'offset.metadata.max.bytes': '64' } });
  });

  afterAll(async () => {
    await Promise.all(opened.map((log) => log.close()));
    await broker.stop();
  });

  test('the log opens, and an append fails', async () => {
    const log = await open([`127.0.0.1:${await freePort()}`], { timeoutMs: TIMEOUT_MS });
    await expect(log.ping()).rejects.toMatchObject({ reason: 'unavailable' });
    await expect(log.append([record('t', 'x')])).rejects.toMatchObject({ reason: 'unavailable', retryable: true });
  });

  test('appends over the bound of the queue fail immediately', async () => {
    const log = await open([`127.0.0.1:${await freePort()}`], { timeoutMs: TIMEOUT_MS, maxQueuedBytes: 10_000 });
    const first = log.append([record('t', 'x'.repeat(9000))]);
    await expect(Promise.race([first, log.append([record('t', 'x'.repeat(2000))])])).rejects.toThrow(
      /waiting for the brokers/,
    );
    await expect(first).rejects.toMatchObject({ reason: 'unavailable' });
    await expect(log.append([record('t', 'x')])).rejects.not.toThrow(/waiting for the brokers/);
  });

  test('appends to a hung broker fail, and later appends stay in order', async () => {
    const log = await open(broker.brokers, { timeoutMs: TIMEOUT_MS });
    await settings(await open(broker.brokers), 'hanging');
    await until(() => log.append([record('hanging', 'before')]), { what: 'the first append' });
    broker.pause();
    await expect(log.append([record('hanging', 'lost')])).rejects.toMatchObject({ reason: 'unavailable' });
    broker.resume();
    const position = await until(() => log.append([record('hanging', 'after')]).then(([first]) => first), {
      what: 'appends to succeed again',
    });
    const [last] = await until(() => log.append([record('hanging', 'last')]), { what: 'the last append' });
    // An append that timed out may still have been written, so the last record may appear twice.
    const after = (await values(await open(broker.brokers), 'hanging', 0)).slice(position.offset + 1);
    expect(new Set(after)).toEqual(new Set(['last']));
    expect(last?.offset).toBe(position.offset + after.length);
  });

  test('a read stalls and then resumes at the same offset', async () => {
    const log = await open(broker.brokers);
    await settings(log, 'stalled');
    const seen: string[] = [];
    const end = new AbortController();
    const tail = (async (): Promise<void> => {
      for await (const batch of log.read({ topic: 'stalled', partition: 0, from: 0, signal: end.signal })) {
        seen.push(...batch.records.map((one) => String(one.value)));
      }
    })();
    await log.append([record('stalled', 'one')]);
    await until(() => seen.length === 1, { what: 'the first record' });
    await broker.kill();
    await broker.restart();
    await until(() => log.append([record('stalled', 'two')]), { what: 'an append' });
    await until(() => seen.length === 2, { what: 'the second record' });
    expect(seen).toEqual(['one', 'two']);
    end.abort();
    await tail;
  });

  test('group members survive broker restarts and copy each record once', async () => {
    const log = await open(broker.brokers);
    const names = await copyTopics(log, 'restarted');
    const memberships: Membership[] = [];
    for (const member of [await open(broker.brokers), await open(broker.brokers)]) {
      const onClaim: Parameters<Log['join']>[0]['onClaim'] = async (claim) => {
        const { topic, partition, position, signal } = claim;
        for await (const batch of member.read({ topic, partition, from: position, signal })) {
          const outputs = batch.records.map(({ key, value }) => ({ topic: names.output, partition, key, value }));
          await claim.commit(batch.nextOffset, outputs);
        }
      };
      memberships.push(await member.join({ group: names.group, topics: [names.input], onClaim }));
    }
    for (let round = 0; round < 3; round++) {
      await append(log, names.input, 100 * round, 100);
      await broker.kill();
      await broker.restart();
    }
    await append(log, names.input, 300, 100);
    const inputs = await Promise.all([0, 1].map((partition) => values(log, names.input, partition)));
    await until(
      async () =>
        (await Promise.all([0, 1].map((p) => values(log, names.output, p)))).flat().length >= inputs.flat().length,
      { what: 'everything to be copied' },
    );
    expect(await Promise.all([0, 1].map((partition) => values(log, names.output, partition)))).toEqual(inputs);
    await Promise.all(memberships.map((one) => one.leave()));
  });

  test('a commit succeeds without its progress if the broker refuses that as too large', async () => {
    const warnings: string[] = [];
    const logger = { ...NO_LOGGER, warn: (_fields: object, message: string) => void warnings.push(message) };
    const log = await open(broker.brokers, { logger });
    const names = await copyTopics(log, 'progress');
    const starts: unknown[] = [];
    const membership = await log.join({
      group: names.group,
      topics: [names.input],
      onClaim: async (claim) => {
        if (claim.partition !== 0) return;
        starts.push([claim.position, claim.progress]);
        if (claim.position === 0) await claim.commit(1, [], 'short');
        if (claim.position !== 1) return;
        await claim.commit(2, [record(names.output, 'kept')], 'long'.repeat(20));
        await claim.commit(3, [], 'long'.repeat(20));
      },
    });
    await until(() => starts.length >= 3, { what: 'three claims' });
    await membership.leave();
    expect(starts.slice(1, 3)).toEqual([
      [1, 'short'],
      [3, undefined],
    ]);
    expect(await values(log, names.output, 0)).toEqual(['kept']);
    expect(warnings.filter((message) => message.includes('offset.metadata.max.bytes'))).toHaveLength(1);
  });

  test('a partition without a leader does not block appends to other topics', async () => {
    const log = await open(broker.brokers);
    await settings(log, 'there');
    const missing = log.append([record('not-there', 'x')]);
    await expect(log.append([record('there', 'x')])).resolves.toHaveLength(1);
    await expect(missing).rejects.toMatchObject({ reason: 'unknown-topic' });
  });
});
