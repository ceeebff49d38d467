import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';

import { EVALUATION_INTERVAL_MS } from '../../src/election/replica-health.ts';
import { ScrapeSteps, type SteppingRecord } from '../../src/spread/scrape-steps.ts';

const T = 1_700_000_000_000;

/** Returns a record that covers a range of scrapes and arrives right after the last. */
function sent(replica: string, fromS: number, untilS = fromS): SteppingRecord {
  return {
    replica,
    timestampMs: T + untilS * 1000,
    minTimestampMs: T + fromS * 1000,
    maxTimestampMs: T + untilS * 1000,
  };
}

/** Sends a record every 5 s. */
function steady(steps: ScrapeSteps, replica: string, fromS: number, untilS: number): void {
  for (let at = fromS; at < untilS; at += 5) steps.observe(sent(replica, at));
}

describe('ScrapeSteps', () => {
  test('detects a gap of 1.5 regular steps once it has enough history', () => {
    for (const [untilS, nextS, isHole] of [
      [200, 202, false],
      [200, 203, true],
      [60, 70, false],
    ] as const) {
      // prettier-ignore
      const steps = new ScrapeSteps();
      steady(steps, 'a', 0, untilS);
      expect(steps.observe(sent('a', nextS))).toBe(isHole);
    }
  });

  test('does not treat late or retried records as gaps', () => {
    const steps = new ScrapeSteps();
    steady(steps, 'a', 0, 200);
    expect(steps.observe({ ...sent('a', 200, 230), timestampMs: T + 260_000 })).toBe(false);
    expect(steps.observe({ ...sent('a', 200, 230), timestampMs: T + 290_000 })).toBe(false);
    expect(steps.observe({ replica: 'a', timestampMs: T + 291_000 })).toBe(false);
  });

  test('reports whether another replica was seen since a given time', () => {
    const steps = new ScrapeSteps();
    steps.observe(sent('a', 10));
    expect(steps.hasSeenAnother('a', T)).toBe(false);
    steps.observe(sent('b', 8));
    expect(steps.hasSeenAnother('a', T + 8000)).toBe(true);
    expect(steps.hasSeenAnother('a', T + 8001)).toBe(false);
    expect([steps.heardAtMs('b'), steps.heardAtMs('c')]).toEqual([T + 8000, -Infinity]);
  });

  test('tracks sixteen replicas and evicts the least recently seen', () => {
    const steps = new ScrapeSteps();
    for (let i = 0; i < 17; i++) steps.observe(sent(`r${i}`, i));
    expect(steps.snapshot()).toHaveLength(16);
    expect(steps.heardAtMs('r0')).toBe(-Infinity);
  });

  test('P13: gives the same results after a restore', () => {
    const record = fc.record({ replica: fc.constantFrom('a', 'b', 'c'), gapMs: fc.nat(2 * EVALUATION_INTERVAL_MS) });
    fc.assert(
      fc.property(fc.array(record, { maxLength: 80 }), fc.nat(80), (records, at) => {
        let now = T;
        const all = records.map(({ replica, gapMs }) => {
          now += gapMs;
          return { replica, timestampMs: now, minTimestampMs: now - 1000, maxTimestampMs: now };
        });
        const whole = new ScrapeSteps();
        const expected = all.map((each) => whole.observe(each));
        const first = new ScrapeSteps();
        const before = all.slice(0, at).map((each) => first.observe(each));
        const second = ScrapeSteps.restore(first.snapshot());
        expect([...before, ...all.slice(at).map((each) => second.observe(each))]).toEqual(expected);
        expect(second.snapshot()).toEqual(whole.snapshot());
      }),
    );
  });
});
