import type { Bucket } from './buckets.ts';

/**
 * The assumed distribution inside a bucket. Custom, classic and zero buckets are `linear`. Other buckets are
 * `exponential`, which fills the buckets of a finer schema evenly.
 */
export type Interpolation = 'linear' | 'exponential';

/** Returns −∞ for φ < 0, +∞ for φ > 1, NaN for NaN, and `undefined` for a valid φ. */
export function outOfRangeQuantile(phi: number): number | undefined {
  if (phi < 0) return -Infinity;
  if (phi > 1) return Infinity;
  return Number.isNaN(phi) ? NaN : undefined;
}

/** Returns the value below which a fraction (0 to 1) of the bucket's observations lie. */
export function valueAt({ lower, upper }: Bucket, fraction: number, interpolation: Interpolation): number {
  if (interpolation === 'linear') return linearValueAt(lower, upper, fraction);
  // Interpolation starts from the bound nearer to 0, because the other may be infinite.
  return lower > 0 ? exponentialValueAt(lower, upper, fraction) : -exponentialValueAt(-upper, -lower, 1 - fraction);
}

/** Estimates the number of observations below a value. Returns `Infinity` if the value is above all buckets. */
export function observationsBelow(
  value: number,
  buckets: readonly Bucket[],
  interpolationOf: (bucket: Bucket) => Interpolation,
): number {
  let below = 0;
  for (const bucket of buckets) {
    if (bucket.lower >= value) return below;
    if (bucket.upper > value) return below + bucket.count * fractionBelow(bucket, value, interpolationOf(bucket));
    below += bucket.count;
  }
  return Infinity;
}

/** A bucket without a lower bound starts at 0 if possible. Any other unbounded bucket yields its finite bound. */
function linearValueAt(lower: number, upper: number, fraction: number): number {
  if (lower === -Infinity) return upper <= 0 ? upper : upper * fraction;
  return upper === Infinity ? lower : lower + (upper - lower) * fraction;
}

function exponentialValueAt(near: number, far: number, fraction: number): number {
  const start = Math.log2(near);
  return 2 ** (start + (Math.log2(far) - start) * fraction);
}

/** Estimates the share of a bucket's observations that lie below a value inside it. */
export function fractionBelow({ lower, upper }: Bucket, value: number, interpolation: Interpolation): number {
  if (lower === -Infinity) return 1;
  if (interpolation === 'linear') return (value - lower) / (upper - lower);
  const start = Math.log2(Math.abs(lower));
  return (Math.log2(Math.abs(value)) - start) / (Math.log2(Math.abs(upper)) - start);
}
