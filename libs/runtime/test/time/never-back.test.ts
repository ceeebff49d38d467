import { expect, test } from '@jest/globals';

import { neverBack } from '../../src/time/index.ts';

test('no step of the wall clock stretches a duration', () => {
  let elapsedMs = 0;
  let offMs = 0;
  const now = neverBack(() => 1_000_000 + elapsedMs + offMs, { now: () => elapsedMs });
  const startMs = now();
  const durations = [0, -5000, -86_400_000, -86_400_000, -86_390_000].map((off) => {
    elapsedMs += 60_000;
    offMs = off;
    return now() - startMs;
  });
  expect(durations).toEqual([60_000, 120_000, 180_000, 240_000, 310_000]);
});
