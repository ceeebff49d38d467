import {
  type FloatHistogram,
  histogramAverage,
  histogramDeviation,
  histogramVariance,
} from '@tandem/prometheus/histogram';

import type { Value } from '../values/value.ts';

/** Maps one value, given the function's other arguments. Returning `undefined` drops the element. */
type ValueMapper = (value: Value, parameters: readonly number[]) => Value | undefined;

/** Functions of native histograms, which drop floats. */
const HISTOGRAM_FUNCTIONS = new Map<string, (histogram: FloatHistogram) => number>([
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
/** The calendar repeats every 400 years, which brings any time into the range of `Date`. */
const CALENDAR_CYCLE_S = 146_097 * 86_400;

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
  ['deg', (value) => value * (180 / PI)],
  ['exp', Math.exp],
  ['floor', Math.floor],
  ['ln', Math.log],
  // Go computes this from the natural logarithm, and `floor(log10(1e15))` shows the difference.
  ['log10', (value) => Math.log(value) * Math.LOG10E],
  ['log2', Math.log2],
  ['rad', (value) => value * (PI / 180)],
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
  }).map(([name, partOf]) => [
    name,
    (seconds) => {
      // Go on x86 turns NaN and numbers beyond 64 bits into a time that shows as 2^63 seconds.
      const whole = Math.abs(seconds) < 2 ** 63 ? Math.floor(seconds) : 2 ** 63;
      const inCycle = whole % CALENDAR_CYCLE_S;
      const years = name === 'year' ? 400 * Math.round((whole - inCycle) / CALENDAR_CYCLE_S) : 0;
      return partOf(new Date(inCycle * 1000)) + years;
    },
  ]),
);

/** Functions with scalar parameters. Returning `undefined` drops the element. */
const PARAMETERIZED_FUNCTIONS = new Map<string, (value: number, first: number, second: number) => number | undefined>([
  ['clamp', clamp],
  ['clamp_min', (value, min) => clamp(value, min, Infinity)],
  ['clamp_max', (value, max) => clamp(value, -Infinity, max)],
  // Prometheus multiplies by the inverse, and doing the same gives identical rounding.
  ['round', (value, nearest) => Math.floor(value * (1 / nearest) + 0.5) / (1 / nearest)],
]);

/** In Go, unlike JavaScript, an infinity that wins a comparison also wins against NaN. */
function clamp(value: number, min: number, max: number): number | undefined {
  if (max < min) return undefined;
  const capped = value === -Infinity || max === -Infinity ? -Infinity : Math.min(max, value);
  return capped === Infinity || min === Infinity ? Infinity : Math.max(min, capped);
}

function startOfDay(date: Date): number {
  return Date.UTC(date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate());
}
