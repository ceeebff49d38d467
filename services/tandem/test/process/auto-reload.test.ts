import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { filesMatching } from '@tandem/admin/glob';
import { projectVolume, tempDir, type TempDir } from '@tandem/testing';

import { FilePoller } from '../../src/process/auto-reload.ts';

const FILES = { 'a.yml': 'a', 'b.yml': 'b', 'notes.txt': 'n' };
let dir: TempDir;
let reloads: number;
let isValid: boolean;

beforeEach(() => {
  dir = tempDir('auto-reload');
  projectVolume(dir.path, FILES);
  reloads = 0;
  isValid = true;
});
afterEach(() => dir.remove());

async function startPoller(pattern = '*.yml', loadedAfterMs = Infinity): Promise<FilePoller> {
  const poller = new FilePoller(
    {
      files: () => filesMatching([join(dir.path, pattern)]),
      reload: () => {
        reloads++;
        return Promise.resolve(isValid ? { ok: true, applied: [], restart: [] } : { ok: false, problem: 'invalid' });
      },
    },
    loadedAfterMs,
  );
  await poller.poll();
  return poller;
}

async function reloadsAfter(polls: number, poller: FilePoller): Promise<number> {
  for (let done = 0; done < polls; done++) await poller.poll();
  return reloads;
}

test.each<[string, string, Record<string, string>, number]>([
  ['a changed file', '*.yml', { ...FILES, 'b.yml': 'c' }, 1],
  ['a new match', '*.yml', { ...FILES, 'c.yml': '' }, 1],
  ['a removed match', '*.yml', { 'a.yml': 'a' }, 1],
  ['a renamed match', '*.yml', { 'a.yml': 'a', 'c.yml': 'b' }, 1],
  ['a new file in a folder', '.', { ...FILES, 'c.yml': 'c' }, 1],
  ['the same contents', '*', FILES, 0],
  ['a change to another file', '*.yml', { ...FILES, 'notes.txt': 'm' }, 0],
])('a volume that is swapped for one with %s, watched as %s', async (_title, pattern, files, expected) => {
  const poller = await startPoller(pattern);
  projectVolume(dir.path, files);
  expect(await reloadsAfter(4, poller)).toBe(expected);
});

test('a file is not loaded while it is being written', async () => {
  const poller = await startPoller();
  for (const text of ['', 'half', 'half and the rest']) {
    writeFileSync(join(dir.path, 'a.yml'), text);
    expect(await reloadsAfter(1, poller)).toBe(0);
  }
  expect(await reloadsAfter(1, poller)).toBe(1);
});

test('a failed reload is repeated, and the old contents are loaded again when they return', async () => {
  const poller = await startPoller();
  isValid = false;
  projectVolume(dir.path, { 'a.yml': 'broken' });
  expect(await reloadsAfter(3, poller)).toBe(2);
  isValid = true;
  projectVolume(dir.path, FILES);
  expect(await reloadsAfter(4, poller)).toBe(3);
});

test('a file that changed during the start is loaded', async () => {
  expect(await reloadsAfter(3, await startPoller('*.yml', 0))).toBe(1);
});

test('a file that cannot be read any more is left for the reload to report', async () => {
  const poller = await startPoller();
  rmSync(join(dir.path, '..data'));
  mkdirSync(join(dir.path, '..data'));
  expect(await reloadsAfter(2, poller)).toBe(1);
});

test('polls that overlap count as one', async () => {
  const poller = await startPoller();
  projectVolume(dir.path, { 'a.yml': 'c' });
  await Promise.all([poller.poll(), poller.poll(), poller.poll()]);
  expect(reloads).toBe(0);
});

test('a malformed pattern is left for the reload to report', async () => {
  expect(await reloadsAfter(1, await startPoller('['))).toBe(1);
});
