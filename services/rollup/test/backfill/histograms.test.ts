import { expect, test } from '@jest/globals';
import { CUSTOM_BUCKETS } from '@tandem/prometheus/histogram';

import { restoreHistograms } from '../../src/backfill/histograms.ts';

/** Restores the histograms of a series that the stream does not have. Each bucket counts one more than the last. */
function restored(...samples: readonly (readonly [lower: number, upper: number])[][]): readonly object[] {
  const listed = samples.map((bounds, timeMs) => {
    return { timeMs, count: 0, sum: 0, buckets: bounds.map(([lower, upper], at) => ({ lower, upper, count: at + 1 })) };
  });
  return restoreHistograms(listed).map(({ histogram }) => histogram);
}

test('exponential buckets get their schema and indexes back, on both sides of a zero bucket that cuts one', () => {
  expect(
    restored([
      [-4, -Math.sqrt(8)],
      [-2, -Math.SQRT2],
      [-1.2, 1.2],
      [1.2, Math.SQRT2],
      [Number.MAX_VALUE, Infinity],
    ]),
  ).toMatchObject([
    {
      schema: 1,
      zeroThreshold: 1.2,
      zeroCount: 3,
      negative: { indexes: [2, 4], counts: [2, 1] },
      positive: { indexes: [1, 2049], counts: [4, 5] },
    },
  ]);
});

test('a schema may change, and an empty histogram keeps the last one', () => {
  expect(restored([[2, 4]], [], [[4, 16]])).toMatchObject([{ schema: 0 }, { schema: 0 }, { schema: -1 }]);
});

test('custom buckets get the bounds of all samples', () => {
  const layout = { schema: CUSTOM_BUCKETS, customBounds: [0.1, 1, 2] };
  expect(
    restored(
      [[1, 2]],
      [
        [-Infinity, 0.1],
        [2, Infinity],
      ],
    ),
  ).toMatchObject([
    { ...layout, positive: { indexes: [2] } },
    { ...layout, positive: { indexes: [0, 3] } },
  ]);
});
