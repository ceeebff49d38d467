import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { thisProcess } from '@tandem/runtime/lifecycle';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { memoryDir, testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { convertLmdb } from '../../../src/format-8/lmdb/convert.ts';
import { signpost } from '../../../src/format-8/lmdb/signpost.ts';
import {
  NOW_MS,
  openLmdb,
  printed,
  readAll,
  SAMPLES,
  samples,
  SILENCE_RECORDS,
  SILENCES,
  START,
  withLog,
  writeFlag,
  writeOldFolder,
} from './old-folder.ts';

const RECORDS = samples(40, 9000);
const ELSEWHERE = { pid: 1, began: '1', scope: 'another container' };
const dir = memoryDir('convert');
let whole: Buffer;
let folders = 0;

beforeAll(async () => {
  await writeOldFolder(join(dir.path, 'original'), RECORDS, 10);
  whole = readFileSync(join(dir.path, 'original', 'data.mdb'));
});
afterAll(() => dir.remove());

function oldFolder(bytes = whole): string {
  const path = join(dir.path, String(folders++));
  mkdirSync(path);
  writeFileSync(join(path, 'data.mdb'), bytes);
  return path;
}

async function expectWhole(path: string): Promise<void> {
  await withLog(path, async (log) => {
    expect(printed(await readAll(log, SAMPLES.name))).toEqual(printed(RECORDS));
    expect(log.damage()).toEqual([]);
  });
}

test('a folder of format 1 opens with its records, bounds, topics, offsets and seals', async () => {
  const path = oldFolder();
  await withLog(path, async (log) => {
    expect(printed(await readAll(log, SILENCES.name))).toEqual(printed(SILENCE_RECORDS));
    expect(await log.checkTopics([SAMPLES, SILENCES])).toEqual([]);
    const each = <T>(ask: (partition: number) => Promise<T>): Promise<T[]> => Promise.all([0, 1, 2].map(ask));
    expect(await each((partition) => log.bounds(SAMPLES.name, partition))).toEqual([
      { start: START, end: START + 40 },
      { start: 55, end: 55 },
      { start: 0, end: 0 },
    ]);
    expect(await log.bounds(SILENCES.name, 0)).toEqual({ start: 0, end: 9 });
    expect(await each((partition) => log.committed('forward', SAMPLES.name, partition))).toEqual([110, 55, undefined]);
    expect(await each((partition) => log.committedProgress('forward', SAMPLES.name, partition))).toEqual([
      { position: 110, progress: '{"sent":1}' },
      undefined,
      undefined,
    ]);
    expect(await log.offsetAt(SAMPLES.name, 0, NOW_MS - 5000)).toBe(START + 35);
    const record = { partition: 1, key: null, value: Buffer.from('new') };
    expect(await log.append([{ ...record, topic: SAMPLES.name }])).toMatchObject([{ offset: 55 }]);
    await expect(log.append([{ ...record, topic: SILENCES.name, partition: 0 }])).rejects.toThrow('sealed');
  });
  await expectWhole(path);
  expect(await withLog(path, (log) => log.bounds(SAMPLES.name, 1))).toEqual({ start: 55, end: 56 });
});

test.each(['read', 'write'] as const)(
  'the driver refuses to %s a folder that is not converted, and leaves it',
  async (access) => {
    const path = oldFolder();
    const before = readdirSync(path);
    await expect(openEmbeddedLog({ path, access })).rejects.toThrow('run "tandem migrate"');
    expect(readdirSync(path)).toEqual(before);
  },
);

test('a folder that has only the signpost opens as a new log', async () => {
  const path = oldFolder(signpost());
  expect(await withLog(path, (log) => Promise.resolve(log.damage()))).toEqual([]);
});

test('an old version finds a newer format in a converted folder', async () => {
  const path = oldFolder();
  await withLog(path, (log) => log.ping());
  const { root, table } = openLmdb(path);
  expect(table('meta').get(Buffer.from('format'))?.readUInt32BE(0)).toBe(2);
  await root.close();
});

test('of several conversions at once, one does the work', async () => {
  const path = oldFolder();
  const messages: string[] = [];
  const logger: Logger = { ...NO_LOGGER, info: (_, message) => messages.push(message) };
  await Promise.all([1, 2, 3].map(() => convertLmdb(path, logger)));
  expect(messages.filter((message) => message === 'converted the log')).toHaveLength(1);
  await expectWhole(path);
});

test('a conversion that was taken for dead does no harm when it goes on', async () => {
  const path = oldFolder();
  let second: Promise<void> | undefined;
  const info = (): void => {
    if (second !== undefined) return;
    rmSync(join(path, 'turnstile'), { recursive: true });
    second = convertLmdb(path, NO_LOGGER);
  };
  await convertLmdb(path, { ...NO_LOGGER, info });
  await second;
  await expectWhole(path);
});

describe('a process of an old version', () => {
  test('that runs is named, and the folder stays as it is', async () => {
    const path = oldFolder();
    writeFlag(path, thisProcess());
    await expect(convertLmdb(path, NO_LOGGER)).rejects.toThrow(`is using it (process ${process.pid}). Stop all`);
    expect(readFileSync(join(path, 'data.mdb')).equals(whole)).toBe(true);
    expect(readdirSync(join(path, 'turnstile'))).toHaveLength(1);
  });

  test('in another container is noticed by its commits', async () => {
    const path = oldFolder();
    const flag = writeFlag(path, ELSEWHERE);
    const commit = (): void => utimesSync(flag, new Date(), new Date(Date.now() + 1000));
    await expect(convertLmdb(path, { ...NO_LOGGER, info: commit })).rejects.toThrow('process 1 of another container');
  });

  test('that was killed is not waited for', async () => {
    const path = oldFolder();
    writeFlag(path, { ...thisProcess(), began: '0' });
    utimesSync(writeFlag(path, ELSEWHERE), 0, 0);
    await expectWhole(path);
  });
});

test('an old file that is copied into a converted folder replaces nothing', async () => {
  const path = oldFolder();
  await convertLmdb(path, NO_LOGGER);
  cpSync(join(dir.path, 'original'), path, { recursive: true });
  await expect(convertLmdb(path, NO_LOGGER)).rejects.toThrow('the folder holds two logs');
  writeFileSync(join(path, 'data.mdb'), '');
  await expectWhole(path);
});

describe('a damaged file', () => {
  test('that is empty is named in the log and stays on record', async () => {
    const path = oldFolder(Buffer.alloc(0));
    const errors: unknown[] = [];
    await convertLmdb(path, { ...NO_LOGGER, error: (fields, message) => errors.push([fields['file'], message]) });
    expect(errors).toEqual([[join(path, 'data.mdb'), expect.stringContaining('was empty')]]);
    const damage = await withLog(path, (log) => Promise.resolve(log.damage()));
    expect(damage).toMatchObject([{ file: expect.stringMatching(/data\.mdb\.damaged$/) }]);
  });

  test.each([
    ['the first page of a record', 0],
    ['a later page of a record', 1],
  ])('without %s loses that record alone, and is kept', async (_, page) => {
    const at = (Math.floor(whole.indexOf('value 21,') / 4096) + page) * 4096;
    const damaged = Buffer.from(whole).fill(0, at, at + 4096);
    const path = oldFolder(damaged);
    await withLog(path, async (log) => {
      expect(printed(await readAll(log, SAMPLES.name))).toEqual(printed(RECORDS.toSpliced(21, 1)));
      const lost = log.damage().flatMap((damage) => damage.lost ?? []);
      expect(lost).toEqual([{ topic: SAMPLES.name, partition: 0, from: START + 21, to: START + 22 }]);
    });
    expect(readFileSync(join(path, 'data.mdb.damaged')).equals(damaged)).toBe(true);
  });

  test('without its list of topics counts the records that it cannot place', async () => {
    const at = Math.floor(whole.indexOf('"firstId"') / 4096) * 4096;
    const damage = await withLog(oldFolder(Buffer.from(whole).fill(0, at, at + 4096)), (log) =>
      Promise.resolve(log.damage()),
    );
    expect(damage.at(-1)?.description).toContain('42 records are lost with the names of their topics');
  });

  test('without its first pages still gives all records and offsets', async () => {
    await withLog(oldFolder(Buffer.from(whole).fill(0, 0, 8192)), async (log) => {
      expect(printed(await readAll(log, SAMPLES.name))).toEqual(printed(RECORDS));
      expect(await log.committed('forward', SAMPLES.name, 0)).toBe(110);
      expect(log.damage()).toHaveLength(1);
    });
  });

  test('that is cut or lacks pages gives only right records, and all of them or a report', async () => {
    const right = new Set(printed(RECORDS));
    const property = fc.property(fc.nat(whole.length / 4096 - 1), fc.nat(3), async (page, pages) => {
      const at = page * 4096;
      const end = Math.min(at + pages * 4096, whole.length);
      await withLog(
        oldFolder(pages === 0 ? whole.subarray(0, at) : Buffer.from(whole).fill(0, at, end)),
        async (log) => {
          const hasTopic = (await log.checkTopics([SAMPLES])).length === 0;
          const read = hasTopic ? printed(await readAll(log, SAMPLES.name)) : [];
          expect(read.filter((record) => !right.has(record))).toEqual([]);
          expect(read.length === right.size || log.damage().length > 0).toBe(true);
        },
      );
    });
    await fc.assert(property, { numRuns: testRuns(25) });
  });
});
