import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { Watermark, type WatermarkHold } from '../../src/output/watermark.ts';

const SETTINGS = { delayMs: 70_000, timeoutMs: 120_000 };
const NO_HOLDS = (): readonly WatermarkHold[] => [];

const recordAt = (timeMs: number, receivedAtMs: number) => ({
  span: { minTimestampMs: timeMs, maxTimestampMs: timeMs },
  receivedAtMs,
});

/** Drives a watermark with times in seconds. */
class WatermarkHarness {
  readonly #watermark: Watermark;

  constructor(current = -Infinity) {
    this.#watermark = new Watermark(SETTINGS, current * 1000);
  }

  passed(key: string, sample: number, now: number): this {
    this.#watermark.passed(key, recordAt(sample * 1000, now * 1000), now * 1000);
    return this;
  }

  expects(key: string): this {
    this.#watermark.expect(key);
    return this;
  }

  at(now: number, holds: readonly WatermarkHold[] = []): number | undefined {
    const reachedMs = this.#watermark.advance(now * 1000, () => holds);
    return reachedMs === undefined ? undefined : reachedMs / 1000;
  }

  get current(): number {
    return this.#watermark.currentMs / 1000;
  }
}

const waiting = (key: string, last: number): WatermarkHold => ({ key, lastMs: last * 1000 });

describe('the watermark of a partition', () => {
  test('is a whole number after any pauses and backlogs, because readers refuse a record with any other', async () => {
    const step = fc.tuple(fc.constantFrom(1, 1001, 7003, 90_007, 900_001), fc.integer({ min: 0, max: 2_000_000 }));
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
        const watermark = new Watermark(SETTINGS, -Infinity);
        let nowMs = 10_000_000;
        const written = steps.flatMap(([gapMs, lateMs]) => {
          nowMs += gapMs;
          watermark.passed('a', recordAt(9_000_000 - lateMs, nowMs), nowMs);
          return watermark.advance(nowMs, NO_HOLDS) ?? [];
        });
        expect(written.filter((timeMs) => !Number.isInteger(timeMs))).toEqual([]);
      }),
    );
  });

  test('trails the slowest key’s newest sample by the delay', () => {
    const harness = new WatermarkHarness().passed('a', 500, 501).passed('b', 490, 501);
    expect(harness.at(502)).toBe(420);
  });

  test('does not move back when a key appears with older samples', () => {
    const harness = new WatermarkHarness().passed('a', 500, 501);
    expect(harness.at(502)).toBe(430);
    harness.passed('late', 450, 503);
    expect(harness.at(504)).toBeUndefined();
    harness.passed('late', 502, 504).passed('late', 512, 513).passed('late', 534, 535).passed('a', 533, 535);
    expect(harness.at(536)).toBe(463);
  });

  test('advances at most once per second of log time', () => {
    const harness = new WatermarkHarness().passed('a', 500, 501);
    expect(harness.at(502)).toBe(430);
    harness.passed('a', 502, 502);
    expect(harness.at(502.999)).toBeUndefined();
    expect(harness.at(503)).toBe(432);
  });

  test('clamps future timestamps to log time', () => {
    const harness = new WatermarkHarness().passed('a', 9999, 501);
    expect(harness.at(600)).toBe(431);
    harness.passed('a', 599, 601);
    expect(harness.at(602)).toBe(529);
  });

  test('waits for series with a hole until their key times out', () => {
    const harness = new WatermarkHarness().passed('a', 500, 501).passed('b', 500, 501);
    expect(harness.at(502, [waiting('a', 400)])).toBe(400);
    for (let now = 510; now <= 630; now += 10) {
      harness.passed('b', now, now);
      expect(harness.at(now, [waiting('a', 400)])).toBe(now < 630 ? undefined : 560);
    }
  });

  test('does not count a pause of all keys towards a silent key’s timeout', () => {
    const harness = new WatermarkHarness().passed('a', 500, 500).passed('b', 500, 500);
    expect(harness.at(500)).toBe(430);
    harness.passed('b', 5000, 5000);
    expect(harness.at(5001)).toBeUndefined();
    expect(harness.passed('b', 5002, 5002).at(5003)).toBeUndefined();
  });

  test.each([
    ['the same owner', (): WatermarkHarness => new WatermarkHarness()],
    ['a new owner', (): WatermarkHarness => new WatermarkHarness(430)],
  ])('stays before the slowest queue of a backlog of three hours, with %s', (_, create) => {
    const harness = create().passed('a', 500, 500).passed('b', 500, 500);
    if (harness.current === -Infinity) harness.at(500);
    const back = 11_300;
    for (let second = 1; second <= 6000; second++) {
      const now = back + second;
      const slow = Math.min(now, 500 + 3 * second);
      harness.at(now);
      expect(harness.current).toBeLessThan(slow);
      harness.passed('a', Math.min(now, 500 + 400 * second), now).passed('b', Math.min(now, 500 + 50 * second), now);
      // The second queue of b resumes 20 s after the first.
      if (second > 20) harness.passed('b', slow, now);
    }
    expect(harness.current).toBe(back + 5999 - 70);
  });

  test('gives up a backlog that does not shrink', () => {
    const harness = new WatermarkHarness().passed('a', 500, 500).passed('b', 500, 500);
    harness.at(500);
    for (let now = 2300; now <= 8000; now += 5)
      harness
        .passed('a', now, now)
        .passed('b', now - 1800, now)
        .at(now);
    expect(harness.current).toBe(8000 - 600 - 70);
  });

  test('is held back at most ten minutes by a lagging key', () => {
    const harness = new WatermarkHarness().passed('a', 0, 5000).passed('b', 5000, 5000);
    expect(harness.at(5000)).toBe(5000 - 600 - 70);
  });

  test('waits for a key whose progress is unknown', () => {
    const harness = new WatermarkHarness(100).expects('a').passed('b', 500, 500);
    expect(harness.at(501)).toBeUndefined();
    harness.passed('a', 499, 502);
    expect(harness.at(503)).toBe(429);
  });

  test('increases, stays below all timely samples and keeps up with them', async () => {
    const step = fc.record({
      wait: fc.integer({ min: 0, max: 15_000 }),
      key: fc.constantFrom('a', 'b', 'c'),
      age: fc.integer({ min: 0, max: 69_000 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const watermark = new Watermark(SETTINGS, -Infinity);
        let nowMs = 1_000_000;
        for (const { wait, key, age } of steps) {
          nowMs += wait;
          const beforeMs = watermark.currentMs;
          const reachedMs = watermark.advance(nowMs, NO_HOLDS) ?? Infinity;
          expect(reachedMs).toBeGreaterThan(beforeMs);
          const timestampMs = nowMs - age;
          expect(timestampMs).toBeGreaterThan(watermark.currentMs);
          watermark.passed(key, recordAt(timestampMs, nowMs), nowMs);
        }
        for (let i = 0; i < 30; i++) {
          nowMs += 5000;
          watermark.passed('a', recordAt(nowMs, nowMs), nowMs);
          watermark.advance(nowMs, NO_HOLDS);
        }
        expect(watermark.currentMs).toBe(nowMs - SETTINGS.delayMs);
      }),
    );
  });
});

test('the markers of a target that has ended put no cluster behind again after its backlog', () => {
  const watermark = new Watermark(SETTINGS, -Infinity);
  const pass = (sample: number, now: number, more = {}): void =>
    watermark.passed('a', { ...recordAt(sample * 1000, now * 1000), ...more }, now * 1000);
  for (let now = 0; now <= 100; now += 5) pass(now, now);
  pass(105, 400);
  for (let now = 400; now <= 420; now += 5) pass(now, now);
  pass(402, 422, { reason: 'end' });
  expect(watermark.behindMs('a')).toBeUndefined();
});
