import { type Bucket } from './ordered-buckets.ts';

/**
 * How observations lie in a bucket: evenly (`linear`: custom buckets, the zero bucket, classic ones), or as they would fill
 * the finer buckets that it could be divided into (`exponential`).
 */
export type Spread = 'linear' | 'exponential';

/**
 * What a quantile is whatever the observations are: −∞ for φ < 0, +∞ for φ > 1, NaN for NaN; `undefined` where they matter.
 */
export function quantileOutside(phi: number): number | undefined {
  if (phi < 0) return -Infinity;
  if (phi > 1) return Infinity;
  return Number.isNaN(phi) ? NaN : undefined;
}

/** The value below which there is that part (0 to 1) of the bucket's observations. */
export function valueAt({ lower, upper }: Bucket, part: number, spread: Spread): number {
  if (spread === 'linear') return evenValueAt(lower, upper, part);
  // From the bound that is nearer to 0, as the other one may be infinite.
  return lower > 0 ? between(lower, upper, part) : -between(-upper, -lower, 1 - part);
}

/** How many observations are below a value; in the bucket that it is in, a part of them. `Infinity`: it is above all buckets. */
export function observationsBelow(
  value: number,
  buckets: readonly Bucket[],
  spreadOf: (bucket: Bucket) => Spread,
): number {
  let below = 0;
  for (const bucket of buckets) {
    if (bucket.lower >= value) return below;
    if (bucket.upper > value) return below + bucket.count * partBelow(bucket, value, spreadOf(bucket));
    below += bucket.count;
  }
  return Infinity;
}

/** Without a lower bound, a bucket begins at 0 where it can; otherwise its only bound is the answer. */
function evenValueAt(lower: number, upper: number, part: number): number {
  if (lower === -Infinity) return upper <= 0 ? upper : upper * part;
  return upper === Infinity ? lower : lower + (upper - lower) * part;
}

function between(near: number, far: number, part: number): number {
  const start = Math.log2(near);
  return 2 ** (start + (Math.log2(far) - start) * part);
}

function partBelow({ lower, upper }: Bucket, value: number, spread: Spread): number {
  if (lower === -Infinity) return 1;
  if (spread === 'linear') return (value - lower) / (upper - lower);
  const start = Math.log2(Math.abs(lower));
  return (Math.log2(Math.abs(value)) - start) / (Math.log2(Math.abs(upper)) - start);
}
