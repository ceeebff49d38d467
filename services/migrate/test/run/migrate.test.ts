import { describe, expect, test } from '@jest/globals';
import {
  type Log,
  type LogLayout,
  partitionOf,
  readLastRestore,
  readLayout,
  readLayoutRecord,
  topicSettings,
  type TopicSettings,
} from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { COMMAND_KIND, HEADER } from '@tandem/records';
import { withActiveLayout } from '@tandem/topics/setup';

import { migrate, type MigrateOptions } from '../../src/run/migrate.ts';
import type { MigrationConfig, MigrationStep } from '../../src/step/step.ts';
import { CONFIG, PREFIX } from '../support/old-log.ts';

const LAYOUT = 'tandem.layout';
const { signal } = new AbortController();
const TOPICS = topicSettings({ prefix: PREFIX, partitions: 2 });
const SAMPLE = { topic: 'tandem.samples', partition: 1, key: null, value: Buffer.of(1) };

async function logOf(stored?: object, topics: readonly TopicSettings[] = TOPICS, now?: () => number): Promise<Log> {
  const log = new MemoryLog(new MemoryLogStorage(now));
  await log.createTopics(topics);
  if (stored !== undefined) await log.append([storing(stored)]);
  return log;
}

function storing(stored: object): Parameters<Log['append']>[0][number] {
  return { topic: LAYOUT, partition: 0, key: Buffer.from('layout'), value: Buffer.from(JSON.stringify(stored)) };
}

function run(driver: Log, options: Partial<MigrateOptions> = {}): ReturnType<typeof migrate> {
  const quietly = { report: () => undefined, consumers: () => Promise.resolve([]), waitMs: 0, steps: [] };
  const deliver = (): Promise<never> => Promise.reject(new Error('no sender is scattered'));
  return migrate({ driver, config: CONFIG, signal, deliver, unsealedMs: () => 0, ...quietly, ...options });
}

const withStream = (keys: Partial<MigrationConfig['stream']>): MigrationConfig => ({
  ...CONFIG,
  stream: { ...CONFIG.stream, ...keys },
});
const layoutOf = (log: Log): Promise<LogLayout | undefined> => readLayout(log, LAYOUT);
const step = (work: MigrationStep['run']): MigrationStep[] => [{ name: 'test', run: work }];

test('a log that is absent or current is left alone', async () => {
  const log = new MemoryLog(new MemoryLogStorage());
  expect(await run(log)).toBe('absent');
  await expect(log.partitions(LAYOUT)).rejects.toMatchObject({ reason: 'unknown-topic' });
  await withActiveLayout(log, CONFIG).createTopics(TOPICS);
  expect(await run(log, { steps: step(() => Promise.reject(new Error('ran'))) })).toBe('current');
  expect((await log.bounds(LAYOUT, 0)).end).toBe(1);
});

test('a later format is refused', async () => {
  await expect(run(await logOf({ format: 9 }))).rejects.toMatchObject({ reason: 'later-format' });
});

test('services refuse the log after a step has failed, and take it after another run', async () => {
  const log = await logOf();
  await expect(run(log, { steps: step(() => Promise.reject(new Error('disk'))) })).rejects.toThrow('disk');
  await expect(withActiveLayout(log, CONFIG).checkTopics(TOPICS)).rejects.toThrow('tandem migrate');
  expect(await run(log)).toBe('earlier');
  expect(await withActiveLayout(log, CONFIG).checkTopics(TOPICS)).toEqual([]);
});

test('a run that has failed leaves a layout that earlier releases refuse, and loses nothing of theirs', async () => {
  const log = await logOf({ version: 0, partitions: 2, past: [], isByCluster: true, isLoopbackByDefault: true });
  const steps = step(() => Promise.reject(new Error('disk')));
  await expect(run(log, { steps })).rejects.toThrow('disk');
  await expect(run(log, { steps })).rejects.toThrow('disk');
  const record = await readLayoutRecord(log, LAYOUT);
  expect(JSON.parse(Buffer.from(record?.value ?? []).toString())).not.toHaveProperty('past');
  await run(log);
  expect(await layoutOf(log)).toMatchObject({ version: 0, partitions: 2, isLoopbackByDefault: true });
});

test('of two migrations at a time, one does the work', async () => {
  const storage = new MemoryLogStorage();
  await new MemoryLog(storage).createTopics(TOPICS);
  let runs = 0;
  const steps = step(() => {
    runs++;
    return Promise.resolve();
  });
  await Promise.all([run(new MemoryLog(storage), { steps }), run(new MemoryLog(storage), { steps })]);
  expect(runs).toBe(1);
});

describe('a process that runs', () => {
  test('is found in a consumer group', async () => {
    const log = await logOf();
    await expect(run(log, { consumers: () => Promise.resolve(['process 7']) })).rejects.toThrow(
      'process 7 still reads',
    );
    expect(await layoutOf(log)).toBeUndefined();
  });

  test.each(['instances', 'members'])('is found by its records in %s, and waited for if asked', async (id) => {
    const log = await logOf();
    const beat = (value: Buffer | null): Promise<unknown> =>
      log.append([{ topic: PREFIX + id, partition: 0, key: Buffer.from('old'), value }]);
    await beat(Buffer.of(1));
    const timer = setInterval(() => void beat(Buffer.of(1)), 50);
    try {
      await expect(run(log)).rejects.toThrow(`something still writes to tandem.${id}`);
      const report = (text: string): void => {
        if (text.startsWith('waiting')) clearInterval(timer);
      };
      expect(await run(log, { waitMs: 3_600_000, quietMs: 400, report })).toBe('earlier');
    } finally {
      clearInterval(timer);
    }
  });

  test('is not seen in a command that a step appends to samples', async () => {
    const log = await logOf();
    const steps = step(async () => {
      await log.append([{ ...SAMPLE, headers: { [HEADER.kind]: COMMAND_KIND } }]);
    });
    expect(await run(log, { steps })).toBe('earlier');
  });

  test('keeps the format from being stored if it starts meanwhile', async () => {
    const log = await logOf();
    const steps = step(async () => {
      await log.append([SAMPLE]);
    });
    await expect(run(log, { steps })).rejects.toThrow('something still writes to tandem.samples');
    await expect(layoutOf(log)).rejects.toMatchObject({ reason: 'earlier-format' });
  });
});

describe('the layout', () => {
  test('of a log on Kafka has the partitions that each topic has used, and one for a small topic that is new', async () => {
    const old = TOPICS.filter(({ name }) => !/aggregate|window/u.test(name));
    const log = await logOf(
      undefined,
      old.map((topic) => (topic.name === 'tandem.nflog' ? { ...topic, partitions: 5 } : topic)),
    );
    await run(log, { config: withStream({ driver: 'kafka' }), quietMs: 0 });
    const fixedPartitions = { silences: 2, nflog: 2, windows: 2, rollups: 2, 'window-index': 1, aggregates: 1 };
    expect(await layoutOf(log)).toMatchObject({ version: 0, partitions: 2, fixedPartitions });
    expect(await log.partitions('tandem.aggregates')).toBe(1);
  });

  test('keeps what a lean log that was moved to Kafka has stored', async () => {
    const kept = { version: 0, partitions: 2, isLoopbackByDefault: true };
    const starts = { samples: [5, 7] };
    const log = await logOf({
      ...kept,
      isLean: true,
      isByCluster: true,
      mergePartitions: 1,
      copied: { past: [], starts },
    });
    await run(log, { config: withStream({ driver: 'kafka' }), quietMs: 0 });
    expect(await layoutOf(log)).toMatchObject({
      ...kept,
      starts,
      fixedPartitions: { silences: 1, rollups: 1, windows: 2 },
    });
  });

  test.each([
    ['no list', {}, 'series'],
    ['a list without "by"', { spread: [{ tenant: 't', cluster: 'big', shards: 4 }] }, 'series'],
    ['a list by target', { spread: [{ tenant: 't', cluster: 'big', shards: 4, by: 'target' }] }, 'target'],
  ])('of a log with %s is spread as before', async (_, list, by) => {
    const log = await logOf({ version: 0, partitions: 2, past: [], ...list });
    await run(log, { config: withStream({ spread: [{ tenant: 't', cluster: 'big', shards: 4, by: 'target' }] }) });
    expect((await layoutOf(log))?.spread).toEqual([{ tenant: 't', cluster: 'big', shards: 4, by }]);
  });

  test('still tells when the log was restored', async () => {
    let nowMs = 1000;
    const log = await logOf(undefined, TOPICS, () => nowMs);
    await log.append([{ ...storing({ version: 0, partitions: 2, past: [] }), headers: { restored: 'true' } }]);
    nowMs = 2000;
    await run(log);
    expect(await readLastRestore(log, LAYOUT, signal)).toBe(1000);
  });

  test('is not stored if all topics were grown by hand, and the clusters have stayed behind', async () => {
    const log = await logOf();
    const key = Buffer.from('t/prod');
    await log.append([{ topic: 'tandem.clusters', partition: 1 - partitionOf(key, 2), key, value: Buffer.of(1) }]);
    await expect(run(log)).rejects.toThrow('set stream.partitions back');
  });
});

test('with only the configuration of alerts, a log that has had samples is refused', async () => {
  const log = await logOf();
  await log.append([SAMPLE]);
  await expect(run(log, { isAlertsOnly: true })).rejects.toThrow('also serves samples');
  const ofAlerts = await logOf(
    undefined,
    TOPICS.filter(({ name }) => name === 'tandem.silences'),
  );
  expect(await run(ofAlerts, { isAlertsOnly: true })).toBe('earlier');
});
