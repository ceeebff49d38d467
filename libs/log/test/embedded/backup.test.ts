import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { tempDir, type TempDir } from '@tandem/testing';

import { type EmbeddedLog, openEmbeddedLog } from '../../src/embedded/index.ts';
import { claimSamples, readBack, sample, SAMPLES, state, STATE } from './support.ts';

let directory: TempDir;
let log: EmbeddedLog;

beforeEach(async () => {
  directory = tempDir('log-backup');
  log = await openEmbeddedLog({ path: join(directory.path, 'log'), segmentBytes: 20_000, housekeepingMs: 1 });
  await log.createTopics([{ ...SAMPLES, retentionBytes: 100_000 }, STATE]);
});

afterEach(async () => {
  await log.close();
  await directory.remove();
});

test('a backup has the log as of one commit, while others write and clean', async () => {
  const claim = await claimSamples(log, 'group');
  const stop = new AbortController();
  let count = 0;
  const step = async (): Promise<void> => {
    count += 1;
    await claim.commit(count, [sample(`${count}`, 5000), state('count', `${count}`, 5000)]);
  };
  while (count < 30) await step();
  const writing = (async () => {
    while (!stop.signal.aborted) await step();
  })();
  const folders = ['a', 'b', 'c', 'd'].map((name) => join(directory.path, name));
  for (const folder of folders) expect((await log.backup(folder)).damage).toEqual([]);
  stop.abort();
  await writing;
  for (const path of folders) {
    const copy = await openEmbeddedLog({ path, housekeepingMs: Infinity });
    const position = String(await copy.committed('group', SAMPLES.name, 0));
    const { texts, lost } = await readBack(copy, SAMPLES.name);
    const counts = [...(await readBack(copy, STATE.name)).texts.values()];
    expect({ last: [...texts.values()].at(-1), counts, lost }).toEqual({
      last: position,
      counts: [position],
      lost: [],
    });
    expect((await claimSamples(copy, 'group')).position).toBe(Number(position));
    await copy.close();
  }
});

test('a backup without the samples keeps the state and the offsets, and leaves no consumer behind', async () => {
  await (await claimSamples(log, 'group')).commit(0, []);
  await log.append([sample('dropped'), state('silence', 'kept')]);
  const path = join(directory.path, 'copy');
  expect(await log.backup(path, { without: (topic) => topic === SAMPLES.name })).toMatchObject({ records: 1 });
  const copy = await openEmbeddedLog({ path });
  expect(await copy.bounds(SAMPLES.name, 0)).toEqual({ start: 1, end: 1 });
  expect(await copy.committed('group', SAMPLES.name, 0)).toBe(1);
  expect([...(await readBack(copy, STATE.name)).texts.values()]).toEqual(['kept']);
  await copy.close();
});

test('a backup never writes into a folder that has files', async () => {
  writeFileSync(join(directory.path, 'notes'), '');
  await expect(log.backup(directory.path)).rejects.toThrow('the folder is not empty');
});
