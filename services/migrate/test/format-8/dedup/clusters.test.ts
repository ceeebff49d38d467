import { describe, expect, test } from '@jest/globals';
import type { LogRecord, OutgoingRecord, RecordHeaders } from '@tandem/log';
import {
  activeSettingsRecord,
  agentKey,
  agentRecord,
  clusterKey,
  clusterRecord,
  senderKey,
  senderRecord,
  settingsKey,
  shardKey,
  shardRecord,
} from '@tandem/records';

import { clustersStep } from '../../../src/format-8/dedup/clusters.ts';
import { type OldCluster, oldClusterRecord, oldShardRecord } from '../../../src/format-8/dedup/old-records.ts';
import { latestRecords } from '../../../src/step/compacted.ts';
import { oldLog } from '../../support/old-log.ts';

const T0 = 1_700_000_000_000;

type Written = Pick<OutgoingRecord, 'key' | 'value' | 'headers'>;
type Health = OldCluster['replicas'][number]['health'];

const HEALTH: Health = {
  lagMs: 900,
  openLagMs: null,
  weighedSamples: 1 / 3,
  weighedSpanMs: 400_000,
  weighedToMs: T0,
  openSamples: 7,
  upSamples: 12.5,
  downSamples: 0,
  gapsMs: [1000, 5000],
  openGapMs: 0,
  stepsMs: [90_000],
  openStepMs: 0,
  heardActiveMs: 70_000,
  digests: [1, 2],
  better: 2,
};

const withHealth = (health: Partial<Health>): Partial<OldCluster> => ({
  replicas: [{ replica: 'b', lastRecordMs: T0, highTimestampMs: T0 - 900, health: { ...HEALTH, ...health } }],
});

const ELECTION = {
  tenant: 't',
  cluster: 'eu',
  epoch: 4,
  replica: 'b',
  electedAtMs: T0 - 60_000,
  receivedAtMs: T0,
  heardAtMs: T0,
  fromTimestampMs: T0 - 61_000,
  sourceOffset: 77,
  silentMs: 0,
  pinned: true,
  activeMs: 70_000,
  handedOverAtMs: T0 - 60_000,
  failoverTimeoutMs: 30_000,
  shards: 1,
};

function oldCluster(over: Partial<OldCluster> = {}, headers: RecordHeaders = {}): Written {
  const empty = { seams: [], fills: [], watch: null, verdicts: [], replicas: [] };
  const { value } = oldClusterRecord.encode({ ...ELECTION, ...empty, ...withHealth({}), ...over });
  return { key: clusterKey('t', 'eu'), value, headers };
}

/** Migrates the records twice, which must append nothing the second time. */
async function migrated(...records: readonly Written[]): Promise<readonly LogRecord[]> {
  const old = await oldLog();
  await old.log.append(records.map((record) => ({ ...record, topic: old.topic('clusters'), partition: 0 })));
  await clustersStep.run(old);
  const { length } = await old.records('clusters');
  await clustersStep.run(old);
  expect(await old.records('clusters')).toHaveLength(length);
  return latestRecords(old, 'clusters', 0);
}

async function clusterFrom(...records: readonly Written[]): Promise<unknown> {
  const decoded = clusterRecord.decode((await migrated(...records)).at(-1) ?? { value: null, headers: {} });
  return decoded.ok ? decoded.value : decoded.problem;
}

describe('a cluster', () => {
  test('keeps its election, its pin and what its headers said', async () => {
    const pulses = JSON.stringify([[5, T0, 0.1, 0, 2, T0 - 1, 69_000, 15_000, 0, 9, T0, true, true, -2]]);
    const headers = { pulses, 'unheard-ms': '61000', 'behind-ts': '12', 'up-ts': '13', 'history-ts': '14' };
    expect(await clusterFrom(oldCluster({}, headers))).toMatchObject({
      ...ELECTION,
      unheardMs: 61_000,
      behindMs: 12,
      upAtMs: 13,
      hasSenders: true,
      merge: { historyMs: 14, electedAtMs: T0 - 60_000 },
      replicas: [
        {
          replica: 'b',
          highTimestampMs: T0 - 900,
          health: { lagMs: 900, weighedSamples: 1 / 3, better: 2, pausesMs: [1000, 5000] },
          signs: { firstMs: 5, signMs: T0 - 1, isLapsed: true, missedScrapes: -2 },
        },
      ],
    });
  });

  test.each([undefined, 'not JSON', '{}', '[[1],null]'])('is alive if its pulses are %s', async (pulses) => {
    expect(await clusterFrom(oldCluster({}, pulses === undefined ? {} : { pulses }))).toMatchObject({
      upAtMs: T0,
      merge: { historyMs: T0 - 1_200_000 },
      replicas: [{ signs: { signMs: T0, signActiveMs: 70_000, isLapsed: false } }],
    });
  });

  test('stays slow', async () => {
    const slow = withHealth({ gapsMs: [30_000, 30_000], stepsMs: [60_000], openStepMs: 60_001 });
    expect(await clusterFrom(oldCluster(slow))).toMatchObject({
      replicas: [{ health: { pausesMs: [60_000, 60_001] } }],
    });
  });

  test.each<[boolean, string, RecordHeaders]>([
    [false, 'had only guests', { 'own-ts': '0' }],
    [false, 'is from a release that knew no guests', {}],
    [true, 'was silent in such a release', { 'unheard-ms': '61000' }],
    [true, 'was no guest for a later release', { witness: '8' }],
  ])('without up has senders (%s) if it %s', async (hasSenders, _name, headers) => {
    const unpinned = { ...withHealth({ upSamples: 0 }), pinned: false };
    expect(await clusterFrom(oldCluster(unpinned, headers))).toMatchObject({ hasSenders });
  });

  test('without up is no label if an operator has pinned it', async () => {
    const pinned = { ...withHealth({ upSamples: 0 }), pinned: true };
    expect(await clusterFrom(oldCluster(pinned))).toMatchObject({ hasSenders: true });
  });

  test('is checked for waiting samples as far back as its seam_window reached', async () => {
    const change = { fromOffset: 0, readAtMs: 0, instance: 'i', hash: 'h', json: '{"seamWindowMs":600000}' };
    const settings = { key: settingsKey(), ...activeSettingsRecord.encode({ changes: [change] }) };
    expect(await clusterFrom(settings, oldCluster({}, { 'history-ts': `${T0}` }))).toMatchObject({
      merge: { historyMs: T0 - 700_000 },
    });
  });

  test('that was forgotten goes, and a damaged one stays as it is', async () => {
    const damaged = { key: clusterKey('t', 'us'), value: Buffer.from('?'), headers: {} };
    expect(await migrated(oldCluster({ epoch: 0 }), damaged)).toMatchObject([{ offset: 1 }]);
  });
});

test.each([
  [[{ replica: 'b', heardAtMs: T0, highTimestampMs: T0, stepsMs: [], openStepMs: 0 }], T0 - 1_200_000],
  [[], null],
])('a shard keeps its election, its waiting records and whether it has had any', async (steps, historyMs) => {
  const kept = {
    tenant: 't',
    cluster: 'eu',
    shard: 1,
    epoch: 4,
    replica: null,
    waitingFromOffset: 9,
    sourceOffset: 11,
  };
  const empty = { seams: [], fills: [], watch: null, doubtFromOffset: null, doubtUntilMs: null };
  const { value } = oldShardRecord.encode({ ...kept, ...empty, atMs: T0, steps });
  const records = await migrated({ key: shardKey('t', 'eu', 1), value, headers: { kind: 'shard', 'behind-ts': '5' } });
  expect(records.map((record) => shardRecord.is(record.headers) && shardRecord.decode(record))).toMatchObject([
    { value: { ...kept, atMs: T0, behindMs: 5, merge: { historyMs } } },
  ]);
});

test('an agent gets a record of its own, and a sender that lacks a label keeps its record', async () => {
  const sender = senderRecord.encode({ tenant: 't', cluster: 'eu', replica: null, sinceMs: 1, heardAtMs: T0 });
  const clock = { agent: 'eu', 'agent-news': 'leaving', 'own-pauses-ms': '60000,59000', 'unheard-ms': '7' };
  const [kept, agent] = await migrated(
    { key: senderKey('t', 'eu', null), ...sender },
    { key: agentKey('t', 'eu'), value: sender.value, headers: { ...sender.headers, ...clock } },
  );
  expect(kept?.offset).toBe(0);
  const times = { sinceMs: 1, heardAtMs: T0, pausesMs: [60_000, 59_000], upAtMs: null, unheardMs: 7 };
  expect(agent && agentRecord.is(agent.headers) && agentRecord.decode(agent)).toEqual({
    ok: true,
    value: { tenant: 't', cluster: 'eu', standing: 'leaving', ...times },
  });
});
