import { expect, test } from '@jest/globals';
import type { Position } from '@tandem/rules/lanes';

import type { Checkpoint, StoredCheckpoint } from '../src/checkpoint/checkpoint.ts';
import { decodeCheckpoint, encodeCheckpoint, NO_CHECKPOINT } from '../src/checkpoint/format.ts';

const ID = 'rules.yml;api;1f';

function roundTrip(fields: Partial<Checkpoint>, writtenAtMs?: number): StoredCheckpoint {
  const record = encodeCheckpoint({ ...NO_CHECKPOINT, ...fields }, writtenAtMs);
  expect(record.value?.length).toBeLessThan(400_000);
  return decodeCheckpoint({ ...record, timestampMs: 5 });
}

function behindAt(times: Readonly<Record<string, number>>): Position {
  return { atMs: 120_000, behind: new Map(Object.entries(times)) };
}

test.each<[string, Partial<Checkpoint>]>([
  [
    'its positions',
    {
      positions: new Map([
        [ID, behindAt({ a: 0, b: 60_000, c: 0 })],
        ['x;y;2', behindAt({ b: 0 })],
      ]),
    },
  ],
  ['the times of its snapshots', { snapshotsMs: new Map([['rules.yml;api', 60_000]]) }],
  ['its added groups', { addedMs: new Map([['rules.yml;new one', 120_000]]) }],
  ['where it went back', { wentBack: { offset: 17, timeMs: 59_999 } }],
  ['that nothing has begun', { begunMs: new Map() }],
  ['its beginnings', { begunMs: new Map(Object.entries({ aaaaaa: -Infinity, bbbbbb: 60_000, cccccc: -Infinity })) }],
  ['its silent tenants', { silentTenants: [{ tenant: 'a:b', firstMs: 10, lastMs: 20 }] }],
  ['its waits', { waits: new Map([[ID, [{ lane: 'a', reason: 'watermark', cluster: 'eu' }]]]) }],
])('a checkpoint keeps %s', (_, fields) => {
  expect(roundTrip(fields)).toEqual({ ...NO_CHECKPOINT, ...fields, writtenAtMs: 5 });
});

test('a copy has the time of its original', () => {
  expect(roundTrip({}, 3).writtenAtMs).toBe(3);
});

test('500 groups that wait for the same 1,000 clusters fit into a record', () => {
  const position = behindAt(Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`t\n${at}`, 0])));
  const positions = new Map(Array.from({ length: 500 }, (_, at) => [`f;g;${at}`, position]));
  expect(roundTrip({ positions }).positions.get('f;g;499')).toEqual(position);
});

test('silent tenants that do not fit into a record are left out, the last ones first', () => {
  const silentTenants = Array.from({ length: 50_000 }, (_, at) => ({ tenant: `t${at}`, firstMs: 1, lastMs: 2 }));
  const read = roundTrip({ silentTenants }).silentTenants;
  expect(read.length).toBeGreaterThan(10_000);
  expect(read).toEqual(silentTenants.slice(0, read.length));
});

test.each([
  ['is empty', undefined],
  ['ends with another record', { value: new Uint8Array(1), headers: { kind: 'federated' }, timestampMs: 5 }],
])('a partition that %s has no checkpoint', (_, last) => {
  expect(decodeCheckpoint(last)).toEqual(NO_CHECKPOINT);
});
