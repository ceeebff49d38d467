import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { memoryDir, type TempDir } from '@tandem/testing';

import { type EmbeddedLog, openEmbeddedLog } from '../../src/embedded/index.ts';
import { readBack, sample, SAMPLES } from './support.ts';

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
