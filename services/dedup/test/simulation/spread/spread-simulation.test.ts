import { setMaxListeners } from 'node:events';

import { describe, expect, test } from '@jest/globals';

import { simulateSpread, traceOfSpread } from './simulate-spread.ts';

/** These seeds cover each kind of fault. Use `npm run simulate -- --spread` to try others. */
const SEEDS = [1, 3, 7, 11, 14, 24, 61, 71, 300_016, 300_028, 4027];

// The simulated log adds a listener to the claim's signal at every wait.
setMaxListeners(0);

/** Returns the trace of a failing seed, or an empty string. */
async function failureTrace(seed: number): Promise<string> {
  const simulation = await simulateSpread(seed);
  return simulation.findings.violations.length === 0 ? '' : traceOfSpread(simulation);
}

describe('a simulated world with spread clusters', () => {
  test.each(SEEDS)(
    'with seed %i emits samples once, in order and without gaps, with one election for all shards',
    async (seed) => {
      expect(await failureTrace(seed)).toBe('');
    },
  );
});
