import { expect, test } from '@jest/globals';

import { pathOf, scaleOf } from '../src/pages/rules/graph-shapes.ts';

function path(values: Readonly<Record<number, string>>, threshold?: number): string {
  const points = Object.entries(values).map(([timeMs, value]) => [Number(timeMs), value] as const);
  const series = [{ name: '', last: '', min: '', max: '', points }];
  const scale = scaleOf({
    fromMs: 0,
    toMs: 100,
    series,
    threshold: threshold === undefined ? null : { operator: '>', value: threshold },
  });
  return pathOf({ points }, scale, 10).replaceAll('.00', '');
}

test('a line breaks where a value is missing or not finite', () => {
  expect(path({ 0: '0', 10: '1', 20: 'NaN', 30: '2', 50: '4', 60: 'Infinity' })).toBe(
    'M0 95h0L10 72.50M30 50h0M50 5h0',
  );
});

test('a constant lies in the middle, and a threshold is always in sight', () => {
  expect([path({ 0: '0' }), path({ 0: '0', 10: '1' }, 10)]).toEqual(['M0 50h0', 'M0 95h0L10 86']);
});
