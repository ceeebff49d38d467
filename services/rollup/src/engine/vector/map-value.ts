import { histogramAverage, type FloatHistogram, histogramVariance } from '@tandem/prometheus/histogram';

import { type Value } from '../value.ts';
import { DATE_FUNCTIONS, SCALED_FUNCTIONS, VALUE_FUNCTIONS } from './value-functions.ts';

/** Maps one value, given the function's other arguments. Returning `undefined` drops the element. */
export type ValueMapper = (value: Value, parameters: readonly number[]) => Value | undefined;

/** Functions of native histograms, which drop floats. */
const OF_HISTOGRAMS: ReadonlyMap<string, (histogram: FloatHistogram) => number> = new Map<
  string,
  (histogram: FloatHistogram) => number
>([
  ['histogram_count', ({ count }) => count],
  ['histogram_sum', ({ sum }) => sum],
  ['histogram_avg', histogramAverage],
  ['histogram_stdvar', histogramVariance],
  ['histogram_stddev', (histogram) => Math.sqrt(histogramVariance(histogram))],
]);

/** Looks up a function that maps one value at a time. */
export function mapperOf(name: string): ValueMapper | undefined {
  const map = VALUE_FUNCTIONS.get(name) ?? DATE_FUNCTIONS.get(name);
  if (map !== undefined) return (value) => (typeof value === 'number' ? map(value) : undefined);
  const scaled = SCALED_FUNCTIONS.get(name);
  if (scaled !== undefined) {
    return (value, [first = 1, second = 0]) => (typeof value === 'number' ? scaled(value, first, second) : undefined);
  }
  const ofHistogram = OF_HISTOGRAMS.get(name);
  return ofHistogram && ((value) => (typeof value === 'number' ? undefined : ofHistogram(value)));
}
