import {
  type FloatHistogram,
  histogramAverage,
  histogramDeviation,
  histogramVariance,
} from '@tandem/prometheus/histogram';

import type { Value } from '../value.ts';

/** Maps one value, given the function's other arguments. Returning `undefined` drops the element. */
type ValueMapper = (value: Value, parameters: readonly number[]) => Value | undefined;

/** Functions of native histograms, which drop floats. */
const HISTOGRAM_FUNCTIONS: ReadonlyMap<string, (histogram: FloatHistogram) => number> = new Map<
  string,
  (histogram: FloatHistogram) => number
>([
  ['histogram_count', ({ count }) => count],
  ['histogram_sum', ({ sum }) => sum],
  ['histogram_avg', histogramAverage],
  ['histogram_stdvar', histogramVariance],
  ['histogram_stddev', histogramDeviation],
]);

/** Looks up a function that maps one value at a time. */
export function mapperOf(name: string): ValueMapper | undefined {
  const map = MATH_FUNCTIONS.get(name) ?? DATE_FUNCTIONS.get(name);
  if (map !== undefined) return (value) => (typeof value === 'number' ? map(value) : undefined);
  const scaled = PARAMETERIZED_FUNCTIONS.get(name);
  if (scaled !== undefined) {
    return (value, [first = 1, second = 0]) => (typeof value === 'number' ? scaled(value, first, second) : undefined);
  }
  const ofHistogram = HISTOGRAM_FUNCTIONS.get(name);
  return ofHistogram && ((value) => (typeof value === 'number' ? undefined : ofHistogram(value)));
}

const { PI } = Math;
const DAY_MS = 86_400_000;

/** PromQL's unary math functions. */
const MATH_FUNCTIONS: ReadonlyMap<string, (value: number) => number> = new Map<string, (value: number) => number>([
  ['abs', Math.abs],
  ['acos', Math.acos],
  ['acosh', Math.acosh],
  ['asin', Math.asin],
  ['asinh', Math.asinh],
  ['atan', Math.atan],
  ['atanh', Math.atanh],
  ['ceil', Math.ceil],
  ['cos', Math.cos],
  ['cosh', Math.cosh],
  ['deg', (value) => (value * 180) / PI],
  ['exp', Math.exp],
  ['floor', Math.floor],
  ['ln', Math.log],
  ['log10', Math.log10],
  ['log2', Math.log2],
  ['rad', (value) => (value * PI) / 180],
  ['sgn', (value) => (value > 0 ? 1 : value < 0 ? -1 : value)],
  ['sin', Math.sin],
  ['sinh', Math.sinh],
  ['sqrt', Math.sqrt],
  ['tan', Math.tan],
  ['tanh', Math.tanh],
]);

/** PromQL's date functions, which take Unix seconds and use UTC. */
export const DATE_FUNCTIONS: ReadonlyMap<string, (seconds: number) => number> = new Map(
  Object.entries({
    minute: (date: Date) => date.getUTCMinutes(),
    hour: (date: Date) => date.getUTCHours(),
    day_of_week: (date: Date) => date.getUTCDay(),
    day_of_month: (date: Date) => date.getUTCDate(),
    day_of_year: (date: Date) => (startOfDay(date) - Date.UTC(date.getUTCFullYear(), 0, 1)) / DAY_MS + 1,
    days_in_month: (date: Date) => new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 0)).getUTCDate(),
    month: (date: Date) => date.getUTCMonth() + 1,
    year: (date: Date) => date.getUTCFullYear(),
  }).map(([name, partOf]) => [name, (seconds) => partOf(new Date(Math.trunc(seconds) * 1000))]),
);

/** Functions with scalar parameters. Returning `undefined` drops the element. */
const PARAMETERIZED_FUNCTIONS: ReadonlyMap<
  string,
  (value: number, first: number, second: number) => number | undefined
> = new Map<string, (value: number, first: number, second: number) => number | undefined>([
  ['clamp', (value, min, max) => (max < min ? undefined : Math.max(min, Math.min(max, value)))],
  ['clamp_min', (value, min) => Math.max(min, value)],
  ['clamp_max', (value, max) => Math.min(max, value)],
  // Prometheus multiplies by the inverse, and doing the same gives identical rounding.
  ['round', (value, nearest) => Math.floor(value * (1 / nearest) + 0.5) / (1 / nearest)],
]);

function startOfDay(date: Date): number {
  return Date.UTC(date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate());
}
