import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type LogRecord, readLastRestore, type TopicId, topicSettings, type TopicSettings } from '@tandem/log';
import { type KafkaLog, openKafkaLog } from '@tandem/log/kafka';
import { whenAborted } from '@tandem/runtime/time';
import { acquireKafka, type Kafka, kafka, tempDir, uniquePrefix, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { backUpKafka, type KafkaBackupOptions, type KafkaCopy } from '../../src/backup/kafka/back-up.ts';
import { type KafkaRestoreOptions, restoreKafka } from '../../src/backup/kafka/restore.ts';
import { CONFIG } from '../layout/layout-fixture.ts';
import { contents } from './contents.ts';

const TIMEOUT_MS = 300_000;
const DAY_MS = 86_400_000;
const BEGAN_MS = Date.now() - 3 * DAY_MS;

/** The offsets of each topic's records. Transactions, retention and compaction leave such gaps. */
const OFFSETS = {
  samples: [200_000, 200_001, 200_002],
  deduped: [7, 9, 10, 14],
  elections: [1, 3, 5],
  windows: [4, 5, 90],
  silences: [3, 50],
  layout: [0],
} as const satisfies Partial<Record<TopicId, readonly number[]>>;
type Id = keyof typeof OFFSETS;
const IDS = Object.keys(OFFSETS) as Id[];

function recordAt(offset: number, index: number): LogRecord {
  const value = offset === 50 ? null : Buffer.from(`value ${offset}`);
  const timestampMs = BEGAN_MS + index * DAY_MS;
  return { offset, timestampMs, key: Buffer.from(`key ${offset}`), value, headers: { samples: '1', é: '' } };
}

async function* batchesOf(records: readonly LogRecord[], failure?: Error): AsyncGenerator<readonly LogRecord[]> {
  yield await Promise.resolve(records);
  if (failure !== undefined) throw failure;
}

function settingsOf(prefix: string, ids: readonly string[]): readonly TopicSettings[] {
  const all = topicSettings({ prefix, partitions: 1, samplesRetentionMs: 9 * DAY_MS });
  return all.filter(({ name }) => ids.includes(name.slice(prefix.length)));
}

const describeWith = await requires(kafka);

describeWith('a backup of Kafka', () => {
  const folder = tempDir('kafka-backup');
  const full = join(folder.path, 'full');
  const state = join(folder.path, 'state');
  const prefix = uniquePrefix('saved');
  let server: Pick<Kafka, 'brokers' | 'stop'>;
  let before: Awaited<ReturnType<typeof snapshot>>;

  const openKafka = (): Promise<KafkaLog> =>
    openKafkaLog({ brokers: server.brokers, clientId: 'test', timeoutMs: 60_000 });
  const withLog = async <T>(work: (log: KafkaLog) => Promise<T>): Promise<T> => {
    const log = await openKafka();
    return work(log).finally(() => log.close());
  };
  const optionsOf = (path: string, own = prefix): KafkaBackupOptions => ({
    config: { stream: { ...CONFIG.stream, driver: 'kafka', kafka: { topic_prefix: own, request_timeout: 60_000 } } },
    folder: path,
    openKafka,
    report: () => undefined,
  });
  const restore = (options: KafkaBackupOptions & Partial<KafkaRestoreOptions>): Promise<KafkaCopy> =>
    restoreKafka({ mayReplace: true, mayDrop: false, ...options });

  /** All that a service can see of the log, apart from the offsets of `silences` and the mark of a restore. */
  function snapshot(own: string): Promise<Record<string, unknown>> {
    return withLog(async (log) => ({
      samples: await contents(log, `${own}samples`, 0),
      deduped: await contents(log, `${own}deduped`, 0),
      elections: await contents(log, `${own}elections`, 0),
      windows: await contents(log, `${own}windows`, 0),
      silences: (await contents(log, `${own}silences`, 0)).map((record) => ({ ...record, offset: 0 })),
      layout: (await contents(log, `${own}layout`, 0)).at(-1)?.value,
      start: (await log.bounds(`${own}samples`, 0)).start,
      secondDay: (await log.offsetAt(`${own}elections`, 0, BEGAN_MS + DAY_MS + 1)) > 3,
      store: await log.committedProgress(`${own}forward.store`, `${own}deduped`, 0),
      registry: await log.committedProgress(`${own}forward:targets`, `${own}layout`, 0),
      dedup: await log.committed(`${own}dedup`, `${own}samples`, 0),
      later: await log.committed(`${own}later`, `${own}elections`, 0),
      topics: (await log.maintenance.topicNames())
        .flatMap((name) => (name.startsWith(own) ? name.slice(own.length) : []))
        .sort(),
      mismatches: await log.checkTopics(settingsOf(own, IDS)),
      limits: (await log.maintenance.stateOf(`${own}deduped`)).limits,
    }));
  }

  beforeAll(async () => {
    server = await acquireKafka();
    await withLog(async (log) => {
      await log.createTopics(settingsOf(prefix, IDS).map((topic) => ({ ...topic, isBeingFilled: true })));
      for (const id of IDS) {
        const records = batchesOf(OFFSETS[id].map(recordAt));
        await log.maintenance.fill({ topic: prefix + id, partition: 0, start: 0, end: 0, records });
        await log.finishFilling(prefix + id);
      }
      await log.deleteBefore({ topic: `${prefix}samples`, partition: 0, offset: 200_000 });
      // The marker that ends the padding of `samples` has taken the offset 200,003.
      const positions = [
        { group: `${prefix}dedup`, topic: `${prefix}samples`, position: 200_004 },
        { group: `${prefix}forward.store`, topic: `${prefix}deduped`, position: 9, progress: 'half' },
        { group: `${prefix}forward:targets`, topic: `${prefix}layout`, position: 0, progress: 'targets' },
      ];
      for (const position of positions) await log.maintenance.setPosition({ ...position, partition: 0 });
    });
    before = await snapshot(prefix);
    await backUpKafka(optionsOf(full), false);
    await backUpKafka(optionsOf(state), true);
  }, TIMEOUT_MS);

  afterAll(() => Promise.all([server.stop(), folder.remove()]));

  test('is private, and leaves nothing behind if it fails', async () => {
    const files = readdirSync(join(full, 'kafka')).map((name) => join(full, 'kafka', name));
    expect([join(full, 'kafka'), ...files].filter((path) => (statSync(path).mode & 0o077) !== 0)).toEqual([]);
    const failed = join(folder.path, 'failed');
    const report = (): never => {
      throw new Error('the disk is full');
    };
    await expect(backUpKafka({ ...optionsOf(failed), report }, false)).rejects.toThrow('the disk is full');
    await expect(backUpKafka(optionsOf(failed, `${prefix}typo.`), false)).rejects.toThrow('there are no topics');
    expect(readdirSync(failed)).toEqual([]);
  });

  test(
    'gives a new cluster the same records, offsets, times, positions and retention',
    async () => {
      const own = uniquePrefix('new');
      expect(await restore({ ...optionsOf(full, own), mayReplace: false })).toMatchObject({ records: 16, lost: [] });
      expect(before).toMatchObject({ deduped: OFFSETS.deduped.map(recordAt), secondDay: true, mismatches: [] });
      expect(await snapshot(own)).toEqual(before);
      const restoredMs = await withLog((log) => readLastRestore(log, `${own}layout`, AbortSignal.timeout(TIMEOUT_MS)));
      expect(restoredMs).toBeGreaterThan(BEGAN_MS + 3 * DAY_MS);
    },
    TIMEOUT_MS,
  );

  test(
    'of the state lets a new cluster go on at the old offsets, and names what a store has missed',
    async () => {
      const own = uniquePrefix('empty');
      const { lost } = await restore(optionsOf(state, own));
      expect(lost).toEqual([
        `${own}forward.store skips up to 6 records of ${own}deduped partition 0 that it had not read`,
      ]);
      expect(await snapshot(own)).toEqual({ ...before, samples: [], deduped: [], start: 200_004, store: undefined });
      await withLog(async (log) => {
        const [next] = await log.append([{ topic: `${own}deduped`, partition: 0, key: null, value: null }]);
        expect(next?.offset).toBeGreaterThan(14);
        expect(await log.committed(`${own}forward.store`, `${own}deduped`, 0)).toBe(next?.offset);
      });
    },
    TIMEOUT_MS,
  );

  test.each<[string, (file: string) => void, string]>([
    ['windows.0.records', (file) => writeFileSync(file, readFileSync(file).subarray(1)), 'is damaged'],
    ['manifest.json', (file) => writeFileSync(file, readFileSync(file, 'utf8').replace('half', 'more')), 'is damaged'],
    ['silences.0.records', (file) => rmSync(file), 'no such file'],
  ])('with a bad %s is refused before Kafka is opened', async (name, spoil, cause) => {
    const bad = join(folder.path, name);
    cpSync(full, bad, { recursive: true });
    spoil(join(bad, 'kafka', name));
    const restoring = restore({ ...optionsOf(bad), openKafka: () => Promise.reject(new Error('opened')) });
    await expect(restoring).rejects.toThrow(name);
    await expect(restoring).rejects.toThrow(cause);
  });

  test(
    'replaces no topic unasked, nor while a process reads or writes',
    async () => {
      await expect(restore({ ...optionsOf(state), mayReplace: false })).rejects.toThrow('add --replace');
      await withLog(async (log) => {
        const group = `${prefix}later`;
        const member = await log.join({
          group,
          topics: [`${prefix}elections`],
          onClaim: ({ signal }) => whenAborted(signal),
        });
        await until(() => member.assignment().length > 0, { what: 'the claim' });
        await expect(restore(optionsOf(state))).rejects.toThrow(`the group "${group}" has a member`);
        await member.leave();
        const record = { topic: `${prefix}silences`, partition: 0, key: Buffer.from('later'), value: null };
        const writing = setInterval(() => void log.append([record]), 500);
        const restoring = restore(optionsOf(state)).finally(() => clearInterval(writing));
        await expect(restoring).rejects.toThrow(`something writes to "${prefix}silences"`);
      });
    },
    TIMEOUT_MS,
  );

  test(
    'of the state takes back a migration and what followed, keeps the earlier samples, and survives a kill',
    async () => {
      const samplesId = await withLog(async (log) => {
        await log.createTopics(settingsOf(prefix, ['instances']));
        const later = { partition: 0, key: Buffer.from('key 3'), value: Buffer.from('new'), headers: { samples: '1' } };
        await log.append(['deduped', 'silences', 'layout'].map((id) => ({ ...later, topic: prefix + id })));
        const position = { partition: 0, position: 15, progress: 'new' };
        await log.maintenance.setPosition({ ...position, group: `${prefix}forward.store`, topic: `${prefix}deduped` });
        await log.maintenance.setPosition({ ...position, group: `${prefix}later`, topic: `${prefix}elections` });
        return (await log.bounds(`${prefix}samples`, 0)).topicId;
      });
      await expect(restore(optionsOf(state))).rejects.toThrow(/forward.store" has yet to read .* --drop-undelivered/u);

      // This run ends after it has deleted the topics, and another leaves a transaction open in one of the new ones.
      const report = (text: string): void => {
        if (text.startsWith('restored')) throw new Error('killed');
      };
      await expect(restore({ ...optionsOf(state), mayDrop: true, report })).rejects.toThrow('killed');
      await withLog(async (log) => {
        const records = batchesOf(OFFSETS.deduped.map(recordAt), new Error('killed'));
        const filling = log.maintenance.fill({ topic: `${prefix}deduped`, partition: 0, start: 0, end: 0, records });
        await expect(filling).rejects.toThrow('killed');
        expect(await log.checkTopics(settingsOf(prefix, ['layout']))).toMatchObject([{ actual: 'CreateTime' }]);
      });
      await expect(backUpKafka(optionsOf(join(folder.path, 'half')), true)).rejects.toThrow('finish the restore');

      expect(await restore(optionsOf(state))).toMatchObject({ lost: [] });
      expect(await snapshot(prefix)).toEqual(before);
      expect(await withLog((log) => log.bounds(`${prefix}samples`, 0))).toMatchObject({ topicId: samplesId });
      expect(existsSync(join(state, 'kafka/held'))).toBe(false);
    },
    TIMEOUT_MS,
  );
});
