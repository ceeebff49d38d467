import { compact, divide, type FloatHistogram, HistogramSum, multiply } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';

import { OVERFLOW_SCALE, type Value } from '../values/value.ts';
import { MERGEABLE, type MergeableOperator } from './operators.ts';

/** The partial aggregate of one group in one source partition. */
export interface PartialState {
  /** The operator's state. */
  readonly numbers: ArrayLike<number>;
  /** The sum of the group's native histograms. `histograms` is their count. */
  readonly histogram?: FloatHistogram;
  readonly histograms?: number;
}

/** A partial with the labels of its group, as sent to a merge partition. */
export interface GroupPartial {
  readonly labels: readonly Label[];
  readonly partial: PartialState;
}

/** Partials keyed by the index of their leaf (a subexpression that the source stage computes) in the rule group. */
export type PartialsByLeaf = ReadonlyMap<number, readonly GroupPartial[]>;

/** Builds partials from the values of groups, which are identified by index. */
export interface PartialBuilder {
  /** Resets the state for the given number of groups. */
  clear(groups: number): void;
  add(group: number, value: Value, timeMs: number): void;
  partialsOf(group: number): readonly PartialState[];
}

/** Operators that treat a native histogram like any other element. */
const COUNTING = new Set(['count', 'group']);
/** Operators that add up native histograms. The remaining operators ignore them. */
const SUMMING = new Set(['sum', 'avg']);

/** An average is shrunk once it has a histogram with a larger count or sum, because a sum of those may overflow. */
const HUGE = Number.MAX_VALUE * OVERFLOW_SCALE;

interface GroupHistograms {
  readonly sum: HistogramSum;
  count: number;
  isShrunk: boolean;
}

/** Aggregates values or partials into groups, which are identified by index. */
export class Aggregator implements PartialBuilder {
  readonly #name: string;
  readonly #operator: MergeableOperator;
  #state: Float64Array<ArrayBuffer>;
  readonly #histograms = new Map<number, GroupHistograms>();

  /** @param name one of {@link MERGEABLE} */
  constructor(name: string) {
    const operator = MERGEABLE.get(name);
    if (operator === undefined) throw new RangeError(`"${name}" is not a mergeable aggregation`);
    this.#name = name;
    this.#operator = operator;
    this.#state = new Float64Array(operator.width * 16);
  }

  /** Resets the state for the given number of groups. */
  clear(groups: number): void {
    const size = groups * this.#operator.width;
    if (size > this.#state.length) this.#state = new Float64Array(Math.max(size, this.#state.length * 2));
    else for (let at = 0; at < size; at++) this.#state[at] = 0;
    // Clearing a map allocates, even if it is empty.
    if (this.#histograms.size > 0) this.#histograms.clear();
  }

  /** @param timeMs the value's timestamp, for operators that need it */
  add(group: number, value: Value, timeMs = 0): void {
    if (typeof value === 'number') this.#operator.add(this.#state, group * this.#operator.width, value, timeMs);
    else if (COUNTING.has(this.#name)) this.#operator.add(this.#state, group * this.#operator.width, 0, timeMs);
    else if (SUMMING.has(this.#name)) this.#addHistogram(group, value, 1, false);
  }

  merge(group: number, { numbers, histogram, histograms }: PartialState): void {
    if ((numbers[0] ?? 0) > 0) this.#operator.merge(this.#state, group * this.#operator.width, numbers);
    if (histogram !== undefined) this.#addHistogram(group, histogram, histograms ?? 1, numbers[3] === 1);
  }

  /** Returns the group's partial, or nothing if the group is empty. */
  partialsOf(group: number): readonly PartialState[] {
    const { width } = this.#operator;
    const numbers = new Array<number>(width);
    for (let at = 0; at < width; at++) numbers[at] = this.#state[group * width + at] ?? 0;
    const histograms = this.#histograms.get(group);
    const histogram = histograms?.sum.total;
    if (histograms === undefined || histogram === undefined) return numbers[0] === 0 ? [] : [{ numbers }];
    if (histograms.isShrunk) numbers[3] = 1;
    return [{ numbers, histogram, histograms: histograms.count }];
  }

  /** Returns `undefined` if the group has no result, for example when a sum mixes floats and histograms. */
  resultOf(group: number): Value | undefined {
    const at = group * this.#operator.width;
    const hasNumbers = this.#state[at] !== 0;
    const histograms = this.#histograms.get(group);
    if (histograms === undefined) return hasNumbers ? this.#operator.result(this.#state, at) : undefined;
    const total = hasNumbers ? undefined : histograms.sum.total;
    const divisor = histograms.count * (histograms.isShrunk ? OVERFLOW_SCALE : 1);
    return total && compact(this.#name === 'avg' ? divide(total, divisor) : total);
  }

  #addHistogram(group: number, value: FloatHistogram, count: number, isShrunk: boolean): void {
    const histograms = this.#histograms.get(group) ?? { sum: new HistogramSum(), count: 0, isShrunk: false };
    this.#histograms.set(group, histograms);
    const isHuge = this.#name === 'avg' && (isShrunk || Math.max(value.count, Math.abs(value.sum)) > HUGE);
    if (isHuge && !histograms.isShrunk) {
      histograms.sum.scale(OVERFLOW_SCALE);
      histograms.isShrunk = true;
    }
    histograms.count += count;
    const isAdded = histograms.sum.add(histograms.isShrunk && !isShrunk ? multiply(value, OVERFLOW_SCALE) : value);
    // Exponential and custom buckets do not add up. A float voids the result in the same way, also in other partials.
    if (!isAdded) this.add(group, NaN);
  }
}

const reused = new Map<string, Aggregator>();

/** Returns an empty aggregator for group 0, which is valid until the next call. A new one costs more than a small group. */
export function singleAggregator(name: string): Aggregator {
  let aggregator = reused.get(name);
  if (aggregator === undefined) reused.set(name, (aggregator = new Aggregator(name)));
  aggregator.clear(1);
  return aggregator;
}

/** A pseudo-aggregation that keeps every value, for outputs that have no fixed-size state. */
export const ALL_VALUES = 'values';

/** Limits one partial to 64 KiB. */
const MAX_VALUES = 8192;

/** Collects the float values of each group and ignores native histograms. */
export class ValueLists implements PartialBuilder {
  #lists: readonly number[][] = [];

  clear(groups: number): void {
    this.#lists = Array.from({ length: groups }, () => []);
  }

  add(group: number, value: Value): void {
    if (typeof value === 'number') this.#lists[group]?.push(value);
  }

  /** Drains the group's values, because they can take a lot of memory. */
  partialsOf(group: number): readonly PartialState[] {
    const values = this.#lists[group]?.splice(0) ?? [];
    const partials = Math.ceil(values.length / MAX_VALUES);
    return Array.from({ length: partials }, (_, partial) => ({
      numbers: values.slice(partial * MAX_VALUES, (partial + 1) * MAX_VALUES),
    }));
  }
}
