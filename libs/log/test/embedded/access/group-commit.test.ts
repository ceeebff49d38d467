import { afterEach, expect, test } from '@jest/globals';
import { tempDir, type TempDir } from '@tandem/testing';

import { openEmbeddedLog } from '../../../src/embedded/index.ts';
import type { Log } from '../../../src/log.ts';

const HOUR_MS = 3_600_000;
const topic = 'shared';

let directory: TempDir;
let log: Log;
/** The log reads its clock once per commit. */
let commits: number;

async function open(gatherMs: number): Promise<void> {
  directory = tempDir('log-group-commit');
  // Housekeeping would read the clock and commit, too.
  log = await openEmbeddedLog({ path: directory.path, gatherMs, housekeepingMs: Infinity, now: () => ++commits });
  await log.createTopics([{ name: topic, partitions: 1, policy: 'delete', maxRecordBytes: 10_000_000 }]);
  commits = 0;
}

afterEach(async () => {
  await log.close();
  await directory.remove();
});

function append(bytes = 1): Promise<unknown> {
  return log.append([{ topic, partition: 0, key: null, value: Buffer.alloc(bytes) }]);
}

test('a lone writer never waits for others', async () => {
  await open(HOUR_MS);
  for (let i = 0; i < 3; i++) await append();
  expect(commits).toBe(3);
});

test('writers that shared a commit share the next one, although they come back at different times', async () => {
  await open(HOUR_MS);
  await Promise.all([append(), append()]);
  const early = append();
  // A commit that had begun would take its jobs within these turns.
  for (let turn = 0; turn < 5000; turn++) await new Promise(setImmediate);
  await Promise.all([early, append()]);
  expect(commits).toBe(2);
});

test('a writer goes on alone if the others do not come back', async () => {
  await open(20);
  await Promise.all([append(), append()]);
  await append();
  expect(commits).toBe(2);
});

test('a full transaction does not wait', async () => {
  await open(HOUR_MS);
  await Promise.all([append(), append()]);
  await append(9_000_000);
  expect(commits).toBe(2);
});
