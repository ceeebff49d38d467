import { expect, test } from '@jest/globals';
import { planOf } from '@tandem/rules/test/prometheus/evaluate';

import { metadataOf } from '../../src/federate/metadata.ts';

/** Returns the rules' metadata by metric. */
function notes(...rules: readonly (readonly [record: string, expr: string])[]): Record<string, unknown> {
  const group = { name: 'g', rules: rules.map(([record, expr]) => ({ record, expr })) };
  return Object.fromEntries(metadataOf([planOf(JSON.stringify({ groups: [group] }))]));
}

test.each([
  ['sum by (job) (requests_total)', 'counter'],
  ['sum(sum by (job) (latency_seconds_bucket))', 'counter'],
  ['requests_total{job="a"}', 'counter'],
  ['{__name__="requests_total"}', 'counter'],
  ['sum(temperature)', 'gauge'],
  ['max(requests_total)', 'gauge'],
  ['sum(rate(requests_total[5m]))', 'gauge'],
  ['2 * sum(requests_total)', 'gauge'],
])('%s records a %s', (expr, type) => {
  expect(notes(['a', expr])).toEqual({ a: { type, help: expr } });
});

test('a sum of a recorded metric is a counter if that metric is', () => {
  const recorded = notes(
    ['job:requests:sum', 'sum by (job) (requests_total)'],
    ['requests:sum', 'sum(job:requests:sum)'],
    ['temperature_total', 'max by (job) (temperature)'],
    ['temperature:sum', 'sum(temperature_total)'],
  );
  expect(recorded).toMatchObject({ 'requests:sum': { type: 'counter' }, 'temperature:sum': { type: 'gauge' } });
});

test('the metadata of several rules for one metric is combined', () => {
  expect(notes(['a', 'sum(x_total)'], ['a', 'sum(x_total)'], ['a', 'max(y)'])).toEqual({
    a: { type: 'gauge', help: 'sum(x_total) or max(y)' },
  });
});

test('a multi-line expression is joined into one line, with string literals intact', () => {
  expect(notes(['a', 'sum(\n  x{a="b  # c"} # of all\n)\n'])).toMatchObject({ a: { help: 'sum( x{a="b  # c"} )' } });
});
