import { KahanSum, type Value } from '../values/value.ts';
import { type HistogramSummary, joinHistogramSummaries, summaryOfHistogram } from './histogram-summary.ts';
import { createSamples, type Samples, type WindowSamples } from './samples.ts';
import { hasChanged, isReset, type Point, pointsByTime } from './steps.ts';

/** The fields to compute beyond the count and the samples at both ends. */
export type SummaryFields = 'ends' | 'steps' | 'sum' | 'extremes' | 'moments' | 'all';

/** The numbers of a summary in the order in which they are stored. Changing it changes the format of parts. */
const NUMBERS = [
  ...(['count', 'firstMs', 'first', 'previousMs', 'previous', 'lastMs', 'last'] as const),
  ...(['changes', 'resets', 'beforeResets', 'sum', 'lost', 'min', 'max'] as const),
  ...(['meanValue', 'meanSeconds', 'valueSquares', 'timeSquares', 'products'] as const),
];

/**
 * What range functions need to know about consecutive samples of a series. Summaries of adjacent ranges can be joined,
 * so a window of any length is described by a fixed number of values.
 */
export class Summary {
  /** The number of floats. All other numbers describe the floats too, except `changes` and `resets`. */
  count = 0;
  firstMs = 0;
  first = NaN;
  /** The sample before the last. */
  previousMs = 0;
  previous = NaN;
  lastMs = 0;
  last = NaN;
  changes = 0;
  resets = 0;
  /** The sum of the values that a reset follows. */
  beforeResets = 0;
  /** A compensated sum, as in {@link KahanSum}. */
  sum = 0;
  lost = 0;
  min = NaN;
  max = NaN;
  /** The means are relative to the first sample, which keeps them precise for large values. */
  meanValue = 0;
  meanSeconds = 0;
  /** Sums of squares and products of the deviations from the means. */
  valueSquares = 0;
  timeSquares = 0;
  products = 0;
  histograms: HistogramSummary | undefined = undefined;

  /** The number of floats and histograms. */
  get samples(): number {
    return this.count + (this.histograms?.count ?? 0);
  }

  /** The time of the first float or histogram, Unix ms. */
  get beginsAtMs(): number {
    return Math.min(this.count > 0 ? this.firstMs : Infinity, this.histograms?.first.timeMs ?? Infinity);
  }

  get lastValue(): Value {
    const last = this.histograms?.last;
    return last !== undefined && (this.count === 0 || last.timeMs > this.lastMs) ? last.histogram : this.last;
  }

  /** The last two floats and the last two histograms, in time order. */
  get lastPoints(): readonly Point[] {
    const points: Point[] = [];
    if (this.count > 1) points.push({ timeMs: this.previousMs, value: this.previous });
    if (this.count > 0) points.push({ timeMs: this.lastMs, value: this.last });
    for (const point of [this.histograms?.previous, this.histograms?.last]) {
      if (point !== undefined) points.push({ timeMs: point.timeMs, value: point.histogram });
    }
    return points.sort((a, b) => a.timeMs - b.timeMs);
  }

  get firstValue(): Value {
    const first = this.histograms?.first;
    return first?.timeMs === this.beginsAtMs ? first.histogram : this.first;
  }

  clear(): this {
    this.count = this.changes = this.resets = this.beforeResets = 0;
    this.histograms = undefined;
    return this;
  }

  /** Appends the samples of a window. A summary of the samples between its two ends is inserted in its place. */
  addWindow(window: WindowSamples, fields: SummaryFields, middle?: Summary): this {
    const { floats, histograms } = window;
    const middleMs = middle?.beginsAtMs ?? Infinity;
    if (histograms.length > 0) {
      const points = pointsByTime(window);
      for (const { timeMs, value } of points) if (timeMs < middleMs) this.#addPoint(timeMs, value, fields);
      if (middle !== undefined) this.join(middle);
      for (const { timeMs, value } of points) if (timeMs > middleMs) this.#addPoint(timeMs, value, fields);
      return this;
    }
    let split = 0;
    while (split < floats.length && (floats.times[split] ?? 0) < middleMs) split++;
    this.join(scratch.#ofFloats(floats, 0, split, fields));
    if (middle !== undefined) this.join(middle);
    return this.join(scratch.#ofFloats(floats, split, floats.length, fields));
  }

  #addPoint(timeMs: number, value: Value, fields: SummaryFields): void {
    if (typeof value === 'number') {
      single.times[0] = timeMs;
      single.values[0] = value;
      scratch.#ofFloats(single, 0, 1, fields);
    } else {
      scratch.clear().histograms = summaryOfHistogram({ timeMs, histogram: value }, has(fields, 'sum'));
    }
    this.join(scratch, has(fields, 'steps'));
  }

  /** Appends the summary of later samples. */
  join(later: Summary, withSteps = true): this {
    if (later.samples === 0) return this;
    if (withSteps && this.samples > 0) {
      this.changes += Number(hasChanged(this.lastValue, later.firstValue));
      this.resets += Number(isReset(this.lastValue, later.firstValue));
    }
    this.changes += later.changes;
    this.resets += later.resets;
    if (later.histograms !== undefined) {
      this.histograms = this.histograms ? joinHistogramSummaries(this.histograms, later.histograms) : later.histograms;
    }
    if (later.count === 0) return this;
    if (this.count === 0) this.#beginAt(later.firstMs, later.first);
    else if (later.first < this.last) this.beforeResets += this.last;
    this.#joinFloats(later);
    return this;
  }

  #beginAt(timeMs: number, value: number): void {
    this.firstMs = timeMs;
    this.first = value;
    this.min = this.max = NaN;
    this.beforeResets = this.sum = this.lost = 0;
    this.meanValue = this.meanSeconds = this.valueSquares = this.timeSquares = this.products = 0;
  }

  #joinFloats(later: Summary): void {
    this.beforeResets += later.beforeResets;
    sum.sum = this.sum;
    sum.lost = this.lost + later.lost;
    sum.add(later.sum);
    this.sum = sum.sum;
    this.lost = sum.lost;
    if (later.min < this.min || Number.isNaN(this.min)) this.min = later.min;
    if (later.max > this.max || Number.isNaN(this.max)) this.max = later.max;
    // These are Chan's formulas for combining variances.
    const count = this.count + later.count;
    const share = later.count / count;
    const value = later.first - this.first + (later.meanValue - this.meanValue);
    const seconds = (later.firstMs - this.firstMs) / 1000 + (later.meanSeconds - this.meanSeconds);
    this.valueSquares += later.valueSquares + value * value * this.count * share;
    this.timeSquares += later.timeSquares + seconds * seconds * this.count * share;
    this.products += later.products + value * seconds * this.count * share;
    this.meanValue += value * share;
    this.meanSeconds += seconds * share;
    this.previousMs = later.count > 1 ? later.previousMs : this.lastMs;
    this.previous = later.count > 1 ? later.previous : this.last;
    this.lastMs = later.lastMs;
    this.last = later.last;
    this.count = count;
  }

  /** Replaces the summary with that of the floats from one index up to another. */
  #ofFloats(floats: Samples, from: number, to: number, fields: SummaryFields): this {
    const { times, values } = floats;
    this.clear().count = to - from;
    if (to === from) return this;
    this.#beginAt(times[from] ?? 0, values[from] ?? NaN);
    this.previousMs = times[Math.max(from, to - 2)] ?? 0;
    this.previous = values[Math.max(from, to - 2)] ?? NaN;
    this.lastMs = times[to - 1] ?? 0;
    this.last = values[to - 1] ?? NaN;
    if (has(fields, 'steps')) this.#countSteps(values, from, to);
    if (has(fields, 'sum')) this.#addUp(values, from, to);
    if (has(fields, 'extremes')) this.#findExtremes(values, from, to);
    if (has(fields, 'moments')) this.#takeMoments(floats, from, to);
    return this;
  }

  #countSteps(values: Float64Array, from: number, to: number): void {
    let changes = 0;
    for (let index = from + 1; index < to; index++) {
      const previous = values[index - 1] ?? NaN;
      const value = values[index] ?? NaN;
      if (value !== previous && !(Number.isNaN(value) && Number.isNaN(previous))) changes++;
      if (value < previous) {
        this.resets++;
        this.beforeResets += previous;
      }
    }
    this.changes = changes;
  }

  #addUp(values: Float64Array, from: number, to: number): void {
    sum.clear();
    for (let index = from; index < to; index++) sum.add(values[index] ?? NaN);
    this.sum = sum.sum;
    this.lost = sum.lost;
  }

  #findExtremes(values: Float64Array, from: number, to: number): void {
    for (let index = from; index < to; index++) {
      const value = values[index] ?? NaN;
      if (value < this.min || Number.isNaN(this.min)) this.min = value;
      if (value > this.max || Number.isNaN(this.max)) this.max = value;
    }
  }

  #takeMoments({ times, values }: Samples, from: number, to: number): void {
    let valueSum = 0;
    let timeSum = 0;
    for (let index = from; index < to; index++) {
      valueSum += (values[index] ?? NaN) - this.first;
      timeSum += (times[index] ?? 0) - this.firstMs;
    }
    this.meanValue = valueSum / this.count;
    this.meanSeconds = timeSum / this.count / 1000;
    for (let index = from; index < to; index++) {
      const value = (values[index] ?? NaN) - this.first - this.meanValue;
      const seconds = ((times[index] ?? 0) - this.firstMs) / 1000 - this.meanSeconds;
      this.valueSquares += value * value;
      this.timeSquares += seconds * seconds;
      this.products += value * seconds;
    }
  }

  /** Returns everything but the histograms. */
  toNumbers(): readonly number[] {
    return NUMBERS.map((name) => this[name]);
  }

  /** Reverses {@link toNumbers}. It is written out because every evaluation of every series calls it. */
  fromNumbers(numbers: { float(): number }): this {
    this.count = numbers.float();
    this.firstMs = numbers.float();
    this.first = numbers.float();
    this.previousMs = numbers.float();
    this.previous = numbers.float();
    this.lastMs = numbers.float();
    this.last = numbers.float();
    this.changes = numbers.float();
    this.resets = numbers.float();
    this.beforeResets = numbers.float();
    this.sum = numbers.float();
    this.lost = numbers.float();
    this.min = numbers.float();
    this.max = numbers.float();
    this.meanValue = numbers.float();
    this.meanSeconds = numbers.float();
    this.valueSquares = numbers.float();
    this.timeSquares = numbers.float();
    this.products = numbers.float();
    return this;
  }
}

function has(fields: SummaryFields, wanted: SummaryFields): boolean {
  return fields === wanted || fields === 'all';
}

const scratch = new Summary();
const single = createSamples();
const sum = new KahanSum();

/** The samples of a series in a range. In a long window, a summary stands in for those between its two ends. */
export interface SeriesWindow extends WindowSamples {
  middle: Summary | undefined;
}
