import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { encodeRegistry, readTargetRegistry, registryPlace } from '@tandem/admin/log/target-registry';
import { type Claim, type Log, topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { type KafkaLog, openKafkaLog } from '@tandem/log/kafka';
import { windowPartRecord } from '@tandem/records';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { acquireKafka, type Kafka, kafka, tempDir, uniquePrefix, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { moveToKafka } from '../../src/backup/move-to-kafka.ts';
import type { TopicsConfig } from '../../src/config.ts';
import { growPartitions } from '../../src/layout/change-layout.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, configOf, PREFIX, readAll, topic } from '../layout/layout-fixture.ts';
import { contents } from './contents.ts';

const TIMEOUT_MS = 300_000;
const PART = {
  stage: 'source',
  layout: 0,
  partition: 1,
  writer: 'rollup',
  level: 0,
  fromMs: 0,
  keepMs: 1,
  records: 2,
  bytes: 9,
  save: null,
};

const REGISTRY = [
  {
    id: 'store',
    name: 'store',
    store: 's',
    host: '',
    place: '',
    address: '',
    isRemoved: false,
    startFrom: '',
    startMs: 0,
  },
];

const describeWith = await requires(kafka);

function append(log: Log, name: string, partition: number, ...texts: readonly string[]): Promise<unknown> {
  const bytes = texts.map((text) => Buffer.from(text));
  // Every partition that this one splits into inherits a record without a key.
  const hasKeys = name === topic('windows');
  return log.append(
    bytes.map((value) => ({ topic: name, partition, key: hasKeys ? value : null, value, headers: { a: 'b' } })),
  );
}

async function register(log: Log): Promise<void> {
  const { group, topic: name } = registryPlace(PREFIX);
  const onClaim = (claim: Claim): Promise<void> => claim.commit(0, [], encodeRegistry(REGISTRY));
  const membership = await log.join({ group, topics: [name], onClaim });
  await until(async () => (await readTargetRegistry(log, PREFIX)).length > 0, { what: 'the registry' });
  await membership.leave();
}

function grow(log: Log, config: TopicsConfig, partitions: number): Promise<unknown> {
  return growPartitions({
    log,
    config,
    partitions,
    quietMs: 0,
    report: () => undefined,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
}

describeWith('an embedded log that has lost its oldest records and has grown', () => {
  const folder = tempDir('move');
  const prefix = uniquePrefix('moved');
  const withoutTargets = configOf();
  let server: Pick<Kafka, 'brokers' | 'stop'>;
  let from: Log;
  let to: KafkaLog;

  const configWith = (partitions = 2): TopicsConfig => ({
    ...CONFIG,
    stream: { ...CONFIG.stream, driver: 'kafka', partitions, kafka: { topic_prefix: prefix, request_timeout: 60_000 } },
  });
  const openKafka = (): Promise<KafkaLog> =>
    openKafkaLog({ brokers: server.brokers, clientId: 'test', timeoutMs: 60_000 });
  const move = (config = configWith()): Promise<unknown> =>
    moveToKafka({ config, folder: folder.path, openKafka, logger: NO_LOGGER, report: () => undefined });

  beforeAll(async () => {
    server = await acquireKafka();
    to = await openKafka();
    const young = await openEmbeddedLog({ path: join(folder.path, 'young') });
    await withActiveLayout(young, CONFIG).createTopics(topicSettings({ prefix: PREFIX, partitions: 2 }));
    for (const id of ['deduped', 'windows'] as const) await append(young, topic(id), 1, 'x', 'y', 'z');
    await young.backup(join(folder.path, 'log'), { without: (name) => name !== topic('layout') });
    await young.close();

    const log = await openEmbeddedLog({ path: join(folder.path, 'log') });
    await append(log, topic('deduped'), 1, 'old');
    await append(log, topic('windows'), 1, 'other', 'first', 'second');
    const part = windowPartRecord.encode({ ...PART, fromOffset: 4, untilOffset: 6 });
    await log.append([{ topic: topic('window-index'), partition: 0, key: Buffer.from('part'), ...part }]);
    await grow(log, withoutTargets, 4);
    const view = withActiveLayout(log, CONFIG);
    await append(view, topic('deduped'), 1, 'delivered');
    await readAll(log, `${PREFIX}forward.store`, [topic('deduped')]);
    await register(log);
    await append(view, topic('deduped'), 1, 'waits', 'waits too');
    await log.close();
    from = withActiveLayout(await openEmbeddedLog({ path: join(folder.path, 'log'), access: 'read' }), CONFIG);
  }, TIMEOUT_MS);

  afterAll(async () => {
    await Promise.all([from.close(), to.close()]);
    await Promise.all([server.stop(), folder.remove()]);
  });

  test(
    'is refused if the configuration has other partitions, or a retention that deletes undelivered samples',
    async () => {
      await expect(move(configWith(3))).rejects.toThrow('stream.partitions is 3, but its log has 4');
      const config = configWith();
      const stream = { ...config.stream, samples_retention_time: 0, keep_backlog: false };
      await expect(move({ ...config, stream })).rejects.toThrow(
        /forward to store has yet to read records .* raise stream.samples_retention_time/u,
      );
    },
    TIMEOUT_MS,
  );

  test(
    'has the same records, offsets, times and positions on Kafka, also after it has grown there',
    async () => {
      await move();
      const expectSame = async (): Promise<void> => {
        const moved = withActiveLayout(to, configWith());
        const all = await contents(from, topic('deduped'), 1);
        const waiting = all.slice(-2).map(({ offset }) => offset);
        expect(waiting).toEqual([5, 6]);
        expect(await moved.bounds(`${prefix}deduped`, 1)).toMatchObject({ start: 3, end: 7 });
        expect(await moved.committed(`${prefix}forward.store`, `${prefix}deduped`, 1)).toBe(5);
        expect(await readTargetRegistry(moved, prefix)).toEqual(REGISTRY);
        expect(await contents(moved, `${prefix}deduped`, 1)).toEqual(all);
      };
      await expectSame();
      const config = { ...configWith(), forward: withoutTargets.forward };
      expect(await withActiveLayout(to, config).checkTopics(topicSettings({ prefix, partitions: 2 }))).toEqual([]);
      await grow(to, config, 8);
      await expectSame();
    },
    TIMEOUT_MS,
  );

  test('finds the parts of its long windows on Kafka', async () => {
    const [entry] = await contents(to, `${prefix}window-index`, 0);
    expect(entry && windowPartRecord.decode(entry)).toMatchObject({
      value: { ...PART, fromOffset: 4, untilOffset: 6 },
    });
    const windows = await contents(to, `${prefix}windows`, 1);
    expect(windows.map(({ offset, value }) => `${offset} ${String(value)}`)).toEqual([
      '3 other',
      '4 first',
      '5 second',
    ]);
  });

  test(
    'is not copied over topics that exist',
    async () => {
      await expect(move()).rejects.toThrow(`the topic "${prefix}samples" exists`);
    },
    TIMEOUT_MS,
  );

  test(
    'leaves topics that no service accepts until they are full',
    async () => {
      const [settings] = topicSettings({ prefix: uniquePrefix('half'), partitions: 1 });
      if (settings === undefined) throw new Error('there are no topics');
      await to.createTopics([{ ...settings, isBeingFilled: true }]);
      expect(await to.checkTopics([settings])).toMatchObject([{ actual: 'CreateTime' }]);
    },
    TIMEOUT_MS,
  );
});
