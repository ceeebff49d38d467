import { describe, expect, test } from '@jest/globals';

import { jitterMs } from '../../src/election/decide.ts';
import { ElectionTable } from '../../src/election/election-table.ts';
import { ClusterLog, settingsOf, type ShortVerdict } from './cluster-log.ts';

type Step = readonly [seconds: number, name: string, expected: ShortVerdict, sampleTime?: number];

function expectRun(log: ClusterLog, steps: readonly Step[]): void {
  const seen = steps.map(([seconds, name, , sampleTime]) => log.check(seconds, name, sampleTime));
  expect(seen).toEqual(steps.map(([, , expected]) => expected));
}

/** Finds a cluster name that has the wanted jitter in its first epoch. */
function clusterWithJitter(wantedMs: number, maxMs: number): string {
  for (let i = 0; ; i++) if (jitterMs(`user/c${i}`, 1, maxMs) === wantedMs) return `c${i}`;
}

describe('conformance with the HA tracker', () => {
  test('the standby’s first record after the failover timeout elects it', () => {
    const log = new ClusterLog(settingsOf(0.1, 1));
    expectRun(log, [
      [0, 'c/r1', 'ok'],
      [0, 'c/r2', 'dup'],
      [0.5, 'c/r2', 'dup'],
      [0.999, 'c/r2', 'dup'],
      [1.1, 'c/r2', 'ok'],
      [1.1, 'c/r1', 'dup'],
    ]);
    expect(log.elected('c')).toBe('r2@1.1');
  });

  test('a vacant cluster elects any replica immediately', () => {
    const log = new ClusterLog(settingsOf(0.1, 1, { idleTimeoutMs: 60_000 }));
    expectRun(log, [
      [0, 'c/r1', 'ok'],
      [60, 'other/x', 'ok'],
    ]);
    expect(log.elected('c')).toBe('none');
    expectRun(log, [
      [60.1, 'c/r2', 'ok'],
      [60.1, 'c/r1', 'dup'],
    ]);
  });

  test('after a restart the elected replica is still elected', () => {
    const settings = settingsOf(15, 30);
    const before = new ClusterLog(settings);
    expectRun(before, [[0, 'c/r1', 'ok']]);
    const restored = new ElectionTable(settings);
    for (const entry of before.table.entries()) restored.restore(entry);
    expectRun(new ClusterLog(settings, restored), [
      [1, 'c/r2', 'dup'],
      [2, 'c/r1', 'ok'],
    ]);
  });

  test('clusters are independent', () => {
    expectRun(new ClusterLog(settingsOf(15, 30)), [
      [0, 'c1/r1', 'ok'],
      [0, 'c2/r1', 'ok'],
      [0, 'c1/r2', 'dup'],
      [0, 'c2/r2', 'dup'],
      [0, 'c1/r1', 'ok'],
      [0, 'c2/r1', 'ok'],
    ]);
  });

  test('one cluster fails over, the other does not', () => {
    const log = new ClusterLog(settingsOf(0.1, 1));
    expectRun(log, [
      [0, 'c1/r1', 'ok'],
      [0, 'c2/r1', 'ok'],
      [0, 'c1/r2', 'dup'],
      [0, 'c2/r2', 'dup'],
      [0.5, 'c2/r1', 'ok'],
      [0.5, 'c1/r2', 'dup'],
      [0.5, 'c2/r2', 'dup'],
      [1.1, 'c1/r2', 'ok'],
      [1.1, 'c1/r1', 'dup'],
      [1.1, 'c2/r1', 'ok'],
    ]);
  });

  test('the announcement is refreshed after the update timeout', () => {
    const log = new ClusterLog(settingsOf(1, 3));
    const announced = [0, 0, 0.5, 1.1].map((seconds) => {
      log.check(seconds, 'c/r');
      return log.announced('c');
    });
    expect(announced).toEqual([0, 0, 0, 1.1]);
    expect(log.elected('c')).toBe('r@1.1');
  });

  test('same-named clusters of different tenants are independent', () => {
    const log = new ClusterLog(settingsOf(1, 3));
    expectRun(log, [
      [0, 'u1/c/r', 'ok'],
      [0, 'u2/c/r', 'ok'],
      [1.1, 'u1/c/r', 'ok'],
    ]);
    expect([log.elected('u1/c'), log.elected('u2/c')]).toEqual(['r@1.1', 'r@0']);
  });

  test.each([
    ['17a', 0, 14, 5],
    ['17b', 0, 15, 15],
    ['17c', 2000, 16, 5],
    ['17d', 2000, 17, 17],
  ])('row %s: with %i ms of jitter, records at 5 and %i s announce %i s', (_row, jitter, at, expected) => {
    const cluster = clusterWithJitter(jitter, jitter === 0 ? 0 : 2500);
    const log = new ClusterLog(settingsOf(10, 30, { updateTimeoutJitterMs: jitter === 0 ? 0 : 2500 }));
    expectRun(log, [
      [5, `${cluster}/r`, 'ok'],
      [at, `${cluster}/r`, 'ok'],
    ]);
    expect(log.announced(cluster)).toBe(expected);
  });

  test('idle clusters release their slot under the tenant’s limit', () => {
    const log = new ClusterLog(settingsOf(1, 3, { maxClusters: 2, idleTimeoutMs: 60_000 }));
    expectRun(log, [
      [0, 'a/a1', 'ok'],
      [0, 'b/b1', 'ok'],
      [0, 'c/c1', 'many'],
      [2, 'b/b2', 'dup'],
      [3.4, 'b/b2', 'dup'],
      [5, 'b/b2', 'ok'],
      [5, 'c/c1', 'many'],
      [61, 'c/c1', 'ok'],
      [61, 'a/a2', 'many'],
      [130, 'a/a1', 'ok'],
    ]);
  });

  test('an idle cluster keeps its epoch and returns with the next', () => {
    const log = new ClusterLog(settingsOf(1, 3, { idleTimeoutMs: 60_000 }));
    expectRun(log, [
      [0, 'c/r', 'ok'],
      [70, 'x/x', 'ok'],
    ]);
    expect(log.table.get('user/c')).toMatchObject({ kind: 'vacant', epoch: 1, fromTimestampMs: null, heardAtMs: 0 });
    expectRun(log, [[71, 'c/r', 'ok']]);
    expect(log.table.get('user/c')).toMatchObject({ kind: 'elected', epoch: 2, fromTimestampMs: 71_000 });
  });

  test('no failover happens while both replicas write to the log', () => {
    const log = new ClusterLog(settingsOf(5, 11));
    expectRun(log, [
      [0, 'c/r1', 'ok'],
      [10, 'c/r1', 'ok'],
      [10, 'c/r2', 'dup'],
      [19, 'c/r1', 'ok'],
      [20, 'c/r2', 'dup'],
    ]);
    expect(log.elected('c')).toBe('r1@19');
  });

  test('applies custom timeouts', () => {
    const log = new ClusterLog(settingsOf(5, 10));
    expectRun(log, [
      [0, 'c/r', 'ok'],
      [2, 'c/r', 'ok'],
    ]);
    expect(log.announced('c')).toBe(0);
    expectRun(log, [[7, 'c/r', 'ok']]);
    expect(log.announced('c')).toBe(7);
    expectRun(log, [
      [7, 'c/other', 'dup'],
      [12, 'c/other', 'dup'],
      [17, 'c/other', 'ok'],
    ]);
  });

  test('applies tenant and cluster timeout overrides', () => {
    const overrides = [
      { tenant: 'u1', settings: { failoverTimeoutMs: 10_000 } },
      { tenant: 'u1', cluster: 'u1/fast', settings: { failoverTimeoutMs: 4000 } },
    ];
    const settings = settingsOf(1, 30);
    const log = new ClusterLog(settings, new ElectionTable(settings, { overrides }));
    const names = ['u1/fast', 'u1/c', 'u2/fast'];
    for (const name of names) log.check(0, `${name}/a`);
    const tookOverAt = new Map<string, number>();
    for (let second = 1; second <= 40; second++) {
      for (const name of names) {
        if (log.check(second, `${name}/b`) === 'ok' && !tookOverAt.has(name)) tookOverAt.set(name, second);
      }
    }
    expect(Object.fromEntries(tookOverAt)).toEqual({ 'u1/fast': 4, 'u1/c': 10, 'u2/fast': 30 });
  });

  test('a failover sample timeout must also pass in sample time', () => {
    const log = new ClusterLog(settingsOf(15, 30, { failoverSampleTimeoutMs: 30_000 }));
    expectRun(log, [
      [0, 'c/r1', 'ok', -20],
      [30, 'c/r2', 'dup', 10],
      [50, 'c/r2', 'ok', 30],
    ]);
    expect(log.elected('c')).toBe('r2@50');
  });

  test('without a sample timeout, only append time counts', () => {
    expectRun(new ClusterLog(settingsOf(15, 30)), [
      [0, 'c/r1', 'ok', -20],
      [15, 'c/r2', 'dup', -5],
      [30, 'c/r2', 'ok', 10],
    ]);
  });

  test('enforces a limit of one cluster', () => {
    expectRun(new ClusterLog(settingsOf(15, 30, { maxClusters: 1 })), [
      [0, 'c1/r1', 'ok'],
      [0, 'c1/r2', 'dup'],
      [0, 'c2/r1', 'many'],
      [0, 'c2/r2', 'many'],
    ]);
  });

  test('a tenant can override the cluster limit', () => {
    const settings = settingsOf(15, 30, { maxClusters: 1 });
    const overrides = [{ tenant: 'large', settings: { maxClusters: 2 } }];
    expectRun(new ClusterLog(settings, new ElectionTable(settings, { overrides })), [
      [0, 'large/c1/r1', 'ok'],
      [0, 'small/c1/r1', 'ok'],
      [0, 'large/c2/r1', 'ok'],
      [0, 'small/c2/r1', 'many'],
      [0, 'large/c3/r1', 'many'],
    ]);
  });

  test('two live replicas cause no failover, however late the log is read', () => {
    const log = new ClusterLog(settingsOf(15, 30));
    for (let second = 0; second < 600; second += 5) {
      expect([log.check(second, 'c/a'), log.check(second + 1, 'c/b')]).toEqual(['ok', 'dup']);
    }
    expect(log.table.get('user/c')).toMatchObject({ epoch: 1, replica: 'a' });
  });

  test('a pause of all replicas causes no failover, even if the standby returns first', () => {
    const log = new ClusterLog(settingsOf(15, 30));
    expectRun(log, [
      [0, 'c/a', 'ok'],
      [1, 'c/b', 'dup'],
      [61, 'c/b', 'dup'],
      [62, 'c/a', 'ok'],
      [662, 'c/b', 'dup'],
      [663, 'c/b', 'dup'],
      [664, 'c/a', 'ok'],
    ]);
    expect(log.table.get('user/c')).toMatchObject({ epoch: 1, replica: 'a' });
  });

  test('a replica that stays silent after a pause is replaced in half a failover timeout', () => {
    expectRun(new ClusterLog(settingsOf(15, 30)), [
      [0, 'c/a', 'ok'],
      [600, 'c/b', 'dup'],
      [614.999, 'c/b', 'dup'],
      [615, 'c/b', 'ok'],
    ]);
  });
});
