// The notation of series and values in Prometheus' unit tests:
// https://prometheus.io/docs/prometheus/latest/configuration/unit_testing_rules/
import { formatShortest } from '@tandem/go/strconv';
import {
  add,
  type Buckets,
  type FloatHistogram,
  hasCustomBuckets,
  type ResetHint,
  subtract,
} from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';

import { parseSelector } from './syntax/index.ts';
import { sortedLabels } from './values/grouping.ts';
import type { Value } from './values/value.ts';

export interface Sample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: Value | 'stale';
}

export class NotationError extends Error {}

/** A few characters can ask for any number of values. */
const MAX_VALUES = 5_000_000;
const NUMBER = String.raw`(?:inf|nan|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)`;
const HISTOGRAM = String.raw`\{\{[^{}]*\}\}`;
const WHOLE_NUMBER = new RegExp(`^[+-]?${NUMBER}$`, 'iu');
const ITEM = new RegExp(
  String.raw`^(?<first>_|stale|${HISTOGRAM}|[+-]?${NUMBER})(?:(?<step>[+-](?:${HISTOGRAM}|${NUMBER}))?x(?<times>\d+))?$`,
  'iu',
);
const HINTS: Readonly<Record<string, ResetHint>> = {
  unknown: 'unknown',
  reset: 'reset',
  not_reset: 'not-reset',
  gauge: 'gauge',
};
const HISTOGRAM_FIELD =
  /\b(schema|count|sum|z_bucket|z_bucket_w|custom_values|buckets|offset|n_buckets|n_offset|counter_reset_hint):\s*(\[[^\]]*\]|[^\s}]+)/gu;

/** Reads `up{job="node"}`, and returns the labels that are not empty, sorted by name. @throws {NotationError} */
export function readSeries(text: string): readonly Label[] {
  if (text.trim() === '') return [];
  const selector = parseSelector(text);
  if (!selector.ok) throw new NotationError(`cannot read the series ${text}: ${selector.problem.message}`);
  const { matchers, rangeMs, offsetMs = 0 } = selector.value;
  if (rangeMs !== undefined || offsetMs !== 0 || matchers.some(({ type }) => type !== '=')) {
    throw new NotationError(`cannot read the series ${text}: expected a name and labels such as up{job="node"}`);
  }
  return sortedLabels(matchers.map(({ name, value }) => ({ name, value })));
}

/** Reads values such as `1+2x3 _ stale`, with one every `intervalMs` from `fromMs`. @throws {NotationError} */
export function readValues(text: string, intervalMs: number, fromMs = 0): readonly Sample[] {
  const values: (Sample['value'] | undefined)[] = [];
  for (const item of text.match(/(?:\{\{[^{}]*\}\}|\S)+/gu) ?? []) expand(item, values);
  return values.flatMap((value, at) => (value === undefined ? [] : [{ timeMs: fromMs + at * intervalMs, value }]));
}

/** `1+2x3` is 1 3 5 7, `5x2` is 5 5 5, and `_x2` is two that are missing. */
function expand(item: string, into: (Sample['value'] | undefined)[]): void {
  const { first, step, times } = ITEM.exec(item)?.groups ?? {};
  if (first === undefined || (first === '_' && step !== undefined)) throw new NotationError(`${item} is not a value`);
  const count = times === undefined ? 1 : Number(times) + (first === '_' ? 0 : 1);
  if (into.length + count > MAX_VALUES) throw new NotationError(`${item}: a series has at most ${MAX_VALUES} values`);
  let value: Sample['value'] | undefined = first === '_' ? undefined : first === 'stale' ? first : readValue(first);
  for (let done = 0; done < count; done++) {
    if (done > 0 && step !== undefined && value !== undefined && value !== 'stale') value = stepped(value, step);
    into.push(value);
  }
}

function stepped(value: Value, step: string): Value {
  if (typeof value === 'number') return value + readNumber(step);
  const next = (step.startsWith('-') ? subtract : add)(value, readHistogram(step.slice(1)));
  if (next === 'incompatible') throw new NotationError(`${step} has other buckets than the histogram before it`);
  return next;
}

/** Reads `1.5`, `NaN`, `-Inf` or `{{schema:0 count:3 …}}`. @throws {NotationError} */
export function readValue(text: string): Value {
  return text.startsWith('{{') ? readHistogram(text) : readNumber(text);
}

function readNumber(text: string): number {
  if (!WHOLE_NUMBER.test(text)) throw new NotationError(`${text} is not a number`);
  return Number(text.replace(/inf/iu, 'Infinity'));
}

/** Reads `{{schema:0 count:3 sum:4.5 offset:1 buckets:[1 2]}}`. @throws {NotationError} */
export function readHistogram(text: string): FloatHistogram {
  const fields = new Map(Array.from(text.matchAll(HISTOGRAM_FIELD), ([, key, value = '']) => [key, value]));
  const resetHint = HINTS[fields.get('counter_reset_hint') ?? 'unknown'];
  if (typeof resetHint !== 'string' || !/^\s*\{\{\s*\}\}\s*$/u.test(text.replaceAll(HISTOGRAM_FIELD, ''))) {
    throw new NotationError(`${text} is not a histogram`);
  }
  const number = (key: string): number => readNumber(fields.get(key) ?? '0');
  const numbers = (key: string): readonly number[] =>
    fields
      .get(key)
      ?.match(/[^\s[\]]+/gu)
      ?.map(readNumber) ?? [];
  const buckets = (key: string, offset: string): Buckets => {
    const counts = numbers(key);
    return { indexes: counts.map((_, index) => number(offset) + index), counts };
  };
  return {
    schema: number('schema'),
    count: number('count'),
    sum: number('sum'),
    zeroCount: number('z_bucket'),
    zeroThreshold: number('z_bucket_w'),
    customBounds: numbers('custom_values'),
    positive: buckets('buckets', 'offset'),
    negative: buckets('n_buckets', 'n_offset'),
    resetHint,
  };
}

/** Writes a value in this notation. Histograms that differ only in empty buckets or their hint get the same text. */
export function formatValue(value: Value): string {
  if (typeof value === 'number') return formatShortest(value);
  const { schema, count, sum, zeroCount, zeroThreshold, customBounds, positive, negative } = value;
  const fields = [
    ...numberFields({ schema, count, sum, z_bucket: zeroCount, z_bucket_w: zeroThreshold }),
    ...(hasCustomBuckets(value) ? [`custom_values:${formatList(customBounds)}`] : []),
    ...bucketFields('', positive),
    ...bucketFields('n_', negative),
  ];
  return `{{${fields.join(' ')}}}`;
}

function bucketFields(prefix: string, { indexes, counts }: Buckets): readonly string[] {
  const filled = new Map(indexes.flatMap((index, at) => (counts[at] === 0 ? [] : [[index, counts[at]] as const])));
  const [first] = filled.keys();
  if (first === undefined) return [];
  const all = Array.from({ length: Math.max(...filled.keys()) - first + 1 }, (_, at) => filled.get(first + at) ?? 0);
  return [...numberFields({ [`${prefix}offset`]: first }), `${prefix}buckets:${formatList(all)}`];
}

function numberFields(numbers: Readonly<Record<string, number>>): readonly string[] {
  return Object.entries(numbers).flatMap(([key, number]) => (number === 0 ? [] : [`${key}:${formatShortest(number)}`]));
}

function formatList(numbers: readonly number[]): string {
  return `[${numbers.map((number) => formatShortest(number)).join(' ')}]`;
}
