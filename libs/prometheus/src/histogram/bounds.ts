import { hasCustomBuckets, type Layout } from './float-histogram.ts';

/** The highest resolution. Its bounds include the bounds of every lower schema. */
const FINEST_SCHEMA = 8;

/**
 * 2^(i/256) for 0 ≤ i < 256, computed from roots of 2. The values match Prometheus' table to the last bit (hence 2/√2
 * instead of √2), because they are compared with zero thresholds taken from that table.
 */
const MANTISSAS: readonly number[] = Array.from({ length: 1 << FINEST_SCHEMA }, (_, index) => {
  let mantissa = index < 128 ? 1 : 2 / Math.SQRT2;
  let root = Math.SQRT2;
  for (let bit = 64; bit > 0; bit >>= 1) {
    root = Math.sqrt(root);
    if ((index & bit) !== 0) mantissa *= root;
  }
  return mantissa;
});

/**
 * Returns an exponential bucket's upper bound. The last finite bucket ends at the largest double, and the next one
 * holds infinity.
 */
export function exponentialBound(index: number, schema: number): number {
  const exponent = schema < 0 ? index * 2 ** -schema : index >> schema;
  const part = schema < 0 ? 0 : index & ((1 << schema) - 1);
  if (exponent === 1024 && part === 0) return Number.MAX_VALUE;
  return (MANTISSAS[part << (FINEST_SCHEMA - schema)] ?? 1) * 2 ** exponent;
}

/** Returns a positive bucket's upper bound. Its lower bound is the upper bound of `index - 1`. */
export function upperBound(layout: Layout, index: number): number {
  if (!hasCustomBuckets(layout)) return exponentialBound(index, layout.schema);
  return index < 0 ? -Infinity : (layout.customBounds[index] ?? Infinity);
}
