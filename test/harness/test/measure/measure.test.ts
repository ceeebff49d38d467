import { describe, expect, test } from '@jest/globals';

import { parsePeak, parseStat } from '../../measure/process-usage.ts';
import { percentile, summarize } from '../../measure/statistics.ts';

describe('summarize', () => {
  test('gives the median, minimum and maximum', () => {
    expect(summarize([3, 1, 2])).toEqual({ median: 2, min: 1, max: 3 });
  });

  test('averages the two middle values of an even count', () => {
    expect(summarize([4, 1, 3, 2])).toEqual({ median: 2.5, min: 1, max: 4 });
  });

  test('sorts by value, not by text', () => {
    expect(summarize([10, 9, 100])).toEqual({ median: 10, min: 9, max: 100 });
  });

  test('rejects an empty list', () => {
    expect(() => summarize([])).toThrow(RangeError);
  });
});

describe('percentile', () => {
  const sorted = Array.from({ length: 100 }, (_, i) => i + 1);

  test('uses the nearest rank', () => {
    expect([0.01, 0.5, 0.99, 1].map((share) => percentile(sorted, share))).toEqual([1, 50, 99, 100]);
  });

  test('works for a single value', () => {
    expect(percentile([7], 0.99)).toBe(7);
  });

  test('rejects an empty list', () => {
    expect(() => percentile([], 0.5)).toThrow(RangeError);
  });
});

describe('usage of a process', () => {
  test('is parsed after a name with spaces and parentheses', () => {
    const line = '42 (a) b (c) S 1 42 42 0 -1 4194304 900 0 0 0 1234 56 0 0 20 0 11 0 100 1000 200';
    expect(parseStat(line)).toEqual({ userSeconds: 12.34, systemSeconds: 0.56 });
  });

  test('reports peak memory in bytes', () => {
    expect(parsePeak('VmPeak:\t  999 kB\nVmHWM:\t     100 kB\nVmRSS:\t 50 kB\n')).toBe(102_400);
  });
});
