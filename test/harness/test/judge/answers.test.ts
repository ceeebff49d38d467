import { describe, expect, test } from '@jest/globals';

import { type Answer, judgeAnswer, type Leeway, type Vector } from '../../judge/answers.ts';

const NOW = 100_000;

function at(seconds: number, result: Vector | string): Answer {
  const atMs = NOW + seconds * 1000;
  return typeof result === 'string' ? { atMs, error: result } : { atMs, vector: result };
}

function kinds(store: Vector | string, replicas: readonly Answer[], leeway: Partial<Leeway> = {}): string[] {
  const wrong = judgeAnswer(at(0, store), replicas, { intervalMs: 5000, ...leeway });
  return wrong === undefined ? [] : [wrong.kind];
}

describe('the judge of queries', () => {
  const sums = [at(-6, { sum: 4 }), at(-5, { sum: 10 }), at(5, { sum: 12 }), at(6, { sum: 22 })];

  test.each([10, 11, 12])('accepts %d between the answers of the replicas', (sum) => {
    expect(kinds({ sum }, sums)).toEqual([]);
  });

  test.each([4, 9.9, 22, NaN])('rejects %d, which no replica has within an interval', (sum) => {
    expect(kinds({ sum }, sums)).toEqual(['has another value']);
  });

  test('accepts a failure only if a replica fails too', () => {
    expect(kinds('many-to-many', sums)).toEqual(['fails only on the store']);
    expect(kinds('many-to-many', [...sums, at(-6, 'many-to-many')])).toEqual(['fails only on the store']);
    expect(kinds('many-to-many', [...sums, at(1, 'many-to-many')])).toEqual([]);
  });

  test.each<Vector>([{ a: 1, b: 1, c: 1, d: 1 }, { a: 1, c: 1 }, { a: 1 }, {}])(
    'rejects %j, which has the series of neither replica',
    (vector) => {
      expect(kinds(vector, [at(0, { a: 1, b: 1 }), at(0, { c: 1, d: 1 })])).toEqual(['has other series']);
    },
  );

  test('rejects a part of a target that only one replica has', () => {
    expect(kinds({ count: 3 }, [at(0, {}), at(0, { count: 40 })])).toEqual(['has another value']);
  });

  test('lets a live answer be late, but not early', () => {
    expect(kinds({ sum: 4 }, sums, { lateMs: 1000 })).toEqual([]);
    expect(kinds({ sum: 22 }, sums, { lateMs: 1000 })).toEqual(['has another value']);
  });

  test('lets a live increase fall short, but not leap', () => {
    const leeway = { tolerance: 0.1, mayBeEmpty: true, mayFallShort: true };
    for (const vector of [{}, { sum: 1 }, { sum: 13 }]) expect(kinds(vector, sums, leeway)).toEqual([]);
    expect(kinds({ sum: 14 }, sums, leeway)).toEqual(['has another value']);
  });

  test('does not pass an answer that it could not compare', () => {
    expect(kinds({ sum: 1 }, [])).toEqual(['has nothing to compare with']);
  });
});
