import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { leaveMark, LEFT_BEHIND_MARK } from '@tandem/admin/log/storage-folder';
import { topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { tempDir } from '@tandem/testing';

import { findLeftoverLog, hasUndeliveredSamples } from '../../src/setup/leftover-log.ts';

const folder = tempDir('leftover');
afterAll(() => folder.remove());

test('a folder counts as a log once it has topics, and as current only with recent records', async () => {
  const config = { storage: { path: folder.path } };
  expect(await findLeftoverLog(config)).toBeUndefined();
  const log = await openEmbeddedLog({ path: join(folder.path, 'log') });
  try {
    expect(await findLeftoverLog(config)).toBeUndefined();
    await log.createTopics(topicSettings({ prefix: '', partitions: 1 }));
    await log.append([{ topic: 'samples', partition: 0, key: null, value: new Uint8Array(1) }]);
  } finally {
    await log.close();
  }
  expect(await findLeftoverLog(config, Date.now() - 3_600_000)).toEqual({ isCurrent: true });
  expect(await findLeftoverLog(config, Date.now() + 3_600_000)).toEqual({ isCurrent: false });
});

test.each([
  ['a store has yet to read samples', 'forward.store', 0, true],
  ['it has only a watermark left', 'forward.store', 1, false],
  ['only the rules have yet to read samples', 'rollup', 0, false],
])('if %s (%s at %i), whether samples are undelivered is %s', async (_, group, position, isUndelivered) => {
  const config = { storage: { path: join(folder.path, `${group}-${position}`) } };
  const log = await openEmbeddedLog({ path: join(config.storage.path, 'log') });
  await log.createTopics(topicSettings({ prefix: '', partitions: 1 }));
  const record = { topic: 'deduped', partition: 0, key: null, value: new Uint8Array(1) };
  await log.append([{ ...record, headers: { samples: '3' } }, record]);
  const committed = Promise.withResolvers<unknown>();
  await log.join({ group, topics: ['deduped'], onClaim: (claim) => claim.commit(position).then(committed.resolve) });
  await committed.promise;
  await log.close();
  expect(await hasUndeliveredSamples(config)).toBe(isUndelivered);
  leaveMark(config.storage.path, LEFT_BEHIND_MARK);
  expect(await hasUndeliveredSamples(config)).toBe(false);
});
