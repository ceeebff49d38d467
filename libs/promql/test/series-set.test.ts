import { expect, test } from '@jest/globals';

import { hasRepeats } from '../src/values/series-set.ts';

test.each([2, 63, 64, 65, 200])('a repeat of the first or the last of %d series is found', (length) => {
  const series = Array.from({ length }, (_, at) => ({ labels: [{ name: 'pod', value: String(at) }] }));
  expect(hasRepeats(series)).toBe(false);
  expect(hasRepeats([...series, ...series.slice(0, 1)])).toBe(true);
  expect(hasRepeats([...series, ...series.slice(-1)])).toBe(true);
});
