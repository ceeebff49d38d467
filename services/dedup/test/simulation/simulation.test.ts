import { setMaxListeners } from 'node:events';

import { describe, expect, test } from '@jest/globals';

import { simulate } from './simulation.ts';
import { traceOf } from './trace.ts';

/** These seeds cover each kind of fault. Use `npm run simulate` to try others. */
const SEEDS = [1, 2, 3, 4, 5, 8, 9, 11, 13, 15, 16, 17, 18, 19, 20, 22, 24, 25, 27, 30, 41, 46, 60, 94, 122, 200_056];

// The simulated log adds a listener to the claim's signal at every wait.
setMaxListeners(0);

/** Returns the trace of a failing seed, or an empty string. */
async function failureTrace(seed: number): Promise<string> {
  const simulation = await simulate(seed);
  return simulation.findings.violations.length === 0 ? '' : traceOf(simulation);
}

describe('a simulated world', () => {
  test.each(SEEDS)('with seed %i emits samples once, in order and without gaps for every consumer', async (seed) => {
    expect(await failureTrace(seed)).toBe('');
  });

  test('is reproducible from its seed', async () => {
    const [one, other] = [await simulate(3), await simulate(3)];
    expect(other.history.map(({ record }) => record)).toEqual(one.history.map(({ record }) => record));
    expect(other.output).toEqual(one.output);
  });
});
