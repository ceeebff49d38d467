import { expect, test } from '@jest/globals';

import { formatBytes, formatCount, formatSeconds, plural } from '../src/format.ts';

test.each([
  [0, '0'],
  [0.25, '0.3'],
  [12.4, '12'],
  [9999, '9,999'],
  [12_345, '12.3K'],
  [4_500_000, '4.5M'],
  [null, '–'],
])('the count %s reads %s', (count, text) => {
  expect(formatCount(count)).toBe(text);
});

test.each([
  [0.04, '0s'],
  [1.26, '1.3s'],
  [59.6, '1m'],
  [90, '1m 30s'],
  [3700, '1h 1m'],
  [86_400 * 3 + 59, '3d'],
  [-5, '0s'],
  [null, '–'],
])('%s seconds read %s', (seconds, text) => {
  expect(formatSeconds(seconds)).toBe(text);
});

test('sizes use binary units, and nouns follow their count', () => {
  expect([512, 1536, 3 * 2 ** 30].map(formatBytes)).toEqual(['512 B', '1.5 KiB', '3 GiB']);
  expect([plural(1, 'pair'), plural(1200, 'pair'), plural(2, 'series', 'series')]).toEqual([
    '1 pair',
    '1,200 pairs',
    '2 series',
  ]);
});
