import { combineBuckets, filterBuckets, haveSameItems, type Operation } from './buckets.ts';
import {
  type Buckets,
  type FloatHistogram,
  hasCustomBuckets,
  type Incompatible,
  NO_BUCKETS,
  type ResetHint,
} from './float-histogram.ts';
import { commonLayout, inLayout } from './layout.ts';

/** Implements PromQL's `+`. Different layouts are reduced to the finest common one. */
export function add(a: FloatHistogram, b: FloatHistogram): FloatHistogram | Incompatible {
  return combine(a, b, (countA, countB) => countA + countB);
}

/** Implements PromQL's `-`. The result is always a gauge. */
export function subtract(a: FloatHistogram, b: FloatHistogram): FloatHistogram | Incompatible {
  const difference = combine(a, b, (countA, countB) => countA - countB);
  return difference === 'incompatible' ? difference : { ...difference, resetHint: 'gauge' };
}

/** Implements PromQL's `*` on all counts and the sum. A negative factor gives a gauge. */
export function multiply(histogram: FloatHistogram, factor: number): FloatHistogram {
  return scale(histogram, (count) => count * factor, factor);
}

/** Implements PromQL's `/` on all counts and the sum. Division by 0 removes all buckets. */
export function divide(histogram: FloatHistogram, divisor: number): FloatHistogram {
  const quotient = scale(histogram, (count) => count / divisor, divisor);
  return divisor === 0 ? { ...quotient, positive: NO_BUCKETS, negative: NO_BUCKETS } : quotient;
}

/** Removes empty buckets. */
export function compact(histogram: FloatHistogram): FloatHistogram {
  const positive = filterBuckets(histogram.positive, (_, count) => count !== 0);
  const negative = filterBuckets(histogram.negative, (_, count) => count !== 0);
  return positive === histogram.positive && negative === histogram.negative
    ? histogram
    : { ...histogram, positive, negative };
}

/** Applies an operation to the counts and sums of two histograms in their common layout. */
function combine(a: FloatHistogram, b: FloatHistogram, operation: Operation): FloatHistogram | Incompatible {
  const layout = commonLayout(a, b);
  if (layout === 'incompatible') return layout;
  const left = inLayout(a, layout);
  const right = inLayout(b, layout);
  return {
    schema: layout.schema,
    zeroThreshold: layout.zeroThreshold,
    customBounds: layout.customBounds,
    zeroCount: operation(left.zeroCount, right.zeroCount),
    count: operation(left.count, right.count),
    sum: operation(left.sum, right.sum),
    positive: combineBuckets(left.positive, right.positive, operation),
    negative: combineBuckets(left.negative, right.negative, operation),
    resetHint: commonHint(a.resetHint, b.resetHint),
  };
}

function commonHint(a: ResetHint, b: ResetHint): ResetHint {
  if (a === b) return a;
  return a === 'gauge' || b === 'gauge' ? 'gauge' : 'unknown';
}

function scale(histogram: FloatHistogram, operation: (count: number) => number, by: number): FloatHistogram {
  const side = ({ indexes, counts }: Buckets): Buckets => ({ indexes, counts: counts.map(operation) });
  return {
    ...histogram,
    // Custom buckets have no zero bucket, so its count must not become 0/0.
    zeroCount: hasCustomBuckets(histogram) ? 0 : operation(histogram.zeroCount),
    count: operation(histogram.count),
    sum: operation(histogram.sum),
    positive: side(histogram.positive),
    negative: side(histogram.negative),
    resetHint: by < 0 ? 'gauge' : histogram.resetHint,
  };
}

/** Adds histograms with Kahan-Neumaier compensated summation, so their order hardly affects the result. */
export class HistogramSum {
  /** The layout and bucket indexes that the flat arrays follow. */
  #shape: FloatHistogram | undefined;
  #resetHint: ResetHint = 'unknown';
  #sums: Float64Array = new Float64Array();
  #compensation: Float64Array = new Float64Array();

  /** Adds a histogram. Returns false if that would mix custom and exponential buckets. */
  add(histogram: FloatHistogram): boolean {
    if (this.#shape === undefined) {
      this.#shape = histogram;
      this.#resetHint = histogram.resetHint;
      this.#sums = flatten(histogram);
      this.#compensation = new Float64Array(this.#sums.length);
      return true;
    }
    const fitting = haveSameShape(this.#shape, histogram) ? histogram : this.#reshape(this.#shape, histogram);
    if (fitting === 'incompatible') return false;
    if (this.#resetHint !== 'gauge') this.#resetHint = histogram.resetHint === 'gauge' ? 'gauge' : 'unknown';
    this.#addNumbers(flatten(fitting));
    return true;
  }

  /** Multiplies the sum so far by a positive factor. */
  scale(factor: number): void {
    this.#sums = this.#sums.map((sum) => sum * factor);
    this.#compensation = this.#compensation.map((lost) => lost * factor);
  }

  /** The sum so far, or `undefined` if nothing was added. */
  get total(): FloatHistogram | undefined {
    if (this.#shape === undefined) return undefined;
    const compensation = this.#compensation;
    const numbers = this.#sums.map((sum, position) => sum + (compensation[position] ?? 0));
    return { ...withNumbers(this.#shape, numbers), resetHint: this.#resetHint };
  }

  /** Converts the sum and a histogram to the same buckets, and returns the converted histogram. */
  #reshape(before: FloatHistogram, histogram: FloatHistogram): FloatHistogram | Incompatible {
    const sum = withNumbers(before, this.#sums);
    const shape = combine(sum, histogram, () => 0);
    if (shape === 'incompatible') return shape;
    const fit = (source: FloatHistogram): FloatHistogram => {
      const { positive, negative, ...rest } = inLayout(source, shape);
      const keep = (count: number): number => count;
      return {
        ...rest,
        positive: combineBuckets(positive, shape.positive, keep),
        negative: combineBuckets(negative, shape.negative, keep),
      };
    };
    this.#sums = flatten(fit(sum));
    this.#compensation = flatten(fit(withNumbers(before, this.#compensation)));
    this.#shape = shape;
    return fit(histogram);
  }

  #addNumbers(numbers: Float64Array): void {
    const sums = this.#sums;
    const compensation = this.#compensation;
    for (let position = 0; position < sums.length; position++) {
      const sum = sums[position] ?? 0;
      const number = numbers[position] ?? 0;
      const next = sum + number;
      const rounded = Math.abs(sum) >= Math.abs(number) ? sum - next + number : number - next + sum;
      compensation[position] = Number.isFinite(next) ? (compensation[position] ?? 0) + rounded : 0;
      sums[position] = next;
    }
  }
}

/** Implements `sum` and `sum_over_time`. Returns `undefined` for empty input. */
export function sumHistograms(histograms: Iterable<FloatHistogram>): FloatHistogram | Incompatible | undefined {
  const sum = new HistogramSum();
  for (const histogram of histograms) {
    if (!sum.add(histogram)) return 'incompatible';
  }
  return sum.total;
}

/** Implements `avg` and `avg_over_time`. Returns `undefined` for empty input. */
export function averageHistograms(histograms: readonly FloatHistogram[]): FloatHistogram | Incompatible | undefined {
  const sum = sumHistograms(histograms);
  if (sum === undefined || sum === 'incompatible') return sum;
  const hasOverflowed = flatten(sum).some((number) => Math.abs(number) === Infinity);
  if (!hasOverflowed) return divide(sum, histograms.length);
  return sumHistograms(histograms.map((histogram) => divide(histogram, histograms.length)));
}

/** Flattens the counts and the sum into one array. */
function flatten({ zeroCount, count, sum, positive, negative }: FloatHistogram): Float64Array {
  const numbers = new Float64Array(3 + positive.counts.length + negative.counts.length);
  numbers[0] = zeroCount;
  numbers[1] = count;
  numbers[2] = sum;
  numbers.set(positive.counts, 3);
  numbers.set(negative.counts, 3 + positive.counts.length);
  return numbers;
}

function withNumbers(shape: FloatHistogram, numbers: Float64Array): FloatHistogram {
  const [zeroCount = 0, count = 0, sum = 0] = numbers;
  const negativeFrom = 3 + shape.positive.indexes.length;
  const side = ({ indexes }: Buckets, from: number): Buckets => ({
    indexes,
    counts: [...numbers.subarray(from, from + indexes.length)],
  });
  const sides = { positive: side(shape.positive, 3), negative: side(shape.negative, negativeFrom) };
  return { ...shape, zeroCount, count, sum, ...sides };
}

function haveSameShape(a: FloatHistogram, b: FloatHistogram): boolean {
  return (
    a.schema === b.schema &&
    a.zeroThreshold === b.zeroThreshold &&
    haveSameItems(a.customBounds, b.customBounds) &&
    haveSameItems(a.positive.indexes, b.positive.indexes) &&
    haveSameItems(a.negative.indexes, b.negative.indexes)
  );
}
