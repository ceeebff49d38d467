import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';

import { FILL_TERM_MS, type FillInput, FillPlan, type FillStep } from '../../src/fill/fill-plan.ts';
import { TargetWatch } from '../../src/fill/target-watch.ts';

const T = 1_700_000_000_000;
const X = '00000000000000aa';
const Y = '00000000000000bb';

/** A record's time in seconds, its replica and the targets it reports down. */
type SeenRecord = readonly [at: number, replica: string, ...down: string[]];

/** Feeds records to a plan and returns its steps. Replica `a` is elected. */
function stepsOf(plan: FillPlan, records: readonly SeenRecord[], more: Partial<FillInput> = {}): readonly FillStep[] {
  return records.flatMap(([at, replica, ...downTargets], offset) => {
    const timestampMs = T + at * 1000;
    plan.observe({ replica, timestampMs, maxTimestampMs: timestampMs, downTargets });
    if (replica !== 'a') return [];
    const reportsDown = downTargets.length > 0;
    const step = plan.decide({ offset, timestampMs, epoch: 1, elected: 'a', reportsDown, mayFill: true, ...more });
    return step === undefined ? [] : [step];
  });
}

const kinds = (steps: readonly FillStep[]): readonly string[] =>
  steps.map(({ kind, standby, targets }) => [kind, standby, ...targets].join(' '));

/** Both replicas send a record, then `a` reports X down. */
const LOSES_X: readonly SeenRecord[] = [
  [0, 'b'],
  [1, 'a'],
  [16, 'a', X],
];

describe('FillPlan', () => {
  test('opens a fill at the record that reports a target down only for the elected replica', () => {
    expect(stepsOf(new FillPlan(), LOSES_X)).toEqual([
      { kind: 'open', offset: 2, atMs: T + 16_000, epoch: 1, elected: 'a', standby: 'b', targets: [X] },
    ]);
  });

  test.each<[string, readonly SeenRecord[], Partial<FillInput>]>([
    ['fills are off, or a seam is open', LOSES_X, { mayFill: false }],
    ['no standby was seen', [[1, 'a', X]], {}],
    ['the standby was not seen recently', [[0, 'b'], [130, 'a', X]], {}], // prettier-ignore
    ['the target is also down for the standby', [[0, 'b', X], [1, 'a', X]], {}], // prettier-ignore
  ])('opens no fill while %s', (_, records, more) => {
    expect(stepsOf(new FillPlan(), records, more)).toEqual([]);
  });

  test('can close a fill and open the next with one record', () => {
    const records: readonly SeenRecord[] = [...LOSES_X, [31, 'a', X], [46, 'b'], [71, 'b'], [72, 'a', Y]];
    expect(kinds(stepsOf(new FillPlan(), records))).toEqual([`open b ${X}`, `open b ${Y}`]);
  });

  test('D9: sticks to the first standby that can scrape the target', () => {
    const records: readonly SeenRecord[] = [
      [0, 'b', X],
      [1, 'c'],
      [2, 'd'],
      [3, 'a', X],
      [17, 'd'],
      [18, 'a', X, Y],
    ];
    expect(kinds(stepsOf(new FillPlan(), records))).toEqual([`open c ${X}`, `extend c ${Y}`]);
  });

  test('P12: picks the first standby by name, regardless of arrival order', () => {
    for (const [first, second] of [
      ['b', 'c'],
      ['c', 'b'],
    ] as const) {
      // prettier-ignore
      expect(kinds(stepsOf(new FillPlan(), [[0, first], [0, second], [1, 'a', X]]))).toEqual([`open b ${X}`]); // prettier-ignore
    }
  });

  test('uses a recovered standby two intervals plus the skew after its last down report', () => {
    const down = [0, 15, 30].flatMap((at): SeenRecord[] => [
      [at, 'b', X],
      [at + 1, 'a', X],
    ]);
    const later = [45, 60, 75].flatMap((at): SeenRecord[] => [
      [at, 'b'],
      [at + 1, 'a', X],
    ]);
    const steps = stepsOf(new FillPlan(), [...down, ...later]);
    // The record at 75 s is the standby's first after 30 s + 2 * 15 s + 10 s of skew.
    expect(steps.map(({ kind, atMs }) => [kind, (atMs - T) / 1000])).toEqual([['open', 76]]);
  });

  test.each<[string, readonly SeenRecord[], Partial<FillInput>]>([
    ['the elected replica recovers', [[31, 'a', X], [46, 'b'], [72, 'a']], {}], // prettier-ignore
    ['the standby also loses the target', [[31, 'b', X], [32, 'a', X]], {}], // prettier-ignore
    ['the standby is silent', [[135, 'a', X]], {}],
  ])('closes the fill when %s', (_, records, more) => {
    expect(kinds(stepsOf(new FillPlan(), [...LOSES_X, ...records], more))).toEqual([`open b ${X}`, 'close b']);
  });

  test('closes the fill when fills are disabled or the epoch ends', () => {
    const plan = new FillPlan();
    stepsOf(plan, LOSES_X);
    expect(kinds(stepsOf(plan, [[17, 'a', X]], { mayFill: false }))).toEqual(['close b']);
    stepsOf(plan, [[18, 'a', X]]);
    expect(plan.open).toBeDefined();
    plan.ended();
    expect(plan.open).toBeUndefined();
  });

  test('starts a new term after five minutes with the targets that are still down', () => {
    const records: SeenRecord[] = [...LOSES_X];
    for (let at = 31; at <= 331; at += 15) records.push([at - 1, 'b'], [at, 'a', X]);
    const steps = stepsOf(new FillPlan(), records);
    expect(kinds(steps)).toEqual([`open b ${X}`, `open b ${X}`]);
    expect((steps[1]?.atMs ?? 0) - (steps[0]?.atMs ?? 0)).toBe(FILL_TERM_MS);
  });

  test('D8: limits look-backs to a burst of four, then one every 30 s', () => {
    const records: SeenRecord[] = [[0, 'b']];
    for (let at = 1; at <= 61; at++) records.push([at, 'a', at.toString(16).padStart(16, '0')]);
    const steps = stepsOf(new FillPlan(), records);
    expect(steps.map(({ atMs }) => (atMs - T) / 1000)).toEqual([1, 2, 3, 4, 31, 61]);
    expect(steps.at(-1)?.targets).toHaveLength(30);
  });

  test('D6: makes the same decisions after it is stored and restored', () => {
    const entry = fc.tuple(
      fc.integer({ min: 0, max: 40 }),
      fc.constantFrom('a', 'a', 'b', 'c'),
      fc.subarray([X, Y, '00000000000000cc']),
    );
    fc.assert(
      fc.property(fc.array(entry, { maxLength: 60 }), fc.nat(60), (entries, cut) => {
        let at = 0;
        const records = entries.map(([pause, replica, down]): SeenRecord => [(at += pause), replica, ...down]);
        const whole = new FillPlan();
        const steps = [...stepsOf(whole, records.slice(0, cut))];
        const open = steps.slice(
          Math.max(
            0,
            steps.findLastIndex(({ kind }) => kind === 'open'),
          ),
        );
        const state = JSON.parse(JSON.stringify(whole.snapshot())) as ReturnType<FillPlan['snapshot']>;
        const again = new FillPlan(state, open);
        expect(stepsOf(again, records.slice(cut))).toEqual(stepsOf(whole, records.slice(cut)));
        expect(again.snapshot()).toEqual(whole.snapshot());
      }),
    );
  });
});

describe('TargetWatch', () => {
  test('D9: ignores and counts reports over the limit', () => {
    const watch = new TargetWatch();
    const downTargets = Array.from({ length: 600 }, (_, i) => i.toString(16).padStart(16, '0'));
    expect(watch.observe({ replica: 'a', timestampMs: T, maxTimestampMs: T, downTargets })).toBe(88);
    expect(watch.size).toBe(512);
  });

  test('D9: evicts the least recently seen of 17 replicas along with its reports', () => {
    const watch = new TargetWatch();
    for (let i = 0; i <= 16; i++) {
      const timestampMs = T + i;
      watch.observe({ replica: `r${i}`, timestampMs, maxTimestampMs: timestampMs, downTargets: [X] });
    }
    expect(watch.snapshot().map(({ replica }) => replica)).toEqual(Array.from({ length: 16 }, (_, i) => `r${i + 1}`));
    expect(watch.size).toBe(16);
  });

  test('does not count a replica as alive from a record without samples', () => {
    const watch = new TargetWatch();
    watch.observe({ replica: 'b', timestampMs: T, downTargets: [] });
    expect(watch.isAlive('b', T)).toBe(false);
  });
});
