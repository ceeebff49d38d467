import { expect, it } from '@jest/globals';

import { RuleResults } from '../../src/tour/traffic.ts';

it.each([
  ['none in steady results', { 1000: 100, 2000: 100 }, 0],
  ['a doubled value', { 1000: 100, 2000: 200 }, 1],
  ['a stale marker', { 1000: NaN }, 1],
  ['a missing evaluation', { 1000: 100, 3000: 100, 4000: 100 }, 1],
])('the check of the demo’s rule finds %s', (_name, values, faults) => {
  const results = new RuleResults();
  for (const [timeMs, value] of Object.entries(values)) results.add(Number(timeMs), value);
  expect(results.faults).toBe(faults);
});
