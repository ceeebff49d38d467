import { add, type Buckets, type FloatHistogram, type ResetHint } from '@tandem/prometheus/histogram';
import { parseSelector } from '@tandem/prometheus/promql';
import type { Label } from '@tandem/prometheus/series';

import type { Value } from '../../src/engine/value.ts';
import type { TestSample } from '../prometheus/series.ts';

/** Reads `up{job="node"}`: the labels of one series. */
export function readSeries(text: string): readonly Label[] {
  const selector = parseSelector(text);
  if (!selector.ok) throw new Error(`${text}: ${selector.problem.message}`);
  return selector.value.matchers.map(({ name, value }) => ({ name, value }));
}

/** Parses the value notation of `promtool test rules`, with one sample every `intervalMs` from time 0. */
export function readValues(text: string, intervalMs: number): readonly TestSample[] {
  const values = (text.match(/(?:\{\{.*?\}\}|[^\s{])+/gu) ?? []).flatMap(expand);
  return values.flatMap((value, index) => (value === undefined ? [] : [{ timeMs: index * intervalMs, value }]));
}

const REPEATED =
  /^(?<first>_|stale|\{\{.*?\}\}|[+-]?(?:inf|nan|[\d.]+(?:e[+-]?\d+)?))(?<step>[+-].*?)?(?:x(?<times>\d+))?$/iu;

/** `1+2x3` is 1 3 5 7, `5x2` is 5 5 5, `_x2` is two that are missing. */
function expand(item: string): readonly (TestSample['value'] | undefined)[] {
  const { first, step, times = '0' } = REPEATED.exec(item)?.groups ?? {};
  if (first === undefined) throw new Error(`${item} is no value`);
  const more = Number(times);
  if (first === '_') return Array.from({ length: Math.max(1, more) }, () => undefined);
  if (first === 'stale') return ['stale'];
  const values = [readValue(first)];
  for (let last = readValue(first); values.length <= more; values.push(last)) {
    last = step === undefined ? last : plus(last, step);
  }
  return values;
}

function plus(value: Value, step: string): Value {
  if (typeof value === 'number') return value + Number(step);
  const sum = add(value, readHistogram(step.slice(1)));
  if (sum === 'incompatible') throw new Error(`${step} cannot be added`);
  return sum;
}

/** Reads `1.5`, `NaN`, `-Inf` or `{{schema:0 count:3 …}}`. */
export function readValue(text: string): Value {
  if (text.startsWith('{{')) return readHistogram(text);
  const infinite = /^(?<sign>[+-]?)inf$/iu.exec(text)?.groups;
  return infinite === undefined ? Number(text) : Number(`${infinite['sign'] ?? ''}Infinity`);
}

/** Reads `{{schema:0 count:3 sum:4.5 offset:1 buckets:[1 2]}}`. */
export function readHistogram(text: string): FloatHistogram {
  const fields = new Map(
    Array.from(text.matchAll(/(?<key>\w+):(?<value>\[[^\]]*\]|[^\s}]+)/gu), ({ groups = {} }) => [
      groups['key'],
      groups['value'] ?? '',
    ]),
  );
  const number = (key: string): number => Number(fields.get(key) ?? 0);
  const numbers = (key: string): readonly number[] => (fields.get(key) ?? '').match(/[^\s[\]]+/gu)?.map(Number) ?? [];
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
    resetHint: (fields.get('counter_reset_hint') ?? 'unknown').replace('_', '-') as ResetHint,
  };
}
