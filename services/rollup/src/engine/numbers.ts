/** A Kahan-Neumaier compensated sum. `lost` holds the accumulated rounding error. */
export class ExactSum {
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

/** Returns the φ-quantile of the first `length` sorted values, interpolating between the two nearest ranks. */
export function quantileOf(phi: number, ascending: ArrayLike<number>, length = ascending.length): number {
  if (length === 0 || Number.isNaN(phi)) return NaN;
  if (phi < 0) return -Infinity;
  if (phi > 1) return Infinity;
  const rank = phi * (length - 1);
  const lower = Math.floor(rank);
  const upper = Math.min(length - 1, lower + 1);
  const weight = rank - lower;
  return (ascending[lower] ?? NaN) * (1 - weight) + (ascending[upper] ?? NaN) * weight;
}

/** Sorts ascending with NaN first, as Prometheus does. */
export function compareValues(a: number, b: number): number {
  if (Number.isNaN(a)) return Number.isNaN(b) ? 0 : -1;
  return Number.isNaN(b) ? 1 : a - b;
}
