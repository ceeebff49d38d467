// The arithmetic of aggregates, for floats and native histograms alike.
import { add, emptyLike, type FloatHistogram, histogramIncrease, multiply } from '@tandem/prometheus/histogram';
import type { Value } from '@tandem/promql';

import type { GaugeOperator } from '../entries/index.ts';

/** A total starts again at this size, because a float would begin to lose increments. */
const MAX_TOTAL = 2 ** 53;

export function zeroLike(value: Value): Value {
  return typeof value === 'number' ? 0 : emptyLike(value);
}

export function countOf(value: Value): number {
  return typeof value === 'number' ? value : value.count;
}

/** Returns what a counter has grown between two samples. As in `rate`, a fall is a reset. */
export function growthOf(before: Value | undefined, value: Value): Value {
  if (typeof value === 'number') {
    if (typeof before !== 'number') return 0;
    return value < before ? value : value - before;
  }
  const growth = typeof before === 'object' ? histogramIncrease([before, value], true) : undefined;
  return typeof growth === 'object' ? { ...growth, resetHint: 'unknown' } : emptyLike(value);
}

/** Returns what lies between two fractions of some growth. Whole counts stay whole, and show as early as they can. */
export function shareOf(growth: Value, from: number, to: number): Value {
  if (typeof growth !== 'number') return multiply(growth, to - from);
  return Number.isInteger(growth) ? Math.ceil(growth * to) - Math.ceil(growth * from) : growth * (to - from);
}

/** Returns `undefined` if the two cannot be added. */
export function sumOf(a: Value, b: Value): Value | undefined {
  if (typeof a === 'number' || typeof b === 'number')
    return typeof a === 'number' && typeof b === 'number' ? a + b : undefined;
  const sum = add(a, b);
  return sum === 'incompatible' ? undefined : sum;
}

/** Leaves out a value that cannot be added. A metric that has such values goes raw. */
export function addTo(sum: Value | undefined, value: Value): Value {
  return sum === undefined ? value : (sumOf(sum, value) ?? sum);
}

/**
 * Returns `undefined` if the total has to start anew. A sum has only the buckets that both sides share, so that is also
 * how a histogram gets rid of the layout of pods that have ended.
 */
export function totalOf(before: Value | undefined, growth: Value): Value | undefined {
  const total = before === undefined ? undefined : sumOf(before, growth);
  if (total === undefined || countOf(total) >= MAX_TOTAL) return undefined;
  if (typeof total === 'number' || typeof growth === 'number') return total;
  return isAsFine(total, growth) ? { ...total, resetHint: 'unknown' } : undefined;
}

function isAsFine(total: FloatHistogram, growth: FloatHistogram): boolean {
  // An empty histogram says nothing about its zero bucket.
  const hasSameZero = growth.count === 0 || total.zeroThreshold === growth.zeroThreshold;
  return total.schema === growth.schema && total.customBounds.length === growth.customBounds.length && hasSameZero;
}

/** Combines gauges as the operator of that name does. Native histograms are always summed. */
export function combine(operator: GaugeOperator, values: readonly Value[]): Value | undefined {
  let result: Value | undefined;
  for (const value of values) {
    if (result === undefined) result = value;
    else if (typeof result !== 'number' || typeof value !== 'number') result = sumOf(result, value) ?? result;
    else if (operator === 'min') result = value < result || Number.isNaN(result) ? value : result;
    else if (operator === 'max') result = value > result || Number.isNaN(result) ? value : result;
    else result += value;
  }
  return operator === 'avg' && typeof result === 'number' ? result / values.length : result;
}
