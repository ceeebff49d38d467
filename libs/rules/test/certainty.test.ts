import { expect, test } from '@jest/globals';
import { metricOf, parseExpression } from '@tandem/promql/syntax';

import { certaintyOf, EXACT } from '../src/plan/certainty.ts';

/** The windows of `x` are whole from time 100 on, those of `y` from 50 on, and all others always. */
function sureMsOf(text: string): number {
  const parsed = parseExpression(text);
  if (!parsed.ok) throw new Error(parsed.problem.message);
  const times: Record<string, number> = { x: 100, y: 50 };
  return certaintyOf(parsed.value, (selector) => ({
    wholeMs: times[metricOf(selector) ?? ''] ?? -Infinity,
    samples: EXACT,
  })).sureMs;
}

test.each([
  'max_over_time(x[3h]) > 0.9',
  '0.9 <= max by (a) (max_over_time(x[3h]))',
  'min_over_time(x[3h]) < 1',
  '-min_over_time(x[3h]) * 100 > 5',
  'sum by (a) (increase(x[3h])) / 60 > 5',
  'increase(x[3h]) + resets(y[3h]) > 5',
  'changes(x[3h]) != 0',
  'count(max_over_time(x[3h]) > 1) > 2',
  'last_over_time(x[3h]) == 0',
  'x offset 3h == 1',
  'up < x offset 3h',
  'max_over_time(x[3h]) > 1 and avg_over_time(up[5m]) < 1',
  'max_over_time(x[3h]) > 1 unless up == 0',
  'time() - min_over_time(x[3h]) > 60',
  'label_replace(ceil(rate(x[3h])), "a", "b", "c", "d") > 1',
  'up unless absent_over_time(x[3h])',
])('%s is true on the whole window if it is on a part', (text) => {
  expect(sureMsOf(text)).toBe(-Infinity);
});

test.each([
  'increase(x[3h]) == 0',
  'increase(x[3h]) < 5',
  'absent_over_time(x[3h])',
  'absent(x offset 3h)',
  'up unless x offset 3h',
  'avg_over_time(x[3h]) > 0.9',
  'max_over_time(x[3h]) < 1',
  'min_over_time(x[3h]) > 0',
  'sum_over_time(x[3h]) > 5',
  'sum(max_over_time(x[3h])) > 5',
  'min(max_over_time(x[3h])) > 5',
  'avg(increase(x[3h])) > 5',
  'count(x offset 3h) < 2',
  'topk(1, increase(x[3h])) > 5',
  'increase(y[3h]) / increase(x[3h]) > 0.1',
  'max_over_time(x[3h]) * -1 > 5',
  '1 - increase(x[3h]) > 0',
  'time() - max_over_time(x[3h]) > 60',
  'predict_linear(x[3h], 60) < 0',
  '(increase(x[3h]) or vector(0)) < 1',
  '(increase(x[3h]) > bool 0) == 0',
  'up > scalar(x offset 3h)',
  'histogram_quantile(0.9, rate(x[3h])) > 1',
])('%s needs the whole window', (text) => {
  expect(sureMsOf(text)).toBe(100);
});

test('a result waits only for the windows that could undo it', () => {
  expect(sureMsOf('max_over_time(x[3h]) > 1 and avg_over_time(y[3h]) > 1')).toBe(50);
});
