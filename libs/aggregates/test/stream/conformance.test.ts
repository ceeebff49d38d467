import { expect, test } from '@jest/globals';

import { ROWS } from './rows.ts';
import { runAggregation } from './run-aggregation.ts';

test.each(ROWS)('$row', ({ config, windows, windowMs, expected }) => {
  expect(runAggregation(config, windows, windowMs)).toEqual(expected);
});

test('count_series counts series merged by relabeling once', () => {
  const config = '[{interval: 1m, by: [__name__], drop_input_labels: [abc], outputs: [count_series]}]';
  const windows = ['foo{abc="1",de="1"} 4\nfoo{abc="2",de="1"} 4\nfoo{abc="3",de="2"} 4'];
  expect(runAggregation(config, windows)).toEqual({ 'foo:1m_count_series': '2' });
});

test('a new counter counts from 0 once the tenant has been active for a while, and a long gap restarts that wait', () => {
  const config = '[{interval: 1m, match: [old, new], outputs: [increase]}]';
  const silence = Array.from({ length: 6 }, () => '');
  expect(runAggregation(config, ['old 5', 'old 5', 'old 6\nnew 7', ...silence, 'old 8\nnew 9'])).toEqual({
    'old:1m_increase': '0 0 1 · · · · · · 0',
    'new:1m_increase': '· · 7 · · · · · · 0',
  });
});

test('last picks the largest of simultaneous samples, regardless of order', () => {
  const config = '[{interval: 1m, by: [__name__], outputs: [last]}]';
  const series = ['foo{a="1"} 3 5', 'foo{a="2"} 9 5', 'foo{a="3"} 4 5', 'foo{a="4"} 99 1'];
  for (const windows of [series, series.toReversed()]) {
    expect(runAggregation(config, [windows.join('\n')])).toEqual({ 'foo:1m_last': '9' });
  }
});

test('a total resets before it loses precision', () => {
  const config = '[{interval: 1m, outputs: [sum_samples_total]}]';
  expect(runAggregation(config, [`foo ${2 ** 53}`, 'foo 1', 'foo 1'])).toEqual({
    'foo:1m_sum_samples_total': '9007199254740000 1 2',
  });
});

test('quantiles cover all values, even across several partials', () => {
  const windows = [Array.from({ length: 20_001 }, (_, index) => `foo{a="${index}"} ${index} 1`).join('\n')];
  const config = '[{interval: 1m, by: [__name__], outputs: ["quantiles(0.5, 0.99)"]}]';
  expect(runAggregation(config, windows)).toEqual({
    'foo:1m_quantiles{quantile="0.5"}': '10000',
    'foo:1m_quantiles{quantile="0.99"}': '19800',
  });
});
