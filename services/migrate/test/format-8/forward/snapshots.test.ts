import { expect, test } from '@jest/globals';
import { encodeRegistry, registryPlace } from '@tandem/admin/log/target-registry';
import { aggregateEntriesRecord, aggregatorStateRecord } from '@tandem/records';
import { compress, decompressSnappy } from '@tandem/remote-write';

import { oldEntriesRecord, oldStateRecord } from '../../../src/format-8/forward/old-records.ts';
import { schedulesStep } from '../../../src/format-8/forward/schedules.ts';
import { readSnapshot, snapshotsStep, writeSnapshot } from '../../../src/format-8/forward/snapshots.ts';
import { commitAll } from '../../../src/step/commit.ts';
import { type OldLog, oldLog, PREFIX } from '../../support/old-log.ts';

const LATE = { total: [3], cutMs: 1, untilMs: 2 };
const OUTPUT = {
  labels: ['__name__', 'hits_total'],
  kind: 'counter',
  operator: 'sum',
  droppedLabel: 'pod',
  isStale: false,
  intervalMs: 15_000,
  total: [500],
  totalMs: 9,
  beganMs: 1,
  cutMs: 1,
  timeMs: 9,
  countedMs: 0,
  lateSeries: [LATE, LATE],
  waiting: [],
  members: [],
  slots: [],
};
const METRIC = {
  key: '["t","c","","hits_total"]',
  entryType: '',
  versionMs: 0,
  newestMs: 1,
  resumedMs: 2,
  continuedMs: [],
};
const TIMES = { lateMs: 3, heardMs: 4, pausedMs: 5 };
const START = { offsets: [4, 5], timeMs: 100 };
const SINCE = [{ steps: [{ offsets: [6, 7], timeMs: 200 }], checksum: 510 }];

async function withOldSnapshot(): Promise<OldLog> {
  const old = await oldLog();
  const { group, ...place } = registryPlace(PREFIX);
  const hashes = { store: '', place: '', address: '', host: '' };
  const progress = encodeRegistry([
    { id: 'store', name: 'store', ...hashes, isRemoved: false, startFrom: '', startMs: 0 },
  ]);
  await commitAll(old, group, [{ ...place, position: 0, progress }]);
  const base = { ...OUTPUT, kind: 'late-base', labels: ['pod', 'name'], total: [40], intervalMs: 1, lateSeries: [] };
  const metrics = [
    { ...METRIC, ...TIMES, key: '["t","c","","up"]', outputs: [] },
    { ...METRIC, ...TIMES, outputs: [OUTPUT, base] },
  ];
  await writeSnapshot(old, 'store', {
    start: START,
    parts: [compress(oldStateRecord.encode({ metrics }).value)],
    since: SINCE,
  });
  return old;
}

async function expectMigrated(old: OldLog): Promise<void> {
  const { parts = [], ...rest } = (await readSnapshot(old, 'store')) ?? {};
  const states = parts.map((part) => {
    const inflated = decompressSnappy(part, Infinity);
    return inflated.ok ? aggregatorStateRecord.decode({ value: inflated.data, headers: {} }) : inflated;
  });
  const lateSeries = [
    { ...LATE, base: null },
    { ...LATE, base: { name: 'name', value: [40] } },
  ];
  const metric = { ...METRIC, behindAtMs: 3, beganMs: 4, completeMs: 5, outputs: [{ ...OUTPUT, lateSeries }] };
  expect(rest).toEqual({ start: START, since: SINCE });
  expect(states).toEqual([{ ok: true, value: { metrics: [metric] } }]);
}

test('a snapshot keeps its totals, the bases of its late series and the steps since, and is rewritten once', async () => {
  const old = await withOldSnapshot();
  await old.migrate(snapshotsStep);
  const { length } = await old.records('aggregates');
  await old.migrate(snapshotsStep);
  await expectMigrated(old);
  expect(await old.records('aggregates')).toHaveLength(length);
});

test('a migration that is killed before its commit leaves the old snapshot for the next', async () => {
  const old = await withOldSnapshot();
  const join = old.log.join.bind(old.log);
  old.log.join = () => Promise.reject(new Error('killed'));
  await expect(old.migrate(snapshotsStep)).rejects.toThrow('killed');
  old.log.join = join;
  await old.migrate(snapshotsStep);
  await expectMigrated(old);
});

test('entries that were announced last apply from their old time, however much later they are rewritten', async () => {
  let nowMs = 1_000_000;
  const old = await oldLog({}, () => nowMs);
  const entries = [{ match: ['hits_total'], without: ['pod'], type: null, gauges: 'sum' }];
  const version = { entries, intervalMs: null, tenants: null, clusterLabel: 'cluster', clusterLabels: {} };
  const { value } = oldEntriesRecord.encode({ versions: [{ ...version, fromMs: null }], periods: '' });
  const place = { topic: old.topic('aggregate-forms'), partition: 0, key: Buffer.from('store/') };
  await old.log.append([{ ...place, value, headers: { kind: 'entries' } }]);
  nowMs *= 2;
  await old.migrate(schedulesStep);
  await old.migrate(schedulesStep);
  const rewritten = (await old.records('aggregate-forms'))
    .slice(1)
    .map((record) => aggregateEntriesRecord.decode(record));
  expect(rewritten).toEqual([{ ok: true, value: { versions: [{ ...version, fromMs: 1_015_000 }] } }]);
});
