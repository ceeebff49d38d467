import { expect, test } from '@jest/globals';

import { ActiveTime } from '../../src/series/index.ts';

test('active time counts only the beginning of a pause, unless the sender had nothing to send', () => {
  const time = new ActiveTime();
  const steps = [time.advance(1e6), time.advance(1e6 + 5000), time.advance(2e6), time.advance(3e6, 60_000)];
  expect([...steps, time.advance(2e6), time.elapsedMs]).toEqual([0, 5000, 15_000, 60_000, 0, 80_000]);
});
