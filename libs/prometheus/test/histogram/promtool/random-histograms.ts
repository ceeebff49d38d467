import * as fc from 'fast-check';

import {
  type Buckets,
  CUSTOM_BUCKETS,
  type FloatHistogram,
  type Layout,
} from '../../../src/histogram/float-histogram.ts';

const NO_BUCKETS: Buckets = { indexes: [], counts: [] };
const counts = fc.array(fc.nat(20), { maxLength: 7 });
const quarters = fc.integer({ min: -400, max: 400 }).map((value) => value / 4);

/** A series has either one schema with any zero threshold, or several schemas with thresholds on shared bounds. */
const exponentialLayouts = fc.oneof(
  fc.integer({ min: -1, max: 8 }).map((schema) => ({ schemas: [schema], thresholds: [0.001, 0.3, 1.7] })),
  fc.constant({ schemas: [-1, 0, 1, 3], thresholds: [2 ** -8, 2 ** -4, 1] }),
);

const customBounds = fc
  .uniqueArray(fc.constantFrom(-2, -0.5, 0, 0.25, 1, 2, 5, 10), { minLength: 1, maxLength: 6 })
  .map((bounds) => bounds.sort((a, b) => a - b));

function side(from: number, gap: number, observed: readonly number[]): Buckets {
  return { indexes: observed.map((_, position) => from + gap + position), counts: observed };
}

function total({ counts: all }: Buckets): number {
  return all.reduce((sum, count) => sum + count, 0);
}

function complete(
  layout: Layout,
  parts: Pick<FloatHistogram, 'sum' | 'zeroCount' | 'positive' | 'negative'>,
): FloatHistogram {
  const count = parts.zeroCount + total(parts.positive) + total(parts.negative);
  return { ...layout, ...parts, count, resetHint: 'unknown' };
}

function exponential(schemas: readonly number[], thresholds: readonly number[]): fc.Arbitrary<FloatHistogram> {
  return fc
    .record({
      schema: fc.constantFrom(...schemas),
      zeroThreshold: fc.constantFrom(...thresholds),
      zeroCount: fc.nat(5),
      sum: quarters,
      above: fc.tuple(fc.nat(4), counts),
      below: fc.tuple(fc.nat(4), fc.oneof(fc.constant([]), counts)),
    })
    .map(({ schema, zeroThreshold, zeroCount, sum, above, below }) => {
      // The first bucket that is not wholly in the zero bucket.
      const first = Math.floor(Math.log2(zeroThreshold) * 2 ** schema) + 1;
      const parts = { sum, zeroCount, positive: side(first, ...above), negative: side(first, ...below) };
      return complete({ schema, zeroThreshold, customBounds: [] }, parts);
    });
}

function custom(bounds: readonly number[]): fc.Arbitrary<FloatHistogram> {
  return fc.tuple(quarters, counts).map(([sum, observed]) => {
    const positive = side(0, 0, observed.slice(0, bounds.length + 1));
    const layout = { schema: CUSTOM_BUCKETS, zeroThreshold: 0, customBounds: bounds };
    return complete(layout, { sum, zeroCount: 0, positive, negative: NO_BUCKETS });
  });
}

/** Generates an exponential or custom-bucket series whose layout changes occasionally. */
export function randomSeries(length: number): fc.Arbitrary<FloatHistogram[]> {
  const size = { minLength: length, maxLength: length };
  return fc.oneof(
    {
      weight: 2,
      arbitrary: exponentialLayouts.chain((some) => fc.array(exponential(some.schemas, some.thresholds), size)),
    },
    { weight: 1, arbitrary: fc.array(customBounds.chain(custom), size) },
    { weight: 1, arbitrary: customBounds.chain((bounds) => fc.array(custom(bounds), size)) },
  );
}
