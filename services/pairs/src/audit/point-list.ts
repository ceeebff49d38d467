/** A sample or stale marker that a replica sent, or that came out. Times are Unix ms. */
export interface Point {
  readonly timeMs: number;
  /** A float's value or a native histogram's count. */
  readonly value: number;
  readonly isStale: boolean;
  /** A number for the replica, or -1 if it is unknown. */
  readonly replica: number;
  /** The log time at which it arrived, or that dedup had reached when it emitted it. */
  readonly atMs: number;
}

export const JITTER = 0.05;
export const WIDEST_STEP = 1.5 * (1 + JITTER);

const FIELDS = 4;

/** Points in ascending order. As plain numbers they take a third of the memory of objects, and leave no garbage. */
export class PointList {
  readonly #numbers: number[] = [];
  length = 0;

  /** Returns NaN beyond the ends. */
  timeMs(index: number): number {
    return this.#field(index, 0);
  }

  value(index: number): number {
    return this.#field(index, 1);
  }

  atMs(index: number): number {
    return this.#field(index, 2);
  }

  replica(index: number): number {
    return this.#field(index, 3) >> 1;
  }

  isStale(index: number): boolean {
    return (this.#field(index, 3) & 1) === 1;
  }

  point(index: number): Point | undefined {
    if (index < 0 || index >= this.length) return undefined;
    const timeMs = this.timeMs(index);
    const value = this.value(index);
    const atMs = this.atMs(index);
    return { timeMs, value, atMs, replica: this.replica(index), isStale: this.isStale(index) };
  }

  all(): Point[] {
    const points: Point[] = [];
    for (let point = this.point(0); point !== undefined; point = this.point(points.length)) points.push(point);
    return points;
  }

  /** Returns the index of the last point up to a timestamp, or -1. */
  indexUpTo(timeMs: number): number {
    let index = this.length - 1;
    while (this.timeMs(index) > timeMs) index--;
    return index;
  }

  has(timeMs: number): boolean {
    return this.timeMs(this.indexUpTo(timeMs)) === timeMs;
  }

  /** Returns the median distance between neighbouring samples, or Infinity. */
  usualStepMs(): number {
    const steps: number[] = [];
    for (let index = 1; index < this.length; index++) {
      if (!this.isStale(index) && !this.isStale(index - 1)) steps.push(this.timeMs(index) - this.timeMs(index - 1));
    }
    return steps.sort((a, b) => a - b)[(steps.length - 1) >> 1] ?? Infinity;
  }

  /** Returns the shortest distance between neighbouring samples, or Infinity. */
  shortestStepMs(): number {
    let shortestMs = Infinity;
    for (let index = 1; index < this.length; index++) {
      if (this.isStale(index) || this.isStale(index - 1)) continue;
      shortestMs = Math.min(shortestMs, this.timeMs(index) - this.timeMs(index - 1));
    }
    return shortestMs;
  }

  /** Ignores a point whose timestamp is known. */
  add({ timeMs, value, atMs, replica, isStale }: Point): void {
    const index = this.indexUpTo(timeMs);
    if (this.timeMs(index) === timeMs) return;
    const numbers = this.#numbers;
    const from = (index + 1) * FIELDS;
    const end = this.length++ * FIELDS;
    if (numbers.length === end) numbers.push(0, 0, 0, 0);
    for (let at = end - 1; at >= from; at--) numbers[at + FIELDS] = numbers[at] ?? 0;
    numbers[from] = timeMs;
    numbers[from + 1] = value;
    numbers[from + 2] = atMs;
    numbers[from + 3] = replica * 2 + Number(isStale);
  }

  dropFirst(count: number): void {
    if (count <= 0) return;
    const numbers = this.#numbers;
    const by = count * FIELDS;
    this.length -= count;
    for (let at = 0; at < this.length * FIELDS; at++) numbers[at] = numbers[at + by] ?? 0;
    // The room is kept for the next points, unless a backlog has left far too much.
    if (numbers.length > 4 * FIELDS * this.length) numbers.length = FIELDS * this.length;
  }

  #field(index: number, field: number): number {
    return index >= 0 && index < this.length ? (this.#numbers[index * FIELDS + field] ?? NaN) : NaN;
  }
}
