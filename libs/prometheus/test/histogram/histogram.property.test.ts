import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { add, averageHistograms, compact, subtract, sumHistograms } from '../../src/histogram/arithmetic.ts';
import { emptyLike, type FloatHistogram, type Incompatible } from '../../src/histogram/float-histogram.ts';
import { detectReset } from '../../src/histogram/increase.ts';
import { fromMessage, toMessage } from '../../src/histogram/remote-write.ts';
import { histogramFraction, histogramQuantile } from '../../src/histogram/statistics.ts';
import { buckets, custom, exponential } from './histograms.ts';

const counts = fc.array(fc.nat(1000), { maxLength: 12 });
const side = fc.tuple(fc.integer({ min: -3, max: 9 }), counts).map(([first, all]) => buckets(first, ...all));
/** All thresholds are below the lowest generated bucket. */
const thresholds = [0.01, 0.05, 0.06];

const exponentials = fc
  .record({
    schema: fc.integer({ min: 0, max: 4 }),
    zeroThreshold: fc.constantFrom(...thresholds),
    zeroCount: fc.nat(100),
    sum: fc.integer({ min: -1000, max: 1000 }),
    positive: side,
    negative: side,
  })
  .map(exponential);
const customs = fc
  .tuple(fc.uniqueArray(fc.integer({ min: -5, max: 5 }), { minLength: 1, maxLength: 5 }), counts)
  .map(([bounds, all]) =>
    custom(
      bounds.sort((a, b) => a - b),
      ...all.slice(0, bounds.length + 1),
    ),
  );
const compatible = (size: number) => {
  const length = { minLength: size, maxLength: size };
  return fc.oneof(fc.array(exponentials, length), fc.array(customs, length));
};

function known<T>(result: T | Incompatible | undefined): T {
  if (result === undefined || result === 'incompatible') throw new Error('there is no result');
  return result;
}

const plus = (a: FloatHistogram, b: FloatHistogram): FloatHistogram => compact(known(add(a, b)));

describe('arbitrary histograms', () => {
  test('have the same sum in any order', async () => {
    await fc.assert(
      fc.property(compatible(3), ([a, b, c]) => {
        const first = known(a);
        const second = known(b);
        const third = known(c);
        expect(plus(first, second)).toEqual(plus(second, first));
        const sum = plus(plus(first, second), third);
        expect(sum.count).toBe(first.count + second.count + third.count);
        expect(plus(first, plus(second, third))).toEqual(sum);
        expect(compact(known(sumHistograms([third, first, second])))).toEqual(sum);
      }),
    );
  });

  test('keep every observation in a bucket', async () => {
    await fc.assert(
      fc.property(compatible(2), ([a, b]) => {
        const { count, zeroCount, positive, negative } = plus(known(a), known(b));
        const all = [zeroCount, ...positive.counts, ...negative.counts];
        expect(all.reduce((sum, each) => sum + each, 0)).toBe(count);
      }),
    );
  });

  test('are unchanged, apart from layout, by adding and subtracting another', async () => {
    await fc.assert(
      fc.property(compatible(2), ([a, b]) => {
        const first = known(a);
        const second = known(b);
        const left = compact(known(subtract(plus(first, second), second)));
        const nothing = { ...emptyLike(left), zeroThreshold: left.zeroThreshold };
        expect(left).toEqual(compact(known(subtract(first, nothing))));
      }),
    );
  });

  test('show no reset when observations were only added', async () => {
    await fc.assert(
      fc.property(compatible(2), ([a, b]) => {
        const sum = plus(known(a), known(b));
        expect(detectReset(sum, known(a))).toBe(false);
      }),
    );
  });

  test('average to themselves', async () => {
    await fc.assert(
      fc.property(compatible(1), ([a]) => {
        const histogram = compact(known(a));
        expect(known(averageHistograms([histogram, histogram, histogram, histogram]))).toEqual(histogram);
      }),
    );
  });

  test('have monotonic quantiles that histogramFraction inverts', async () => {
    const phi = fc.double({ min: 0.001, max: 0.999, noNaN: true });
    await fc.assert(
      fc.property(exponentials, phi, phi, (histogram, one, other) => {
        fc.pre(histogram.count > 0);
        const lower = Math.min(one, other);
        const upper = Math.max(one, other);
        const low = histogramQuantile(lower, histogram);
        const high = histogramQuantile(upper, histogram);
        expect(high - low).toBeGreaterThanOrEqual(-1e-9 * Math.abs(low));
        expect(histogramFraction(-Infinity, high, histogram)).toBeCloseTo(upper, 6);
      }),
    );
  });

  test('round-trip through a remote write message', async () => {
    await fc.assert(
      fc.property(compatible(1), ([histogram]) => {
        expect(fromMessage(toMessage(known(histogram)))).toEqual({ ok: true, value: histogram });
      }),
    );
  });
});

test('a sum loses nothing to rounding', () => {
  const all = [1e17, 1, 1, -1e17].map((sum) => exponential({ sum, positive: buckets(0, 0.1) }));
  expect(known(sumHistograms(all)).sum).toBe(2);
  expect(sumHistograms([])).toBeUndefined();
  expect(sumHistograms([exponential({}), custom([1], 1)])).toBe('incompatible');
});

test('an average does not overflow when the sum does', () => {
  const huge = exponential({ sum: 1.5e308, positive: buckets(0, 1) });
  expect(known(averageHistograms([huge, huge, huge])).sum / 1.5e308).toBeCloseTo(1, 12);
});
