import { expect, test } from '@jest/globals';

import { Aggregator } from '../src/aggregate/aggregator.ts';
import { readSeries, readValue } from '../src/notation.ts';
import { NO_LABELS } from '../src/values/grouping.ts';
import type { Value } from '../src/values/value.ts';
import { aggregate } from '../src/vector/aggregate.ts';

function aggregatorOf(operator: string, ...values: readonly Value[]): Aggregator {
  const aggregator = new Aggregator(operator);
  aggregator.clear(1);
  for (const value of values) aggregator.add(0, value);
  return aggregator;
}

test('an average merges stored partials of three numbers with those whose sum would overflow', () => {
  const merged = aggregatorOf('avg');
  merged.merge(0, { numbers: [2, 2 ** 1023, 0] });
  for (const partial of aggregatorOf('avg', 2 ** 1023, 2 ** 1023).partialsOf(0)) merged.merge(0, partial);
  expect(merged.resultOf(0)).toBe(0.75 * 2 ** 1023);
});

test('histograms that do not add up in one source leave the whole group without a result', () => {
  const exponential = readValue('{{schema:0 count:1 buckets:[1]}}');
  const custom = readValue('{{schema:-53 count:1 custom_values:[1] buckets:[1]}}');
  const merged = aggregatorOf('sum', exponential);
  for (const partial of aggregatorOf('sum', exponential, custom).partialsOf(0)) merged.merge(0, partial);
  expect(merged.resultOf(0)).toBeUndefined();
});

test.each(['topk', 'bottomk'])('%s breaks a tie in the same way, whichever source answers first', (operator) => {
  const elements = ['{at="b"}', '{at="a"}', '{at="c"}'].map((series) => ({ labels: readSeries(series), value: 1 }));
  for (const arrived of [elements, elements.toReversed()]) {
    expect(aggregate(arrived, { operator, by: NO_LABELS, parameter: 1 })).toEqual([elements[1]]);
  }
});
