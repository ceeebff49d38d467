import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { tempDir } from '@tandem/testing';

import { findLeftoverLog } from '../../src/setup/leftover-log.ts';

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
