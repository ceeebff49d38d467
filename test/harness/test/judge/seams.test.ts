import { describe, expect, test } from '@jest/globals';

import { type Sample, type Samples, seriesKey } from '../../data/samples.ts';
import { SPACING_MS } from '../../judge/compare.ts';
import { judgeSeams, type SeamOutcome } from '../../judge/seams.ts';

const KEY = seriesKey({ __name__: 'requests_total' });

function scrapes(offsetMs: number): Sample[] {
  return Array.from({ length: 20 }, (_, at) => ({ timestampMs: offsetMs + 1000 * at, value: offsetMs + 1000 * at }));
}

const A = scrapes(0);
const B = scrapes(400);
const JOINED = [...A.slice(0, 10), ...B.slice(10)];

function judged(copy: readonly Sample[], replica: readonly Sample[] = B): SeamOutcome {
  const only = (list: readonly Sample[]): Samples => new Map(list.length === 0 ? [] : [[KEY, list]]);
  return judgeSeams(only(copy), { spacingMs: SPACING_MS, replicas: [only(replica)] });
}

describe('the judge of seams', () => {
  test('accepts a change of the replica', () => {
    expect(judged(JOINED).faults).toEqual([]);
  });

  test.each<[string, Sample[], string]>([
    ['a lost scrape', JOINED.toSpliced(5, 1), 'a hole of 2000 ms'],
    ['a series that stops', A.slice(0, 10), 'a hole of 10400 ms'],
    ['a series that begins late', B.slice(10), 'a hole of 10000 ms'],
    ['a lost series', [], 'a hole of 19000 ms'],
    ['a doubled series', [...A, ...B].toSorted((a, b) => a.timestampMs - b.timestampMs), 'has 40 scrapes for 20'],
    ['a false reset', JOINED.with(5, { timestampMs: 5000, value: 0 }), 'falls'],
  ])('finds %s', (_, copy, fault) => {
    expect(judged(copy).faults).toEqual([`${KEY}: ${fault}`]);
  });

  test("counts a hole near one of the replica's own, and finds any other", () => {
    const { faults, excuses } = judged(JOINED.toSpliced(15, 2).toSpliced(5, 1), B.toSpliced(5, 1));
    expect(faults).toEqual([`${KEY}: a hole of 3000 ms`]);
    expect(excuses.lines).toEqual(['1 × a hole where the replica has skipped a scrape too']);
  });

  test('does not take two empty copies for agreement', () => {
    expect(judged([], []).faults).toEqual(['no replica has a sample']);
  });
});
