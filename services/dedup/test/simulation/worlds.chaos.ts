import { setMaxListeners } from 'node:events';

import { afterAll, expect, test } from '@jest/globals';
import { Excuses } from '@tandem/testing';

import { CHAOS_SEEDS } from './seeds.ts';
import { simulate } from './simulation.ts';
import { violationText } from './trace.ts';

// The simulated log adds a listener to the claim's signal at every wait.
setMaxListeners(0);

const excuses = new Excuses();
afterAll(() => excuses.print('the simulation'));

test.each(CHAOS_SEEDS)('the world of `npm run simulate -- --seed=%i` keeps both promises', async (seed) => {
  const { violations, lapses, excused } = await simulate(seed);
  excuses.addEach(excused);
  expect([...violations, ...lapses].map(violationText)).toEqual([]);
});
