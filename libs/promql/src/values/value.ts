import { type Buckets, compact, type FloatHistogram } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';

export type Value = number | FloatHistogram;

/** An element of an instant vector. Its labels are sorted by name. */
export interface Element {
  readonly labels: readonly Label[];
  readonly value: Value;
}

/** A rule's previous output, to which cumulative rules add. */
export interface LastRecorded {
  readonly series: readonly Element[];
  /** Whether this output belongs to the current evaluation, which is being replayed. */
  readonly isReplayed: boolean;
}

/** An error that also fails the evaluation in Prometheus. The rule records nothing for that evaluation. */
export class EvaluationError extends Error {}

/** A Kahan-Neumaier compensated sum. `lost` holds the accumulated rounding error. */
export class KahanSum {
  sum = 0;
  lost = 0;

  clear(): void {
    this.sum = 0;
    this.lost = 0;
  }

  add(value: number): void {
    const { sum } = this;
    const next = sum + value;
    if (!Number.isFinite(next)) this.lost = 0;
    else this.lost += Math.abs(sum) >= Math.abs(value) ? sum - next + value : value - next + sum;
    this.sum = next;
  }

  get total(): number {
    return this.sum + this.lost;
  }
}

/** Scales the values of an average whose sum would overflow. As a power of two, it changes none of their digits. */
export const OVERFLOW_SCALE = 2 ** -64;

/** Returns the φ-quantile of sorted values, interpolating between the two nearest ranks. */
export function quantileOf(phi: number, ascending: ArrayLike<number>): number {
  const { length } = ascending;
  if (length === 0 || Number.isNaN(phi)) return NaN;
  if (phi < 0) return -Infinity;
  if (phi > 1) return Infinity;
  const rank = phi * (length - 1);
  const lower = Math.floor(rank);
  const upper = Math.min(length - 1, lower + 1);
  const weight = rank - lower;
  const below = ascending[lower] ?? NaN;
  const above = ascending[upper] ?? NaN;
  // If `weight` is 0 and `above` is infinite, their product is NaN, so `below` is returned as it is.
  return weight === 0 || Object.is(below, above) ? below : below * (1 - weight) + above * weight;
}

/** Sorts ascending with NaN first, as Prometheus does. */
export function compareValues(a: number, b: number): number {
  if (Number.isNaN(a)) return Number.isNaN(b) ? 0 : -1;
  return Number.isNaN(b) ? 1 : a - b;
}

/** Whether two native histograms are equal for PromQL: the same layout and the same counts. */
export function isSameHistogram(left: FloatHistogram, right: FloatHistogram): boolean {
  const a = compact(left);
  const b = compact(right);
  return (
    a.schema === b.schema &&
    a.zeroThreshold === b.zeroThreshold &&
    a.zeroCount === b.zeroCount &&
    a.count === b.count &&
    Object.is(a.sum, b.sum) &&
    haveSameNumbers(a.customBounds, b.customBounds) &&
    haveSameBuckets(a.positive, b.positive) &&
    haveSameBuckets(a.negative, b.negative)
  );
}

function haveSameBuckets(a: Buckets, b: Buckets): boolean {
  return haveSameNumbers(a.indexes, b.indexes) && haveSameNumbers(a.counts, b.counts);
}

function haveSameNumbers(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((number, index) => number === b[index]);
}

/** Joins lists. It is many times as fast as `flat` and `flatMap`. */
export function joined<Item>(lists: Iterable<readonly Item[]>): readonly Item[] {
  const all: Item[] = [];
  for (const list of lists) for (const item of list) all.push(item);
  return all;
}
