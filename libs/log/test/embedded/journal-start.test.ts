import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { newSegmentName } from '../../src/embedded/files/folder.ts';
import { openEmbeddedLog } from '../../src/embedded/index.ts';

const TOPICS = [{ name: 'first', partitions: 1, policy: 'delete', maxRecordBytes: 1000 }] as const;

test('a new log is whole although another process is preparing its first commit', async () => {
  const directory = tempDir('log-start');
  const { path } = directory;
  await (await openEmbeddedLog({ path, housekeepingMs: Infinity })).close();
  // A writer creates the segment that is to follow before it commits.
  writeFileSync(join(path, newSegmentName(1, 'log')), '');
  const log = await openEmbeddedLog({ path, housekeepingMs: Infinity });
  await log.createTopics(TOPICS);
  const found = { mismatches: await log.checkTopics(TOPICS), damage: log.damage() };
  await log.close();
  await directory.remove();
  expect(found).toEqual({ mismatches: [], damage: [] });
});
