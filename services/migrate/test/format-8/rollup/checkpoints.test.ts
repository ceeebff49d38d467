import { expect, test } from '@jest/globals';
import { type Checkpoint, decodeCheckpoint, NO_CHECKPOINT } from '@tandem/rollup/stored';
import { levelAt } from '@tandem/rules/lanes';

import { checkpointsStep } from '../../../src/format-8/rollup/checkpoints.ts';
import { oldProgressRecord } from '../../../src/format-8/rollup/old-records.ts';
import { oldLog } from '../../support/old-log.ts';

const ID = 'rules.yml;api;1f';

test.each<[name: string, text: string, fields: Partial<Checkpoint>]>([
  ['kind', 'progress', {}],
  ['alerts', '[["rules.yml;api",60000]]', { snapshotsMs: new Map([['rules.yml;api', 60_000]]) }],
  ['added-groups', 'rules.yml%3Bnew+one=120000', { addedMs: new Map([['rules.yml;new one', 120_000]]) }],
  ['went-back', '17:59999', { wentBack: { offset: 17, timeMs: 59_999 } }],
  ['begun', '0:', { begunMs: new Map() }],
  [
    'begun',
    '0:aaaaaabbbbbb,60000:cccccc',
    { begunMs: new Map(Object.entries({ aaaaaa: -Infinity, bbbbbb: -Infinity, cccccc: 60_000 })) },
  ],
  ['silent-tenants', 'a%3Ab:10:20', { silentTenants: [{ tenant: 'a:b', firstMs: 10, lastMs: 20 }] }],
  [
    'waits',
    `{"${ID}":[["a","backlog","eu"]]}`,
    { waits: new Map([[ID, [{ lane: 'a', reason: 'backlog', cluster: 'eu' }]]]) },
  ],
  [
    'lanes',
    `{"names":["slow"],"sets":[[0]],"groups":{"${ID}":[120000,[[60000,0]]]}}`,
    { positions: new Map([[ID, { atMs: 120_000, behind: new Map([['slow', 60_000]]) }]]) },
  ],
])('a checkpoint with the header %s: %s is repeated once, with its time', async (name, text, fields) => {
  let nowMs = 1000;
  const old = await oldLog({}, () => nowMs);
  const { value } = oldProgressRecord.encode({ groups: { [ID]: 60_000 } });
  const headers = { kind: 'progress', [name]: text };
  await old.log.append([{ topic: old.topic('rollups'), partition: 1, key: null, value, headers }]);
  nowMs = 9000;
  await old.migrate(checkpointsStep);
  await old.migrate(checkpointsStep);
  const [, ...copies] = await old.records('rollups', 1);
  const positions = new Map([[ID, levelAt(60_000)]]);
  expect(copies.map(decodeCheckpoint)).toEqual([{ ...NO_CHECKPOINT, positions, ...fields, writtenAtMs: 1000 }]);
  expect(await old.records('rollups', 0)).toEqual([]);
});
