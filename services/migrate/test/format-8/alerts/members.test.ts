import { expect, test } from '@jest/globals';
import { readToBarrier } from '@tandem/log';
import { AvroRecord, memberRecord } from '@tandem/records';
import { long, stored, string } from '@tandem/records/shapes';

import { membersStep } from '../../../src/format-8/alerts/members.ts';
import { oldLog } from '../../support/old-log.ts';

const NAMES = { name: string, life: string, address: string, configHash: string, version: string };
const oldMember = new AvroRecord(stored('Member', 'a778520824be06ec', { ...NAMES, startedAtMs: long, sentAtMs: long }));

test('an instance that was killed before the migration has left, and no reader meets its old heartbeat', async () => {
  const old = await oldLog();
  const topic = old.topic('members');
  const member = { name: 'a', life: '1', address: '', configHash: '', version: '', sentAtMs: 1 };
  await old.log.append([
    { topic, partition: 0, key: Buffer.from('main/a'), ...oldMember.encode({ ...member, startedAtMs: 0 }) },
    { topic, partition: 0, key: Buffer.from('main/b'), ...memberRecord.encode({ ...member, apiUrl: null }) },
  ]);
  const log = await old.migrate(membersStep);
  const seen: string[] = [];
  await readToBarrier(log, { topic, partition: 0, signal: old.signal }, 0, ({ key, value }) =>
    seen.push(`${Buffer.from(key ?? []).toString()} ${value === null ? 'has left' : 'is there'}`),
  );
  expect(seen).toEqual(['main/b is there', 'main/a has left']);
});
