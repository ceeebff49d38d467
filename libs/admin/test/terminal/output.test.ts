import { describe, expect, it } from '@jest/globals';

import { formatTable } from '../../src/terminal/output.ts';
import { formatSpan, formatTimeAndAge, rfc3339 } from '../../src/text/times.ts';

describe('time formatting', () => {
  it.each([
    [0, '0.0s'],
    [31_240, '31.2s'],
    [-1500, '-1.5s'],
    [60_000, '1m'],
    [303_000, '5m3s'],
    [11_100_000, '3h5m'],
    [-11_100_000, '-3h5m'],
    [187_200_000, '2d4h'],
  ])('%d ms is %s', (spanMs, text) => {
    expect(formatSpan(spanMs)).toBe(text);
  });

  it.each([
    [0, '0s ago'],
    [59_999, '59s ago'],
    [180_000, '3m ago'],
    [86_400_000 * 12, '12d ago'],
    [-5000, 'in 5s'],
  ])('an age of %d ms is "%s"', (ageMs, text) => {
    expect(formatTimeAndAge(1_000_000, 1_000_000 + ageMs)).toBe(`1970-01-01T00:16:40.000Z (${text})`);
  });

  it('an out-of-range time is shown as empty', () => {
    expect(rfc3339(Number.MAX_SAFE_INTEGER)).toBeNull();
    expect(formatTimeAndAge(Number.MAX_SAFE_INTEGER, 0)).toBe('-');
  });
});

describe('a table', () => {
  it('aligns columns by code points, without truncation or trailing spaces', () => {
    const long = 'x'.repeat(300);
    expect(
      formatTable(
        ['A', 'B', 'C'],
        [
          ['🙂', long, 'c'],
          ['ab', 'b', '-'],
        ],
      ).split('\n'),
    ).toEqual([`A   B${' '.repeat(299)}  C`, `🙂   ${long}  c`, `ab  b${' '.repeat(299)}  -`]);
  });
});
