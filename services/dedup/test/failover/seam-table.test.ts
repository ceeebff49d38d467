import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';

import { type SeamSample, SeamTable, SEND_SKEW_MS } from '../../src/failover/seam-table.ts';

const gauge = (value: number): SeamSample => ({ value, stale: false, monotonic: false });
const counter = (value: number): SeamSample => ({ value, stale: false, monotonic: true });
const MARKER: SeamSample = { value: NaN, stale: true, monotonic: false };

/** Returns a seam whose previous replica sent these samples of series 1/1. Times are in seconds. */
function seamOf(samples: readonly (readonly [number, SeamSample])[]): SeamTable {
  const table = new SeamTable();
  for (const [seconds, sample] of samples) table.recordEmitted(1, 1, seconds * 1000, sample);
  return table;
}

const admitted = (table: SeamTable, samples: readonly (readonly [number, SeamSample])[]): readonly number[] =>
  samples.filter(([seconds, sample]) => table.admits(1, 1, seconds * 1000, sample)).map(([seconds]) => seconds);

describe('a known series', () => {
  test('S2, S3: resumes no earlier than half an interval after its last sample', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(2)],
    ]);
    expect(
      admitted(table, [
        [7, gauge(0)],
        [22.499, gauge(0)],
        [22.5, gauge(0)],
        [22.6, gauge(0)],
      ]),
    ).toEqual([22.5, 22.6]);
  });

  test('drops retries of suppressed samples after it resumes', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(2)],
    ]);
    const sent = [20, 35, 20, 34, 35, 50, 40].map((seconds) => [seconds, gauge(0)] as const);
    expect(admitted(table, sent)).toEqual([35, 35, 50, 40]);
  });

  test('does not infer a longer interval from a missed scrape', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(2)],
      [45, gauge(2)],
    ]);
    expect(admitted(table, [[52.5, gauge(0)]])).toEqual([52.5]);
  });

  test('S2: does not infer an interval above one minute', () => {
    const table = seamOf([
      [0, gauge(1)],
      [120, gauge(2)],
    ]);
    expect(
      admitted(table, [
        [149, gauge(0)],
        [150, gauge(0)],
      ]),
    ).toEqual([150]);
  });

  test('resumes immediately if it has only one sample', () => {
    expect(
      admitted(seamOf([[15, gauge(1)]]), [
        [15, gauge(0)],
        [15.001, gauge(0)],
      ]),
    ).toEqual([15.001]);
  });

  test('S6: resumes immediately after the previous replica’s stale marker', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(1)],
      [30, MARKER],
    ]);
    expect(admitted(table, [[31, gauge(0)]])).toEqual([31]);
  });

  test('ends with the successor’s stale marker', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(1)],
    ]);
    expect(admitted(table, [[30, MARKER]])).toEqual([30]);
    expect(admitted(table, [[200, gauge(0)]])).toEqual([200]);
    expect(table.takeOrphans()).toEqual([]);
  });
});

test('S6: a marked orphan gets no second stale marker from the successor', () => {
  const table = seamOf([
    [0, gauge(1)],
    [15, gauge(1)],
  ]);
  table.admits(2, 2, 200_000, gauge(0));
  expect(table.takeOrphans()).toEqual([{ high: 1, low: 1, timestampMs: 30_000 }]);
  expect(
    admitted(table, [
      [20, gauge(0)],
      [210, MARKER],
      [225, gauge(0)],
      [240, MARKER],
    ]),
  ).toEqual([20, 225, 240]);
});

test('S6: a suppressed counter is not an orphan and ends with the successor’s stale marker', () => {
  const table = seamOf([
    [0, counter(100)],
    [60, counter(200)],
  ]);
  expect(admitted(table, [[180, counter(10)]])).toEqual([]);
  expect(table.takeOrphans()).toEqual([]);
  expect(table.takeOrphans(true)).toEqual([]);
  expect(admitted(table, [[240, MARKER]])).toEqual([240]);
});

test('S6: at the last record, a series seen only once is assumed to be slow', () => {
  const table = seamOf([[0, gauge(1)]]);
  for (const timestampMs of [0, 5000]) table.recordEmitted(3, 3, timestampMs, gauge(1));
  table.admits(2, 2, 89_000, gauge(1));
  expect(table.takeOrphans(true).map(({ high }) => high)).toEqual([3]);
  table.admits(2, 2, 90_000, gauge(1));
  expect(table.takeOrphans(true).map(({ high }) => high)).toEqual([1]);
});

test('S6: at the last record, a series ends if the successor should have sent it by then', () => {
  const table = seamOf([
    [0, gauge(1)],
    [60, gauge(1)],
  ]);
  table.admits(2, 2, 149_000, gauge(1));
  expect(table.takeOrphans()).toEqual([]);
  expect(table.takeOrphans(true)).toEqual([]);
  table.admits(2, 2, 150_000, gauge(1));
  expect(table.takeOrphans()).toEqual([]);
  expect(table.takeOrphans(true)).toEqual([{ high: 1, low: 1, timestampMs: 120_000 }]);
  expect(table.takeOrphans(true)).toEqual([]);
});

describe('S5: a counter', () => {
  const previous = [
    [0, counter(100)],
    [15, counter(110)],
  ] as const;

  test('is suppressed at most twice while it is below the last value', () => {
    expect(
      admitted(seamOf(previous), [
        [10, counter(80)],
        [25, counter(90)],
        [40, counter(100)],
        [55, counter(105)],
      ]),
    ).toEqual([55]);
  });

  test('is suppressed for 30 s at short scrape intervals to allow for clock skew', () => {
    const table = seamOf([
      [0, counter(100)],
      [1, counter(101)],
    ]);
    const seen = Array.from({ length: 40 }, (_, i) => 2 + i).filter((at) => table.admits(1, 1, at * 1000, counter(at)));
    expect(seen[0]).toBe(31);
  });

  test('resumes once it reaches the last value', () => {
    expect(
      admitted(seamOf(previous), [
        [10, counter(100)],
        [25, counter(109)],
        [40, counter(110)],
      ]),
    ).toEqual([40]);
  });

  test('is not suppressed if the successor also saw it reset', () => {
    expect(
      admitted(seamOf(previous), [
        [10, counter(108)],
        [25, counter(3)],
      ]),
    ).toEqual([25]);
  });

  test('is suppressed only once per sample, regardless of retries', () => {
    const table = seamOf(previous);
    const seen = [25, 25, 25].map((second) => table.admits(1, 1, second * 1000, counter(90)));
    expect([...seen, table.admits(1, 1, 40_000, counter(120))]).toEqual([false, false, false, true]);
  });

  test('resumes if a successor with a slow clock saw it reset after the previous replica stopped', () => {
    const behind = [
      [60, counter(130)],
      [75, counter(3)],
      [90, counter(4)],
      [125, counter(6)],
    ] as const;
    const last = [
      [100, counter(100)],
      [115, counter(110)],
    ] as const;
    // The successor's clock is behind, so its sample at 75 s was scraped after the previous replica's last.
    const gone = seamOf(last);
    gone.markPreviousStopped();
    expect(admitted(gone, behind)).toEqual([125]);
    // Otherwise the previous replica may have seen the same reset, and the value may be outdated.
    expect(admitted(seamOf(last), behind)).toEqual([]);
  });

  test('does not mistake a late request for a reset', () => {
    expect(
      admitted(seamOf(previous), [
        [25, counter(95)],
        [40, counter(99)],
        [25, counter(95)],
        [55, counter(113)],
      ]),
    ).toEqual([55]);
  });

  test('does not prevent a gauge from decreasing', () => {
    expect(admitted(seamOf(previous), [[25, gauge(1)]])).toEqual([25]);
  });
});

describe('a series unknown to the previous replica', () => {
  test('starts with samples too recent for the previous replica to have sent', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(1)],
      [30, gauge(1)],
    ]);
    const floor = 30_000 - SEND_SKEW_MS - 15_000;
    expect([table.admits(2, 2, floor, gauge(0)), table.admits(2, 2, floor + 1, gauge(0))]).toEqual([false, true]);
  });

  test('starts immediately if the seam is empty', () => {
    expect(new SeamTable().admits(2, 2, 0, gauge(0))).toBe(true);
  });
});

describe('S6: stale markers', () => {
  test('a series ended by the previous replica gets no second marker', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, MARKER],
    ]);
    expect(
      admitted(table, [
        [22, MARKER],
        [37, gauge(1)],
        [52, MARKER],
      ]),
    ).toEqual([37, 52]);
  });

  test('a series does not start with a marker', () => {
    const table = seamOf([[0, gauge(1)]]);
    const seen = [22_000, 37_000, 52_000].map((ms, i) => table.admits(2, 2, ms, i === 1 ? gauge(1) : MARKER));
    expect(seen).toEqual([false, true, true]);
  });
});

describe('S6: orphans', () => {
  test('get one marker an interval after their last sample, once the successor is well past it', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(1)],
    ]);
    table.admits(2, 2, 74_999, gauge(0));
    expect(table.takeOrphans()).toEqual([]);
    table.admits(2, 2, 75_000, gauge(0));
    expect(table.takeOrphans()).toEqual([{ high: 1, low: 1, timestampMs: 30_000 }]);
    expect(table.takeOrphans()).toEqual([]);
    expect(table.admits(1, 1, 80_000, gauge(0))).toBe(true);
  });

  test('get no marker if they have already ended', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, MARKER],
    ]);
    table.admits(2, 2, 1e9, gauge(0));
    expect(table.takeOrphans()).toEqual([]);
  });
});

test('tracks any number of series independently', () => {
  fc.assert(
    fc.property(
      fc.uniqueArray(fc.tuple(fc.integer(), fc.integer()), { selector: String, maxLength: 500 }),
      (series) => {
        const table = new SeamTable();
        series.forEach(([high, low], i) => table.recordEmitted(high, low, i + 1, gauge(i)));
        expect(table.size).toBe(series.length);
        series.forEach(([high, low], i) => {
          expect(table.admits(high, low, i + 1, gauge(0))).toBe(false);
          expect(table.admits(high, low, i + 2, gauge(0))).toBe(true);
        });
      },
    ),
  );
});

test('S3: the seam is 0.5 to 1.5 intervals wide for any scrape offset', () => {
  const phases = fc.record({
    interval: fc.integer({ min: 2, max: 60 }),
    phase: fc.double({ min: 0, max: 0.999, noNaN: true }),
    died: fc.integer({ min: 2, max: 20 }),
  });
  fc.assert(
    fc.property(phases, ({ interval, phase, died }) => {
      const table = new SeamTable();
      const step = interval * 1000;
      for (let i = 0; i <= died; i++) table.recordEmitted(1, 1, i * step, counter(i));
      const first = Array.from({ length: died + 4 }, (_, i) => Math.floor((i + phase) * step)).find((ms) =>
        table.admits(1, 1, ms, counter(ms / step)),
      );
      const width = (first ?? NaN) - died * step;
      expect(width).toBeGreaterThanOrEqual(step / 2);
      expect(width).toBeLessThanOrEqual(step * 1.5);
    }),
  );
});

describe('a series that only the successor has', () => {
  test('S6: is never an orphan, even in a large table', () => {
    const table = seamOf([
      [0, gauge(1)],
      [15, gauge(2)],
    ]);
    for (let i = 2; i < 2000; i++) expect(table.admits(i, i, 30_000, gauge(1))).toBe(true);
    expect(table.admits(1, 1, 30_000, gauge(1))).toBe(true);
    table.admits(2, 2, 200_000, gauge(1));
    expect(table.takeOrphans()).toEqual([]);
  });
});

describe('takeFindings', () => {
  test('reports the widest seam and the suppressed counters once', () => {
    const table = seamOf([
      [0, counter(100)],
      [15, counter(200)],
    ]);
    expect(table.takeFindings()).toEqual({ held: 0, widestSeamMs: 0 });
    expect(admitted(table, [[23, counter(150)]])).toEqual([]);
    expect(table.takeFindings()).toEqual({ held: 1, widestSeamMs: 0 });
    expect(admitted(table, [[38, counter(250)]])).toEqual([38]);
    expect(table.takeFindings()).toEqual({ held: 0, widestSeamMs: 23_000 });
    expect(table.takeFindings()).toEqual({ held: 0, widestSeamMs: 0 });
  });
});
