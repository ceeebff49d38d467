import { describe, expect, test } from '@jest/globals';

import { ElectionTable } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';
import { elections, type ElectionSummary, recordsOf, type Sender, START_MS } from './senders.ts';

const A: Sender = { replica: 'a', every: 5 };
const B: Sender = { replica: 'b', every: 5, from: 2 };
const HOUR = 3600;

/** Returns all elections after the first. */
function run(
  senders: readonly Sender[],
  seconds: number,
  settings: Partial<ElectionSettings> = {},
): readonly ElectionSummary[] {
  const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, ...settings });
  return elections(table, recordsOf(senders, seconds)).slice(1);
}

/** Expects exactly one election, between the given times. */
function expectOne(
  results: readonly ElectionSummary[],
  [replica, why]: readonly [string, string],
  from: number,
  until: number,
): void {
  expect(results.map(([, ...what]) => what)).toEqual([[replica, why]]);
  expect(results[0]?.[0]).toBeGreaterThanOrEqual(from);
  expect(results[0]?.[0]).toBeLessThanOrEqual(until);
}

/** Returns a lag in seconds that grows steadily after `since`. */
const fallingBehind = (since: number) => (at: number) => 1 + Math.max(0, at - since) / 2;

describe('a live elected replica is replaced', () => {
  test('once, after it has lagged for a minute', () => {
    // At 720 s the lag reaches 60 s, which lowers the freshness score by the handover margin.
    expectOne(run([{ ...A, lag: fallingBehind(600) }, B], HOUR), ['b', 'score lagging'], 720 + 45, 720 + 105);
  });

  test('immediately when its clock is far ahead', () => {
    expectOne(run([{ ...A, lag: () => -90 }, B], HOUR), ['b', 'score clock-ahead'], 0, 15);
  });

  test('when it silently loses half of its targets', () => {
    const samples = (at: number) => (at < 1200 ? 100 : 50);
    expectOne(run([{ ...A, samples }, B], 2 * HOUR), ['b', 'score partial'], 1200 + 360, 1200 + 600);
  });

  test('when half of its targets are down', () => {
    const up = (at: number) => [10, at < 600 ? 0 : 5] as const;
    expectOne(run([{ ...A, up }, B], HOUR), ['b', 'score targets-down'], 600 + 60, 600 + 300);
  });

  test('when it keeps retrying the same request', () => {
    const stuck = (at: number) => 1 + Math.max(0, at - 600);
    expectOne(run([{ ...A, lag: stuck }, B], HOUR), ['b', 'score lagging'], 660 + 45, 660 + 105);
  });

  test('at any scrape interval up to two minutes', () => {
    for (const every of [1, 15, 30, 60, 120]) {
      const half = (at: number) => (at < 2400 ? 100 : 50);
      const results = run(
        [
          { ...A, every, samples: half },
          { ...B, every, from: every / 2 },
        ],
        2 * HOUR,
      );
      expectOne(results, ['b', 'score partial'], 2400 + 120, 2400 + 900);
    }
  });
});

test('far-future samples from both replicas do not hide a later loss of targets', () => {
  const samples = (at: number) => (at < 1300 ? 100 : 50);
  const lag = (at: number) => (at === 1200 ? -590 : 1);
  expectOne(
    run(
      [
        { ...A, samples, lag },
        { ...B, lag: (at) => (Math.abs(at - 1195) < 5 ? -590 : 1) },
      ],
      2 * HOUR,
    ),
    ['b', 'score partial'],
    1300 + 240,
    1300 + 500,
  );
});

test('a standby’s old down reports decay when it stops reporting targets', () => {
  const once = (at: number) => (at < 60 ? ([10, 10] as const) : ([0, 0] as const));
  const half = (at: number) => [10, at < 3600 ? 0 : 5] as const;
  const results = run(
    [
      { ...A, up: half },
      { ...B, up: once },
    ],
    2 * HOUR,
  );
  expectOne(results, ['b', 'score targets-down'], 3600 + 60, 3600 + 300);
});

describe('a live elected replica is not replaced', () => {
  test('by a standby that sent a single far-future sample', () => {
    expect(run([A, { ...B, lag: (at) => (at === 1202 ? -590 : 1) }], 2 * HOUR)).toEqual([]);
  });

  const behind = [{ ...A, lag: fallingBehind(600) }, B];

  test('when handovers are off', () => {
    const { handover } = DEFAULT_ELECTION_SETTINGS;
    expect(run(behind, HOUR, { handover: { ...handover, enabled: false } })).toEqual([]);
  });

  test('when it is the only one', () => {
    expect(run(behind.slice(0, 1), HOUR)).toEqual([]);
  });

  test('when the standby’s lead is within the margin', () => {
    const samples = () => 80;
    const up = () => [10, 0] as const;
    expect(run([{ ...A, samples, up }, B], 2 * HOUR)).toEqual([]);
  });

  test('when the standby is no better', () => {
    expect(
      run(
        [
          { ...A, lag: () => 300 },
          { ...B, lag: () => 400 },
        ],
        HOUR,
      ),
    ).toEqual([]);
    expect(
      run(
        [
          { ...A, up: () => [10, 5] },
          { ...B, up: () => [10, 5] },
        ],
        HOUR,
      ),
    ).toEqual([]);
  });

  test('when it is worse for less than a minute', () => {
    expect(run([{ ...A, lag: (at) => (at > 600 && at < 630 ? 200 : 1) }, B], HOUR)).toEqual([]);
  });

  test('while it is pinned', () => {
    const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
    const records = recordsOf(behind, HOUR);
    elections(table, records.slice(0, 10));
    table.applyOperatorCommand({ tenant: 'user', clusterId: 'user/c' }, { kind: 'pin', replica: 'a' });
    expect(elections(table, records.slice(10))).toEqual([]);
  });

  test('during the cool-down of the last handover', () => {
    // The replicas take turns lagging for five minutes.
    const turn = (which: number) => (at: number) => (Math.floor(at / 300) % 2 === which ? 200 : 1);
    const results = run(
      [
        { ...A, lag: turn(1) },
        { ...B, lag: turn(0) },
      ],
      HOUR,
    );
    const times = results.map(([at]) => at);
    for (const [i, at] of times.slice(1).entries()) expect(at - (times[i] ?? 0)).toBeGreaterThanOrEqual(600);
    expect(results.length).toBeGreaterThan(1);
    expect(results.length).toBeLessThanOrEqual(6);
  });

  test('during the cool-down of a manual failover', () => {
    const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
    const records = recordsOf([A, { ...B, lag: () => 300 }], HOUR);
    const name = { tenant: 'user', clusterId: 'user/c' };
    elections(table, records.slice(0, 100));
    expect(table.applyOperatorCommand(name, { kind: 'failover', replica: 'b' }).outcome).toBe('elected');
    const commandAtMs = table.nowMs;
    const results = elections(table, records.slice(100));
    const commandAt = (commandAtMs - START_MS) / 1000;
    expectOne(results, ['a', 'score lagging'], commandAt + 600, commandAt + 660);
  });

  test('when the better standby has since died', () => {
    expect(
      run(
        [
          { ...A, lag: fallingBehind(900) },
          { ...B, until: 600 },
        ],
        HOUR,
      ),
    ).toEqual([]);
  });
});

describe('with several standbys', () => {
  const dead: Sender = { ...A, until: 600 };
  const lagging: Sender = { ...B, lag: () => 300 };
  const well: Sender = { replica: 'c', every: 5, from: 4 };

  test('a failover elects the healthy standby regardless of arrival order', () => {
    expectOne(run([dead, lagging, well], HOUR), ['c', 'failover'], 625, 640);
    expectOne(run([dead, { ...lagging, from: 4 }, { ...well, from: 2 }], HOUR), ['c', 'failover'], 625, 640);
  });

  test('a failover does not wait for a better standby that is also silent', () => {
    expectOne(run([dead, lagging, { ...well, until: 600 }], HOUR), ['b', 'failover'], 625, 640);
  });

  test('a failover waits at most twice the failover timeout', () => {
    // The better standby's samples are too old for the sample timeout, so it cannot be elected yet.
    const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, failoverSampleTimeoutMs: 50_000 });
    const records = recordsOf([dead, { ...B, up: () => [10, 5] }, { ...well, lag: () => 29 }], 900);
    expectOne(elections(table, records).slice(1, 2), ['b', 'failover'], 655, 670);
  });

  test('a handover elects the best standby', () => {
    const worse: Sender = { ...B, from: 1, lag: () => 90 };
    const results = run([{ ...A, lag: () => 500 }, worse, well], 900);
    expectOne(results, ['c', 'score lagging'], 45, 120);
  });
});
