import { hasCustomBuckets, type Layout } from './float-histogram.ts';

/** The highest resolution; the bounds of every lower one are among its. */
const FINEST_SCHEMA = 8;

/**
 * 2^(i/256) for 0 ≤ i < 256, as products of the roots of 2. The last bits are those of Prometheus' own table (hence 2/√2,
 * not √2): zero thresholds that were made from it are compared with these.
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
 * The upper bound of an exponential bucket. That of the last bucket for finite numbers is the greatest of them; the one
 * after it is for infinity.
 */
export function exponentialBound(index: number, schema: number): number {
  const exponent = schema < 0 ? index * 2 ** -schema : index >> schema;
  const part = schema < 0 ? 0 : index & ((1 << schema) - 1);
  if (exponent === 1024 && part === 0) return Number.MAX_VALUE;
  return (MANTISSAS[part << (FINEST_SCHEMA - schema)] ?? 1) * 2 ** exponent;
}

/** The upper bound of a bucket of the positive side; the one before it is its lower bound. */
export function upperBound(layout: Layout, index: number): number {
  if (!hasCustomBuckets(layout)) return exponentialBound(index, layout.schema);
  return index < 0 ? -Infinity : (layout.customBounds[index] ?? Infinity);
}
