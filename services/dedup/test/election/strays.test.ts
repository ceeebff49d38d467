import { describe, expect, test } from '@jest/globals';

import type { ClusterState, ElectedState } from '../../src/election/cluster-state.ts';
import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { scoresOf } from '../../src/election/score.ts';
import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { Random } from '../simulation/world/random.ts';
import { elections, type ElectionSummary, outage, recordsOf, type Sender, START_MS } from './senders.ts';
import { restored } from './stored.ts';

const NO_TARGETS = (): readonly [number, number] => [0, 0];
const ONE_TARGET: Partial<Sender> = { up: () => [1, 0] };

/** Another sender's series that arrive under the name of a replica. */
function strays(replica: string, every: number, more: Partial<Sender> = {}): Sender {
  return { replica, every, from: 0.7, samples: () => 2, up: NO_TARGETS, ...more };
}

function job(replica: string, every: number, from: number, samples: number, more: Partial<Sender> = {}): Sender {
  return { replica, every, from, samples: () => samples, ...more };
}

function changes(records: readonly JudgedRecord[]): readonly ElectionSummary[] {
  return elections(new ElectionTable(DEFAULT_ELECTION_SETTINGS), records).slice(1);
}

function stateAfter(records: readonly JudgedRecord[]): ElectedState {
  const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
  elections(table, records);
  const state = table.get('user/c');
  if (state?.kind !== 'elected') throw new Error('nobody is elected');
  return state;
}

function isLapsed({ replicas }: ElectedState, replica: string): boolean {
  return replicas.get(replica)?.isLapsed === true;
}

/** Returns a pair whose elected replica sends for the last time at this second. */
function dying(last: number, every = 15): readonly Sender[] {
  return [job('a', every, 0, 1000, { until: last + 1 }), job('b', every, 6, 1000)];
}

describe('a dead replica with stray series under its name', () => {
  test.each([
    ['as often as the pair sends', 600, 15],
    ['every second', 600, 1],
    ['once a minute', 600, 60],
    ['in the cluster’s first minute', 30, 5],
    ['after its only request', 0, 5],
  ])('is replaced after the failover timeout, with strays %s', (_name, last, every) => {
    const senders = [...dying(last), strays('a', every), strays('b', every, { from: 6.3 })];
    const [[at, ...what] = [NaN], ...more] = changes(recordsOf(senders, last + 600));
    expect([what, more]).toEqual([['b', 'failover'], []]);
    expect(at - last).toBeGreaterThanOrEqual(30);
    expect(at - last).toBeLessThanOrEqual(last === 0 ? 51 : 36);
  });

  test('is replaced although the strays include `up`', () => {
    const senders = [...dying(600), strays('a', 5, { up: () => [1, 0] })];
    expect(changes(recordsOf(senders, 900))).toEqual([[636, 'b', 'failover']]);
  });

  test.each([
    [30, 100, 36],
    [120, 100, 36],
    [300, 100, 36],
    [120, 10, 36],
    [120, 4, 111],
  ])('is replaced after %i s of life with %i targets although the strays include `up`', (last, targets, after) => {
    const pair = dying(last).map((sender): Sender => ({ ...sender, up: () => [targets, 0] }));
    const withUp = ['a', 'b'].map((replica) => strays(replica, 15, { from: 10, ...ONE_TARGET }));
    expect(changes(recordsOf([...pair, ...withUp], 900))).toEqual([[last + after, 'b', 'failover']]);
  });

  test.each([120, 900])('is replaced after %i s of life although the strays report a target down', (last) => {
    const pair = dying(last).map((sender): Sender => ({ ...sender, up: () => [100, 0] }));
    // The other pair scrapes the dead replica itself.
    const records = recordsOf(
      [...pair, strays('a', 15, { from: 10, up: (at) => [1, Number(at > last)] })],
      last + 3600,
    );
    expect(changes(records)).toEqual([[last + 36, 'b', 'failover']]);
    expect(isLapsed(stateAfter(records), 'a')).toBe(true);
  });

  test('is alive again within minutes if it returns after an hour with all its targets down', () => {
    const cutOff = job('a', 15, 4200, 50, { up: () => [10, 10] });
    const isLapsedAt = (seconds: number): boolean =>
      isLapsed(stateAfter(recordsOf([...dying(600), cutOff], seconds)), 'a');
    expect([isLapsedAt(4190), isLapsedAt(4320)]).toEqual([true, false]);
  });

  test('is given the longest interval if it is new and has as many targets as the strays', () => {
    const pair = dying(120).map((sender): Sender => ({ ...sender, ...ONE_TARGET }));
    const withUp = strays('a', 15, { from: 10, ...ONE_TARGET });
    expect(changes(recordsOf([...pair, withUp], 900))).toEqual([[486, 'b', 'failover']]);
  });

  test('is replaced at the first request that comes a timeout after its own was due, if the pair is slow', () => {
    const senders = [job('a', 60, 0, 1000, { until: 601 }), job('b', 60, 35, 1000), strays('a', 5)];
    expect(changes(recordsOf(senders, 1200))).toEqual([[695, 'b', 'failover']]);
  });

  test('is replaced although it never sent anything but strays', () => {
    const [[at, ...what] = [NaN], ...more] = changes(recordsOf([strays('a', 5), job('b', 15, 6, 1000)], 900));
    expect([what, more]).toEqual([['b', 'failover'], []]);
    expect(at).toBeLessThanOrEqual(66);
  });

  test.each([false, true])('is replaced as soon if it has been down before (strays meanwhile: %s)', (isMeanwhile) => {
    const a = [job('a', 15, 0, 1000, { until: 150 }), job('a', 15, 240, 1000, { until: 511 })];
    const b = [job('b', 15, 6, 1000, { until: 260 }), job('b', 15, 321, 1000)];
    const results = changes(recordsOf([...a, ...b, strays('a', 5, { from: isMeanwhile ? 0.7 : 400.7 })], 900));
    expect(results.slice(-2)).toEqual([
      [expect.any(Number), 'a', 'failover'],
      [546, 'b', 'failover'],
    ]);
  });

  test('scores 0 and was last heard at its last real request, for hours', () => {
    for (const seconds of [640, 4 * 3600]) {
      const { replicas, heardAtMs } = stateAfter(recordsOf([...dying(600), strays('a', 5, { from: 3 })], seconds));
      expect(scoresOf(replicas.all, heardAtMs)('a')).toMatchObject({ score: 0, completeness: 0, lagMs: null });
      expect(replicas.get('a')?.lastRecordMs).toBe(START_MS + 600_000);
    }
  });

  test('is not elected again when its successor stops, but is as soon as it really returns', () => {
    const senders = [job('a', 15, 0, 1000, { until: 601 }), job('b', 15, 6, 1000, { until: 7200 }), strays('a', 5)];
    expect(changes(recordsOf([...senders, job('a', 15, 8400, 1000)], 9000))).toEqual([
      [636, 'b', 'failover'],
      [8400, 'a', 'failover'],
    ]);
  });

  test('a table that is stored and restored at every record reaches the same state', () => {
    const records = recordsOf([...dying(300), strays('a', 5), job('a', 15, 500, 1000)], 600);
    let state: ClusterState | undefined;
    const seen = records.flatMap((record) => {
      const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
      if (state !== undefined) table.restore({ tenant: 'user', clusterId: 'user/c', state: restored(state) });
      const result = elections(table, [record]);
      state = table.get('user/c');
      return result;
    });
    expect(seen.slice(1)).toEqual([[336, 'b', 'failover']]);
    expect(state).toEqual({ ...stateAfter(records), announcedAtMs: expect.any(Number) });
  });
});

/** Returns up to twelve evenly spread moments of an interval, in seconds. */
function phases(every: number): readonly number[] {
  const step = Math.max(2.5, every / 12);
  return Array.from({ length: every / step }, (_, i) => 0.4 + i * step);
}

describe('a healthy pair', () => {
  const tiny = (more: Partial<Sender> = {}): readonly Sender[] => [job('a', 5, 0, 3, more), job('b', 5, 2, 3, more)];

  test.each([60, 120])('with a large target every %i s and a tiny fast one never switches', (every) => {
    for (const one of phases(every)) {
      for (const other of phases(every)) {
        const large = [job('a', every, one, 5000), job('b', every, other, 5000)];
        expect([one, other, changes(recordsOf([...tiny({ up: NO_TARGETS }), ...large], 700))]).toEqual([
          one,
          other,
          [],
        ]);
      }
    }
  });

  test.each([60, 300])('with several large targets every %i s and a tiny fast one never fails over', (every) => {
    for (const shift of phases(every)) {
      const large = [0, 0.03, 0.06].flatMap((share) => [
        job('a', every, (shift + share * every) % every, 5000),
        job('b', every, 0.1 + share * 10 * every, 5000),
      ]);
      const failovers = changes(recordsOf([...tiny(), ...large], 2400)).filter(([, , why]) => why === 'failover');
      expect([shift, failovers]).toEqual([shift, []]);
    }
  });

  test.each([3, 10, 30, 100])('with %i large slow targets at random phases never fails over', (targets) => {
    for (let seed = 1; seed <= 60; seed++) {
      const random = new Random(seed);
      const every = random.pick([60, 120, 300]);
      const large = ['a', 'b'].flatMap((replica) =>
        Array.from({ length: targets }, () =>
          job(replica, every, random.int(1, every * 1000) / 1000, 5000, ONE_TARGET),
        ),
      );
      const results = changes(recordsOf([...tiny(ONE_TARGET), ...large], 420));
      expect([seed, results.filter(([, , why]) => why === 'failover')]).toEqual([seed, []]);
    }
  });

  test('with a large slow job and a tiny fast one still fails over after the timeout', () => {
    const senders = [...tiny(), job('a', 60, 1, 5000), job('b', 60, 50, 5000)];
    const mortal = senders.map((sender) => (sender.replica === 'a' ? { ...sender, until: 606 } : sender));
    expect(changes(recordsOf(mortal, 900))).toEqual([[637, 'b', 'failover']]);
  });

  test('does not take a replica for dead that sends little because its targets are down', () => {
    const isCutOff = (at: number): boolean => at >= 600;
    const a: Sender = {
      replica: 'a',
      every: 15,
      samples: (at) => (isCutOff(at) ? 50 : 10_000),
      up: (at) => [10, isCutOff(at) ? 10 : 0],
    };
    const results = changes(recordsOf([a, job('b', 15, 6, 10_000)], 900));
    expect(results.map(([, ...what]) => what)).toEqual([['b', 'score targets-down']]);
  });

  test.each([130, 250])('is complete although a first request has only timestamps that are %i s old', (age) => {
    const first: Sender = { replica: 'a', every: 15, until: 1, lag: () => age };
    const { replicas, heardAtMs } = stateAfter(recordsOf([first, job('a', 15, 3, 100), job('b', 15, 6, 100)], 600));
    expect(['a', 'b'].map((replica) => scoresOf(replicas.all, heardAtMs)(replica).completeness)).toEqual([
      expect.closeTo(1, 1),
      expect.closeTo(1, 1),
    ]);
  });

  test('with very different batch sizes never switches', () => {
    expect(changes(recordsOf([job('a', 0.25, 0, 50), job('b', 15, 6, 3000)], 900))).toEqual([]);
    expect(changes(recordsOf([job('a', 15, 0, 3000), job('b', 0.25, 6, 50)], 900))).toEqual([]);
  });

  test.each([20, 100, 290, 1500])('does not switch after a backlog of %i s', (seconds) => {
    for (const every of [15, 60]) {
      for (const phase of phases(every)) {
        const senders = [...tiny(), job('a', every, 1, 5000), job('b', every, phase, 5000)];
        const records = recordsOf(senders, 1200 + seconds);
        const both = outage(outage(records, 'b', 600, 600 + seconds), 'a', 600, 605 + seconds);
        expect([phase, changes(both), changes(outage(records, 'b', 600, 600 + seconds))]).toEqual([phase, [], []]);
      }
    }
  });

  test.each([8, 10, 12, 50, 1000])('does not switch when it shrinks %i times, and can still fail over', (by) => {
    const shrinking = (size: number) => (at: number) => (at < 900 ? size : Math.round(size / by));
    const a = { replica: 'a', every: 15, samples: shrinking(9600) };
    const b = { replica: 'b', every: 15, from: 6, samples: shrinking(10_000) };
    expect(changes(recordsOf([a, b], 3600))).toEqual([]);
    expect(changes(recordsOf([{ ...a, until: 961 }, b], 3600))).toEqual([[996, 'b', 'failover']]);
  });

  test('whose replicas shrink one after the other switches once, and has its standby back within minutes', () => {
    const shrinking = (from: number) => (at: number) => (at < from ? 10_000 : 200);
    const senders = [
      { replica: 'a', every: 15, samples: shrinking(900), until: 1600 },
      { replica: 'b', every: 15, from: 6, samples: shrinking(1020), until: 1440 },
    ];
    expect(changes(recordsOf(senders, 1600))).toEqual([
      [921, 'b', 'failover'],
      [1470, 'a', 'failover'],
    ]);
  });
});
