import { describe, expect, test } from '@jest/globals';

import type { Sample } from '../../data/samples.ts';
import { Findings } from '../../judge/findings.ts';
import { type Delivered, judgePromise, type SeriesCase } from '../../judge/promise.ts';

/** Scrapes every ten seconds of a counter of the time. All arguments are in seconds. */
function scrapes(from: number, to: number, { every = 10, delay = 0, lag = 0 } = {}): readonly Delivered[] {
  return Array.from({ length: Math.floor((to - from) / every) + 1 }, (_, at) => {
    const second = from + at * every;
    return { timestampMs: second * 1000, value: second - lag, arrivedAtMs: (second + delay) * 1000 };
  });
}

function marker(second: number): Delivered {
  return { timestampMs: second * 1000, value: NaN, arrivedAtMs: second * 1000 };
}

function kindsOf(
  replicas: SeriesCase['replicas'],
  output: readonly Sample[],
  more: Partial<SeriesCase> = {},
): readonly string[] {
  const findings = new Findings();
  judgePromise({ name: 's', isCounter: true, replicas, output, ...more }, findings);
  return findings.lines.map((line) => line.split(':')[0] ?? '');
}

const GAP = 'a gap that a replica could fill';
/** Replica a loses the scrapes from 50 to 70 s. */
const BEFORE = scrapes(0, 40);
const AFTER = scrapes(80, 120);
const A = [...BEFORE, ...AFTER];
const B = scrapes(3, 123);

describe('the judge of the promise', () => {
  test.each<[what: string, output: readonly Sample[]]>([
    ['one replica throughout', B],
    ['a change of source', [...BEFORE, ...scrapes(53, 123)]],
    ['a hole that is filled', [...BEFORE, ...scrapes(53, 73), ...AFTER]],
  ])('accepts %s', (_what, output) => {
    expect(kindsOf([A, B], output)).toEqual([]);
  });

  test('accepts a gap only if none of its fillers is promised', () => {
    expect(kindsOf([A, B], A, { isUnpromised: (_sample, replica) => replica === 1 })).toEqual([]);
    expect(kindsOf([A, B], A, { isUnpromised: (_sample, replica) => replica === 0 })).toEqual([GAP]);
    expect(kindsOf([A, B], A, { isUnpromised: (_sample, _replica, { toMs }) => toMs < 40_000 })).toEqual([GAP]);
  });

  test.each<[kind: string, output: readonly Sample[]]>([
    [GAP, A],
    [GAP, [...BEFORE, ...scrapes(63, 123)]],
    ['a series stops while a replica delivers it', BEFORE],
    ['a series begins late', scrapes(23, 123)],
    ['a series is missing', []],
    ['a sample twice', [...scrapes(3, 53), ...scrapes(53, 123)]],
    ['a series goes back', [...scrapes(3, 53), ...scrapes(43, 123)]],
    ['two replicas within half an interval', [...BEFORE, ...scrapes(43, 123)]],
    ['a sample that no replica sent', [...B, ...scrapes(133, 133)]],
    ['a stale marker that no replica sent', [...B, marker(133)]],
  ])('finds %s', (kind, output) => {
    expect(kindsOf([A, B], output)).toEqual([kind]);
  });

  test('measures each series by its own interval, whatever the age and the repeats of its timestamps', () => {
    const slow = scrapes(0, 1200, { every: 120, delay: 600 });
    const repeated = slow.flatMap((sample) => [sample, sample, sample]);
    expect(kindsOf([repeated, repeated], slow)).toEqual([]);
    expect(kindsOf([repeated, repeated], slow.toSpliced(4, 1))).toEqual([GAP]);
  });

  test('measures a series that comes and goes by its scrapes, not by its absences', () => {
    const rare = scrapes(0, 200, { every: 40 }).flatMap((sample) => [sample, marker(sample.timestampMs / 1000 + 10)]);
    expect(kindsOf([rare, []], rare)).toEqual([]);
    expect(kindsOf([rare, scrapes(33, 63)], rare)).toContain(GAP);
  });

  test('does not miss samples that are not yet due', () => {
    expect(kindsOf([A, B], BEFORE, { dueAtMs: 60_000 })).toEqual([]);
    expect(kindsOf([A, B], BEFORE, { dueAtMs: 65_000 })).toEqual(['a series stops while a replica delivers it']);
  });

  test('finds one lost scrape even if the replicas are exactly half an interval apart', () => {
    const skipping = scrapes(0, 120).toSpliced(5, 1);
    expect(kindsOf([skipping, scrapes(5, 125)], skipping)).toEqual([GAP]);
  });

  test('accepts a gap that all replicas have', () => {
    expect(kindsOf([A, [...scrapes(3, 43), ...scrapes(83, 123)]], A)).toEqual([]);
  });

  test('expects a filler only if it arrived before the sample that ends the gap', () => {
    const arriving = (second: number) => B.map((sample) => ({ ...sample, arrivedAtMs: second * 1000 }));
    expect(kindsOf([A, arriving(79)], A)).toEqual([GAP]);
    expect(kindsOf([A, arriving(81)], A)).toEqual([]);
  });

  test('accepts a gap of a replica that was live, unless that replica had the scrape itself', () => {
    expect(kindsOf([A, B], A, { wasLive: () => true })).toEqual([]);
    expect(kindsOf([A, B], A, { wasLive: () => false })).toEqual([GAP]);
    expect(kindsOf([scrapes(0, 120), B], A, { wasLive: () => true })).toEqual([GAP]);
  });

  test('allows the first minutes to be missing only of a series that some replica lacks', () => {
    expect(kindsOf([[], scrapes(0, 600)], scrapes(300, 600))).toEqual([]);
    expect(kindsOf([[], scrapes(0, 600)], scrapes(330, 600))).toEqual(['a series begins late']);
  });

  test('lets the marker of a failed scrape stand until the standby’s next scrape, and no longer', () => {
    const failed = [...BEFORE, marker(50), ...scrapes(60, 120)];
    expect(kindsOf([failed, B], [...BEFORE, marker(50), ...scrapes(53, 123)])).toEqual([]);
    expect(kindsOf([failed, scrapes(9, 129)], failed)).toEqual([]);
    expect(kindsOf([failed, B], failed)).toEqual([GAP]);
    expect(kindsOf([failed, B], failed, { lacksUp: true })).toEqual([]);
  });

  test('finds a standby’s stale marker in a series that its source continues', () => {
    const failed = [...scrapes(3, 33), marker(43), ...scrapes(53, 123)];
    const output = [...BEFORE, marker(43), ...scrapes(50, 120)];
    expect(kindsOf([scrapes(0, 120), failed], output)).toEqual(['a series ends while a replica has it']);
  });

  test('expects one stale marker when all replicas end a series', () => {
    const replicas = [
      [...BEFORE, marker(50)],
      [...scrapes(3, 43), marker(53)],
    ];
    expect(kindsOf(replicas, [...BEFORE, marker(50)])).toEqual([]);
    expect(kindsOf(replicas, BEFORE)).toEqual(['a series that all replicas ended goes on']);
    expect(kindsOf(replicas, [...BEFORE, marker(50), marker(53)])).toEqual(['a series ends twice']);
  });

  test('wants the first scrape after a failure only of the replica whose stale marker is stored', () => {
    const late = [...BEFORE, marker(50), ...scrapes(60, 120)];
    const early = [...scrapes(3, 33), marker(43), ...scrapes(53, 123)];
    expect(kindsOf([late, early], late)).toEqual([]);
    expect(kindsOf([late, early], [...scrapes(3, 33), marker(43), ...scrapes(60, 120)])).toContain(GAP);
  });

  test('accepts two stale markers in a row if one replica sent both', () => {
    const sent = [...BEFORE, marker(50), marker(60)];
    expect(kindsOf([sent, sent], sent)).toEqual([]);
  });

  test('accepts a stale marker for a series that only a gone replica had', () => {
    expect(kindsOf([BEFORE, []], [...BEFORE, marker(50)])).toEqual([]);
  });

  test('finds a counter that falls because a clock is ahead, and accepts the gap that avoids it', () => {
    const ahead = scrapes(3, 123, { lag: 25 });
    const falling = [...BEFORE, ...ahead.slice(5)];
    expect(kindsOf([BEFORE, ahead], falling)).toEqual(['a false counter reset']);
    expect(kindsOf([BEFORE, ahead], falling, { isCounter: false })).toEqual([]);
    const skipping = [...BEFORE, ...ahead.slice(7)];
    expect(kindsOf([BEFORE, ahead], skipping)).toEqual([]);
    expect(kindsOf([BEFORE, ahead], skipping, { isCounter: false })).toEqual([GAP]);
  });

  test('accepts a real reset at a change of source', () => {
    const reset = scrapes(53, 123, { lag: 50 });
    expect(kindsOf([BEFORE, [...scrapes(3, 43), ...reset]], [...BEFORE, ...reset])).toEqual([]);
  });

  test('finds a counter that rises 5 % too fast', () => {
    const fast = B.map((sample) => ({ ...sample, value: 1.05 * sample.value }));
    expect(kindsOf([A, B], fast)).toEqual(['a sample that no replica sent']);
  });

  test.each<[reason: string, standby: readonly Delivered[]]>([
    ['came too late', [...scrapes(3, 43), ...scrapes(53, 123, { delay: 150 })]],
    ['would make a counter fall', scrapes(3, 123, { lag: 50 })],
    ["is one of a replica's first two", scrapes(63, 123)],
  ])('counts a gap whose filler %s', (reason, standby) => {
    const findings = new Findings();
    judgePromise({ name: 's', isCounter: true, replicas: [A, standby], output: A }, findings);
    expect(findings.lines).toEqual([]);
    expect(findings.excuses.lines).toEqual([`1 × a gap whose filler ${reason}`]);
  });
});
