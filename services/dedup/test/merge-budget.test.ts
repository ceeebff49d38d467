import { expect, test } from '@jest/globals';
import { MemoryBudget } from '@tandem/runtime/memory';

import { MERGE_LIMITS, MergeBudget } from '../src/merge-budget.ts';

const MIB = 1_048_576;

test.each([
  [10, 10],
  [40, 20],
])('a loan of %d MiB takes %d of a budget of 160, until its partition is given up', (lent, counted) => {
  const memory = new MemoryBudget(160 * MIB);
  const claim = new AbortController();
  new MergeBudget(MERGE_LIMITS, memory).lend({ signal: claim.signal }, lent * MIB);
  expect(memory.usedBytes).toBe(counted * MIB);
  claim.abort();
  expect(memory.usedBytes).toBe(0);
});
