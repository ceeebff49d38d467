import { expect, test } from '@jest/globals';
import { readOfferedSettings } from '@tandem/dedup';
import { activeSettingsRecord, settingsKey } from '@tandem/records';

import { settingsStep } from '../../../src/format-8/dedup/settings.ts';
import { oldLog } from '../../support/old-log.ts';

test('a partition with the old settings gets the configured ones once, before any new sample', async () => {
  const old = await oldLog();
  const changes = [{ instance: 'old', readAtMs: 1000, hash: 'old', json: '{}', fromOffset: 0 }];
  const stored = activeSettingsRecord.encode({ changes });
  await old.log.append([{ topic: 'tandem.clusters', partition: 1, key: settingsKey('samples'), ...stored }]);
  await settingsStep.run(old);
  await settingsStep.run(old);
  expect(await old.records('samples', 0)).toEqual([]);
  expect((await old.records('samples', 1)).map(readOfferedSettings)).toMatchObject([
    { readAtMs: 1001, settings: { outOfOrder: { rule: 'pass' } } },
  ]);
});
