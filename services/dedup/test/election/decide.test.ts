import { describe, expect, test } from '@jest/globals';

import { type ElectedState, isElectable, vacate } from '../../src/election/cluster-state.ts';
import { applyOperatorCommand, decide, type RecordInput } from '../../src/election/decide.ts';
import { ElectionTable } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { ago, NOW_MS, sentAgo, type Stage, staged, UNSEEN } from './staged-cluster.ts';

const SETTINGS = DEFAULT_ELECTION_SETTINGS;

function withoutSamples(replica: string, seconds: number): RecordInput {
  const of = { clusterId: 'user/c', tenantClusters: () => 0, forgottenEpoch: 0 };
  return { ...of, replica, timestampMs: seconds * 1000 };
}

function record(replica: string, seconds: number, more: Partial<RecordInput> = {}): RecordInput {
  const empty = withoutSamples(replica, seconds);
  return { ...empty, minTimestampMs: empty.timestampMs - 5000, maxTimestampMs: empty.timestampMs, ...more };
}

function elected(replica: string, seconds: number): ElectedState {
  const decision = decide(undefined, record(replica, seconds), SETTINGS);
  if (decision.state?.kind !== 'elected') throw new Error('nobody was elected');
  return decision.state;
}

describe('decide', () => {
  test('the first record elects its replica, with no lower bound on its interval', () => {
    expect(decide(undefined, record('a', 100), SETTINGS)).toMatchObject({
      verdict: 'accept',
      reason: 'first-seen',
      state: { epoch: 1, replica: 'a', receivedAtMs: 100_000, announcedAtMs: 100_000, fromTimestampMs: null },
      effect: {
        kind: 'elect',
        election: { epoch: 1, replica: 'a', reason: 'first-seen', electedAtMs: 100_000, fromTimestampMs: null },
      },
    });
  });

  test('a late record from the elected replica is accepted and updates receivedAt', () => {
    const decision = decide(elected('a', 100), record('a', 1000), SETTINGS);
    expect(decision).toMatchObject({
      verdict: 'accept',
      reason: 'elected',
      state: { epoch: 1, receivedAtMs: 1_000_000 },
    });
    expect(decision.effect).toEqual({ kind: 'announce' });
  });

  test('fails over exactly at the failover timeout', () => {
    const silent = () => decide(elected('a', 100), record('b', 115), SETTINGS).state;
    expect(decide(silent(), record('b', 129.999), SETTINGS)).toMatchObject({ verdict: 'drop', reason: 'standby' });
    expect(decide(silent(), record('b', 130), SETTINGS)).toMatchObject({
      verdict: 'accept',
      reason: 'failover',
      state: { epoch: 2, replica: 'b', fromTimestampMs: 125_000 },
      effect: { kind: 'elect', election: { previous: { replica: 'a', receivedAtMs: 100_000 } } },
    });
  });

  test('an interval never starts before the previous interval', () => {
    const afterB = decide(elected('a', 100), record('b', 115), SETTINGS).state;
    const second = decide(afterB, record('b', 130), SETTINGS).state;
    const afterA = decide(second, record('a', 150), SETTINGS).state;
    const third = decide(afterA, record('a', 200, { minTimestampMs: 0 }), SETTINGS);
    expect(third.state).toMatchObject({ epoch: 3, replica: 'a', fromTimestampMs: 125_000 });
  });

  test('a record without samples causes no election', () => {
    expect(decide(undefined, withoutSamples('a', 100), SETTINGS)).toEqual({
      verdict: 'drop',
      reason: 'no-samples',
      state: undefined,
    });
    expect(decide(elected('a', 100), withoutSamples('b', 500), SETTINGS)).toMatchObject({ reason: 'standby' });
    expect(decide(elected('a', 100), withoutSamples('a', 500), SETTINGS)).toMatchObject({
      verdict: 'accept',
      state: { receivedAtMs: 500_000 },
    });
  });

  test('tracks the standby’s latest record', () => {
    const { state } = decide(elected('a', 100), record('b', 101), SETTINGS);
    expect(state?.replicas.all).toMatchObject([
      { replica: 'a', lastRecordMs: 100_000, highMs: 100_000 },
      { replica: 'b', lastRecordMs: 101_000, highMs: 101_000 },
    ]);
  });

  test('takes a replica over the limit for a standby, which gets a slot once another is silent for the failover timeout', () => {
    let state = decide(undefined, record('elected', 100), SETTINGS).state;
    for (let i = 1; i < 16; i++) state = decide(state, record(`r${i}`, 100 + i), SETTINGS).state;
    const refused = decide(state, record('further', 118), SETTINGS);
    expect(refused).toEqual({ verdict: 'drop', reason: 'standby', state });
    expect(state?.replicas.get('further')).toBeUndefined();
    state = decide(state, record('elected', 125), SETTINGS).state;
    expect(decide(state, record('further', 130.999), SETTINGS).state?.replicas.get('further')).toBeUndefined();
    const taken = decide(state, record('further', 131), SETTINGS);
    expect(taken).toMatchObject({ verdict: 'drop', reason: 'standby' });
    const names = taken.state?.kind === 'elected' ? taken.state.replicas.all.map(({ replica }) => replica) : [];
    expect(names).toHaveLength(16);
    expect(names).not.toContain('r1');
  });

  test('churning replica names do not lock out live replicas', () => {
    let state: ReturnType<typeof decide>['state'];
    const reasons = new Set<string>();
    // Two replicas are stable, and a third restarts under a new name every 15 s.
    for (let at = 0; at < 1200; at += 15) {
      for (const replica of ['a', 'b', `pod-${at}`]) {
        const { state: after, reason } = decide(state, record(replica, 100 + at), SETTINGS);
        state = after;
        reasons.add(reason);
      }
    }
    expect(reasons).toEqual(new Set(['first-seen', 'elected', 'standby']));
    expect(state?.kind === 'elected' ? state.replicas.all.length : 0).toBeLessThanOrEqual(16);
  });

  test('a replica elected by an operator gets a slot even in a full cluster', () => {
    let state: ReturnType<typeof decide>['state'] = elected('elected', 100);
    for (let i = 1; i < 16; i++) state = decide(state, record(`r${i}`, 100 + i), SETTINGS).state;
    state = applyOperatorCommand(state, { kind: 'failover', replica: 'named' }, 120_000).state;
    const { verdict, state: after } = decide(state, record('named', 121), SETTINGS);
    const names = after?.kind === 'elected' ? after.replicas.all.map(({ replica }) => replica) : [];
    expect([verdict, names.length, names.includes('named'), names.includes('elected')]).toEqual([
      'accept',
      16,
      true,
      false,
    ]);
  });
});

describe('an election', () => {
  test.each<[string, Stage, number | undefined]>([
    ['its newest sample', { a: { highMs: ago(5), lagMs: 2000 } }, ago(5)],
    ['no stray timestamp beyond what its lag allows', { a: { highMs: NOW_MS + 60_000, lagMs: 2000 } }, ago(2)],
    ['no sample if it never sent one', { a: UNSEEN }, undefined],
  ])('names the previous replica with %s', (_name, stage, highTimestampMs) => {
    const [state] = staged('b', stage);
    const { effect } = applyOperatorCommand(state, { kind: 'failover', replica: 'b' }, NOW_MS);
    expect(effect).toHaveProperty('election.previous', { replica: 'a', receivedAtMs: NOW_MS, highTimestampMs });
  });

  test('does not follow from a hole in the elected replica’s scrapes, although a standby has them', () => {
    const [state, observed] = staged('a', { a: sentAgo(25), state: { receivedAtMs: ago(25) } });
    expect(decide(state, record('a', NOW_MS / 1000, observed), SETTINGS)).toMatchObject({
      verdict: 'accept',
      reason: 'elected',
      state: { replica: 'a', epoch: 1 },
    });
  });
});

describe('ElectionTable', () => {
  const judged = (replica: string, seconds: number) => ({ ...record(replica, seconds), tenant: 'user' });

  test('the clock does not run backwards', () => {
    const table = new ElectionTable(SETTINGS);
    table.advance(100_000);
    table.judge(judged('a', 100));
    table.advance(90_000);
    expect(table.judge(judged('a', 90)).state).toMatchObject({ receivedAtMs: 100_000 });
    expect(table.nowMs).toBe(100_000);
  });

  test('recovers activity since the last announcement from the records', () => {
    const table = new ElectionTable(SETTINGS);
    table.restore({ tenant: 'user', clusterId: 'user/c', state: elected('a', 100) });
    table.recall(judged('a', 109));
    table.recall(judged('b', 110));
    table.recall({ ...judged('b', 110), clusterId: 'user/unknown' });
    table.recall(judged('b', 124));
    expect(table.nowMs).toBe(124_000);
    expect(table.get('user/c')).toMatchObject({ replica: 'a', receivedAtMs: 109_000, announcedAtMs: 100_000 });
    table.advance(138_999);
    expect(table.judge(judged('b', 138.999))).toMatchObject({ verdict: 'drop' });
    table.advance(139_000);
    expect(table.judge(judged('b', 139))).toMatchObject({ reason: 'failover' });
  });

  test.each([
    [7_259_999, 7_200_000, {}, 'vacant'],
    [7_260_000, 7_200_000, {}, undefined],
    [7_260_000, 7_200_000, { own: null }, undefined],
    [9e12, 0, {}, 'vacant'],
    [86_459_999, 0, { own: null }, 'vacant'],
    [86_460_000, 0, { own: null }, undefined],
  ])('a sweep at %i ms, with forget_after at %i ms, leaves %j as %s', (timestampMs, forgetAfterMs, hosting, kind) => {
    const table = new ElectionTable({ ...SETTINGS, forgetAfterMs });
    table.restore({ tenant: 'user', clusterId: 'user/c', state: { ...vacate(elected('a', 60)), ...hosting } });
    table.advance(120_000);
    table.advance(timestampMs);
    expect(table.get('user/c')?.kind).toBe(kind);
  });

  test('clusters in other partitions count', () => {
    const table = new ElectionTable({ ...SETTINGS, maxClusters: 3 }, { clustersElsewhere: () => 2 });
    table.advance(0);
    expect(table.judge(judged('a', 0))).toMatchObject({ verdict: 'accept' });
    expect(table.judge({ ...judged('a', 0), clusterId: 'user/d' })).toMatchObject({ reason: 'too-many-clusters' });
    expect(table.occupied('user')).toBe(1);
  });
});

describe('isElectable', () => {
  test('a replica name of more than 2048 bytes is not deduplicated', () => {
    expect([isElectable('a'), isElectable('x'.repeat(2048)), isElectable('x'.repeat(2049))]).toEqual([
      true,
      true,
      false,
    ]);
    expect([isElectable('é'.repeat(1024)), isElectable('é'.repeat(1025))]).toEqual([true, false]);
  });
});
