import { expect, test } from '@jest/globals';

import { CHAOS_SEEDS, FLOOR_SEEDS } from './seeds.ts';
import { failuresOf, simulate } from './simulation.ts';
import { violationText } from './trace.ts';

test.each(CHAOS_SEEDS)(
  'the world of `npm run simulate -- --seed=%i` holds the floor, and keeps both promises if it is weekly',
  async (seed) => {
    expect(failuresOf(await simulate(seed)).map(violationText)).toEqual([]);
  },
);

test.each(FLOOR_SEEDS)('the world of `npm run simulate -- --seed=%i` holds the floor', async (seed) => {
  expect((await simulate(seed)).violations.map(violationText)).toEqual([]);
});
