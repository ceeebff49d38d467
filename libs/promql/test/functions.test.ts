import { expect, test } from '@jest/globals';

import { parseExpression } from '../src/syntax/index.ts';
import { mapperOf } from '../src/vector/value-functions.ts';
import { rangeFunctionOf } from '../src/window/range-functions.ts';
import { windowOf } from './window-of.ts';

/** Returns a call's function and its numeric arguments. The parser refuses a function that has no signature. */
function callOf(text: string): { readonly name: string; readonly numbers: readonly number[] } {
  const parsed = parseExpression(text);
  if (!parsed.ok) throw new Error(parsed.problem.message);
  if (parsed.value.kind !== 'call') throw new Error(`${text} is no call`);
  const { name, args } = parsed.value;
  return { name, numbers: args.flatMap((argument) => (argument.kind === 'number' ? argument.value : [])) };
}

test.each([
  ['abs(x)', -2, 2],
  ['sgn(x)', -2, -1],
  ['clamp(x, 1, 3)', 5, 3],
  ['clamp(x, 3, 1)', 2, undefined],
  ['round(x, 5)', 12.5, 15],
  ['days_in_month(x)', Date.UTC(2024, 1, 10) / 1000, 29],
  ['histogram_count(x)', 1, undefined],
])('%s of %d is %s', (text, value, expected) => {
  const { name, numbers } = callOf(text);
  expect(mapperOf(name)).toBeDefined();
  expect(mapperOf(name)?.(value, numbers)).toBe(expected);
});

test.each([
  ['sum_over_time(x[1m])', [1, 2, 3, 4], 10],
  ['changes(x[1m])', [1, 1, 2, 1], 2],
  ['resets(x[1m])', [5, 6, 1, 2], 1],
  ['quantile_over_time(0.5, x[1m])', [4, 1, 3, 2], 2.5],
  ['increase(x[1m])', [10, 20, 30, 40], 40],
])('%s of the samples %j, 15 s apart, is %d', (text, values, expected) => {
  const { name, numbers } = callOf(text);
  const points = values.map((value, at) => ({ timeMs: (at + 1) * 15_000, value }));
  const window = { ...windowOf(points), middle: undefined };
  expect(rangeFunctionOf(name)?.(window, { fromMs: 0, toMs: 60_000 }, numbers[0] ?? 0, 60_000)).toBeCloseTo(
    expected,
    9,
  );
});
