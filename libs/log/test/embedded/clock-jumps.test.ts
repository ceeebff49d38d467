import { describe, expect, test } from '@jest/globals';
import { tempDir, until } from '@tandem/testing';

import { openEmbeddedLog } from '../../src/embedded/index.ts';
import type { Log } from '../../src/log.ts';

const MINUTE = 60_000;
const START_MS = 1_700_000_000_000;
const topic = 'kept';

test.each(['running', 'stopped'])(
  'a clock that leaps days ahead while the log is %s expires nothing that a consumer may need',
  async (when) => {
    const directory = tempDir('log-clock');
    let nowMs = START_MS;
    const needs = (name: string) => ({
      groups: name === 'undelivered' ? ['away'] : [],
      keepMs: name === 'read-again' ? 5 * MINUTE : 0,
    });
    const open = (): Promise<Log> =>
      openEmbeddedLog({
        path: directory.path,
        now: () => nowMs,
        housekeepingMs: 5,
        needs,
      });
    let log = await open();
    const names = ['undelivered', 'read-again', 'silences', 'spent'];
    const starts = (): Promise<number[]> => Promise.all(names.map(async (name) => (await log.bounds(name, 0)).start));
    const append = (): Promise<unknown> =>
      log.append(
        names.map((name) => ({ topic: name, partition: 0, key: Buffer.from(`${nowMs}`), value: Buffer.from('x') })),
      );
    try {
      await log.createTopics(
        names.map((name) => ({
          name,
          partitions: 1,
          maxRecordBytes: 1000,
          ...(name === 'silences' ? { policy: 'compact' } : { policy: 'delete', retentionMs: 60 * MINUTE }),
        })),
      );
      await append();
      if (when === 'stopped') await log.close();
      nowMs += 3 * 1440 * MINUTE;
      if (when === 'stopped') log = await open();
      await append();
      await until(async () => (await starts()).at(-1) === 1, { what: 'the spent record to expire' });
      expect(await starts()).toEqual([0, 0, 0, 1]);
    } finally {
      await log.close();
      await directory.remove();
    }
  },
);

describe.each([365 * 1440, -365 * 1440])('after the clock was off by %d minutes for one record', (wrong) => {
  test('append times, look-ups and retention are right again', async () => {
    const directory = tempDir('log-clock');
    let nowMs = START_MS;
    const open = (housekeepingMs: number): Promise<Log> =>
      openEmbeddedLog({ path: directory.path, now: () => nowMs, housekeepingMs });
    let log = await open(3_600_000);
    try {
      await log.createTopics([
        { name: topic, partitions: 1, policy: 'delete', maxRecordBytes: 1000, retentionMs: 10 * MINUTE },
      ]);
      const minutes = [0, 1, 2, 3 + wrong, 4, 5, 6, 7];
      for (const minute of minutes) {
        nowMs = START_MS + minute * MINUTE;
        await log.append([{ topic, partition: 0, key: null, value: Buffer.from('x') }]);
      }
      await log.close();
      log = await open(5);
      const times: number[] = [];
      for await (const { records } of log.read({ topic, partition: 0, from: 0, until: minutes.length }))
        times.push(...records.map(({ timestampMs }) => (timestampMs - START_MS) / MINUTE));
      expect(times).toEqual(minutes);
      const found = await Promise.all([1, 2, 5, 8].map((minute) => log.offsetAt(topic, 0, START_MS + minute * MINUTE)));
      expect(found).toEqual([1, 2, 5, 8]);
      await until(
        async () => {
          nowMs = Math.min(nowMs + 3000, START_MS + 15.5 * MINUTE);
          return (await log.bounds(topic, 0)).start === 6;
        },
        { what: 'six records to expire', intervalMs: 1 },
      );
    } finally {
      await log.close();
      await directory.remove();
    }
  });
});
