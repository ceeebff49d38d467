import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { thisProcess } from '@tandem/runtime/lifecycle';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { memoryDir, type TempDir } from '@tandem/testing';

import { type EmbeddedLog, openEmbeddedLog } from '../../src/embedded/index.ts';
import * as old from './lmdb/old-folder.ts';
import { readBack, sample, SAMPLES } from './support.ts';

const RECORDS = old.samples(8, 100);
let folder: TempDir;
let path: string;
const opened: EmbeddedLog[] = [];

beforeEach(() => {
  folder = memoryDir('read-only');
  path = join(folder.path, 'log');
});
afterEach(async () => {
  await Promise.all(opened.splice(0).map((log) => log.close()));
  await folder.remove();
});

async function open(access: 'read' | 'write'): Promise<EmbeddedLog> {
  const log = await openEmbeddedLog({ path, access, housekeepingMs: Infinity, segmentBytes: 1000 });
  opened.push(log);
  return log;
}

const files = (): string[] => readdirSync(path, { recursive: true, encoding: 'utf8' });

test('a reader creates no log, cannot write, and follows a writer that comes later', async () => {
  mkdirSync(path);
  const reader = await open('read');
  await expect(reader.createTopics([SAMPLES])).rejects.toThrow('for reading only');
  expect(files()).toEqual([]);
  const writer = await open('write');
  await writer.createTopics([SAMPLES]);
  for (const text of ['a', 'b', 'c']) await writer.append([sample(text, 2000)]);
  expect([...(await readBack(reader, SAMPLES.name)).texts.values()]).toEqual(['a', 'b', 'c']);
  expect(reader.damage()).toEqual([]);
});

test('a reader names a newest segment that is gone, and does not create it again', async () => {
  const writer = await open('write');
  await writer.createTopics([SAMPLES]);
  await writer.append([sample('lost')]);
  await writer.close();
  const newest = files().findLast((name) => name.endsWith('.log')) ?? '';
  rmSync(join(path, newest));
  const before = files();
  expect((await (await open('read')).verify()).damage[0]?.file).toBe(join(path, newest));
  expect(files()).toEqual(before);
});

test('a reader sees all of a conversion that was killed while it moved its files, and leaves it so', async () => {
  await old.writeOldFolder(path, RECORDS, 0);
  await old.withLog(path, () => Promise.resolve());
  mkdirSync(join(path, 'converted'));
  for (const name of files().filter((file) => file.endsWith('.log')))
    renameSync(join(path, name), join(path, 'converted', name));
  const before = files();
  expect(old.printed(await old.readAll(await open('read'), old.SAMPLES.name))).toEqual(old.printed(RECORDS));
  expect(files()).toEqual(before);
});

test('a writer refuses the older format, and a conversion warns while the old file is still whole', async () => {
  await old.writeOldFolder(path, RECORDS, 0);
  const bytes = (): Buffer => readFileSync(join(path, 'data.mdb'));
  const before = bytes();
  await expect(open('write')).rejects.toThrow('only a service converts it');
  const warnings: [string, boolean][] = [];
  const logger = {
    ...NO_LOGGER,
    warn: (_: object, text: string) => void warnings.push([text, before.equals(bytes())]),
  };
  opened.push(await openEmbeddedLog({ path, logger, housekeepingMs: Infinity }));
  expect(warnings).toEqual([[expect.stringContaining('older versions cannot open it'), true]]);
});

test('a reader does not copy the file that an older version is writing', async () => {
  await old.writeOldFolder(path, RECORDS, 0);
  old.writeFlag(path, thisProcess());
  await expect(open('read')).rejects.toThrow('an older version of Tandem is using it');
});
