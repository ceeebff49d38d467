import { describe, expect, test } from '@jest/globals';
import { rollupProgressRecord } from '@tandem/records';

import type { Checkpoint } from '../src/checkpoint/checkpoint.ts';
import { decodeCheckpoint, encodeCheckpoint, NO_CHECKPOINT } from '../src/checkpoint/format.ts';

const ID = 'rules.yml;api;1f';
const BARE = rollupProgressRecord.encode({ groups: {} });

/** The texts are what released versions write and read. A new field gets a row. */
const FIELDS: readonly (readonly [name: string, text: string, field: Partial<Checkpoint>])[] = [
  ['alerts', '[["rules.yml;api",60000]]', { snapshotsMs: new Map([['rules.yml;api', 60_000]]) }],
  ['added-groups', 'rules.yml%3Bnew+one=120000', { addedMs: new Map([['rules.yml;new one', 120_000]]) }],
  ['went-back', '17:59999', { wentBack: { offset: 17, timeMs: 59_999 } }],
  ['begun', '0:', { begunMs: new Map() }],
  [
    'begun',
    '0:aaaaaabbbbbb,60000:cccccc',
    {
      begunMs: new Map([
        ['aaaaaa', -Infinity],
        ['bbbbbb', -Infinity],
        ['cccccc', 60_000],
      ]),
    },
  ],
  [
    'silent-tenants',
    'default:10:20,a%3Ab:10:10',
    {
      silentTenants: [
        { tenant: 'default', firstMs: 10, lastMs: 20 },
        { tenant: 'a:b', firstMs: 10, lastMs: 10 },
      ],
    },
  ],
  [
    'waits',
    `{"${ID}":[["a","watermark","eu"]]}`,
    { waits: new Map([[ID, [{ lane: 'a', reason: 'watermark', cluster: 'eu' }]]]) },
  ],
];

describe.each(FIELDS)('the header %s with the text %s', (name, text, field) => {
  const headers = { ...BARE.headers, [name]: text };

  test('is written, and no other', () => {
    expect(encodeCheckpoint({ ...NO_CHECKPOINT, ...field }).headers).toEqual(headers);
  });

  test('is read', () => {
    const read = decodeCheckpoint({ value: BARE.value, headers, timestampMs: 5 });
    expect(read).toEqual({ ...NO_CHECKPOINT, ...field, writtenAtMs: 5 });
  });
});

test('a release without lanes sees the slowest lane, and a later one all of them', () => {
  const positions = new Map([[ID, { atMs: 120_000, behind: new Map([['slow', 60_000]]) }]]);
  const record = { ...encodeCheckpoint({ ...NO_CHECKPOINT, positions }), timestampMs: 5 };
  expect(rollupProgressRecord.decode(record)).toMatchObject({ value: { groups: { [ID]: 60_000 } } });
  expect(decodeCheckpoint(record).positions).toEqual(positions);
});

test('silent tenants that do not fit into a record are left out, the last ones first', () => {
  const silentTenants = Array.from({ length: 50_000 }, (_, at) => ({ tenant: `t${at}`, firstMs: 1, lastMs: 2 }));
  const record = { ...encodeCheckpoint({ ...NO_CHECKPOINT, silentTenants }), timestampMs: 5 };
  const read = decodeCheckpoint(record).silentTenants;
  expect(JSON.stringify(record.headers).length).toBeLessThan(300_000);
  expect(read.length).toBeGreaterThan(20_000);
  expect(read).toEqual(silentTenants.slice(0, read.length));
});

test.each([
  ['is empty', undefined],
  ['ends with another record', { value: new Uint8Array(1), headers: { kind: 'federated' }, timestampMs: 5 }],
])('a partition that %s has no checkpoint', (_, last) => {
  expect(decodeCheckpoint(last)).toEqual(NO_CHECKPOINT);
});
