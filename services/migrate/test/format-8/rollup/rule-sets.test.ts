import { expect, test } from '@jest/globals';
import { StoredSets } from '@tandem/rule-sources';

import { oldRuleSetRecord } from '../../../src/format-8/rollup/old-records.ts';
import { ruleSetsStep } from '../../../src/format-8/rollup/rule-sets.ts';
import { oldLog } from '../../support/old-log.ts';

test('rule sets keep their last good text and the names of renamed groups, without a warning', async () => {
  const old = await oldLog();
  const topic = old.topic('rule-sets');
  const plain = { name: 'a', origin: '*', tenant: 't', isPerCluster: true, text: 'good', problem: 'broken now' };
  const storedNames = { 'b;new': { file: 'c', name: 'old' } };
  const renamed = oldRuleSetRecord.encode({ ...plain, name: 'b' }).value;
  await old.log.append([
    { topic, partition: 0, key: Buffer.from('a'), ...oldRuleSetRecord.encode(plain) },
    {
      topic,
      partition: 0,
      key: Buffer.from('b'),
      value: renamed,
      headers: { 'stored-names': JSON.stringify(storedNames) },
    },
  ]);
  const warnings: unknown[] = [];
  const logger = { warn: (fields: unknown): void => void warnings.push(fields) };
  const sets = new StoredSets({ log: await old.migrate(ruleSetsStep), topic, logger });
  expect(await sets.load(old.signal)).toEqual([
    { ...plain, storedNames: {} },
    { ...plain, name: 'b', storedNames },
  ]);
  expect(warnings).toEqual([]);
});
