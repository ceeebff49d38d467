import { combine, divide } from './arithmetic.ts';
import { combineBuckets, haveSameItems } from './buckets.ts';
import { type Buckets, type FloatHistogram, type Incompatible, type ResetHint } from './float-histogram.ts';
import { inLayout } from './layout.ts';

/** Adds histograms with Kahan-Neumaier compensated summation, so their order hardly affects the result. */
export class HistogramSum {
  /** The layout and bucket indexes that the flat arrays follow. */
  #shape: FloatHistogram | undefined;
  #resetHint: ResetHint = 'unknown';
  #sums: Float64Array = new Float64Array();
  #lost: Float64Array = new Float64Array();

  /** Adds a histogram. Returns false if that would mix custom and exponential buckets. */
  add(histogram: FloatHistogram): boolean {
    if (this.#shape === undefined) {
      this.#shape = histogram;
      this.#resetHint = histogram.resetHint;
      this.#sums = numbersOf(histogram);
      this.#lost = new Float64Array(this.#sums.length);
      return true;
    }
    const fitting = haveSameShape(this.#shape, histogram) ? histogram : this.#reshape(this.#shape, histogram);
    if (fitting === 'incompatible') return false;
    if (this.#resetHint !== 'gauge') this.#resetHint = histogram.resetHint === 'gauge' ? 'gauge' : 'unknown';
    this.#addNumbers(numbersOf(fitting));
    return true;
  }

  /** The sum so far, or `undefined` if nothing was added. */
  get total(): FloatHistogram | undefined {
    if (this.#shape === undefined) return undefined;
    const lost = this.#lost;
    const numbers = this.#sums.map((sum, place) => sum + (lost[place] ?? 0));
    return { ...withNumbers(this.#shape, numbers), resetHint: this.#resetHint };
  }

  /** Converts the sum and a histogram to the same buckets, and returns the converted histogram. */
  #reshape(before: FloatHistogram, histogram: FloatHistogram): FloatHistogram | Incompatible {
    const sum = withNumbers(before, this.#sums);
    const shape = combine(sum, histogram, () => 0);
    if (shape === 'incompatible') return shape;
    const fit = (each: FloatHistogram): FloatHistogram => {
      const { positive, negative, ...rest } = inLayout(each, shape);
      const keep = (count: number): number => count;
      return {
        ...rest,
        positive: combineBuckets(positive, shape.positive, keep),
        negative: combineBuckets(negative, shape.negative, keep),
      };
    };
    this.#sums = numbersOf(fit(sum));
    this.#lost = numbersOf(fit(withNumbers(before, this.#lost)));
    this.#shape = shape;
    return fit(histogram);
  }

  #addNumbers(numbers: Float64Array): void {
    const sums = this.#sums;
    const lost = this.#lost;
    for (let place = 0; place < sums.length; place++) {
      const sum = sums[place] ?? 0;
      const number = numbers[place] ?? 0;
      const next = sum + number;
      const rounded = Math.abs(sum) >= Math.abs(number) ? sum - next + number : number - next + sum;
      lost[place] = Number.isFinite(next) ? (lost[place] ?? 0) + rounded : 0;
      sums[place] = next;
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
  const isBeyondNumbers = numbersOf(sum).some((number) => Math.abs(number) === Infinity);
  if (!isBeyondNumbers) return divide(sum, histograms.length);
  return sumHistograms(histograms.map((histogram) => divide(histogram, histograms.length)));
}

/** Flattens the counts and the sum into one array. */
function numbersOf({ zeroCount, count, sum, positive, negative }: FloatHistogram): Float64Array {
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
