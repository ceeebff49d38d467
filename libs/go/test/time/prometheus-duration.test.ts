import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { formatPrometheusDuration, parsePrometheusDuration } from '../../src/time/prometheus-duration.ts';

describe('Prometheus durations', () => {
  it.each([
    ['0', '0s'],
    ['1h30m', '1h30m'],
    ['90m', '1h30m'],
    ['14d', '2w'],
    ['90d', '90d'],
    ['365d', '1y'],
    ['1y2w3d4h5m6s7ms', '382d4h5m6s7ms'],
  ])('formats %s as %s', (text, expected) => {
    const outcome = parsePrometheusDuration(text);
    expect(outcome.ok && formatPrometheusDuration(outcome.value)).toBe(expected);
  });

  it.each([
    ['', 'empty duration string'],
    ['5', 'not a valid duration string: "5"'],
    ['1m1h', 'not a valid duration string: "1m1h"'],
    ['1.5h', 'unknown unit "." in duration "1.5h"'],
    ['300y', 'duration out of range'],
  ])('rejects %s', (text, error) => {
    expect(parsePrometheusDuration(text)).toEqual({ ok: false, error });
  });

  it('round-trips any number of milliseconds', async () => {
    await fc.assert(
      fc.property(fc.nat(), (ms) => {
        expect(parsePrometheusDuration(formatPrometheusDuration(ms))).toEqual({ ok: true, value: ms });
      }),
    );
  });
});
