import { expect, test } from '@jest/globals';
import { MemoryBudget } from '@tandem/runtime/memory';
import { VirtualClock } from '@tandem/testing';

import { countTables } from '../../src/output/tables-memory.ts';

const MIB = 1_048_576;

test.each([
  [10, 10],
  [90, 50],
])('tables of %d MiB take %d of a budget of 100, until dedup stops', (size, counted) => {
  const budget = new MemoryBudget(100 * MIB);
  const clock = new VirtualClock();
  const stop = new AbortController();
  countTables(budget, () => size * MIB, clock, stop.signal);
  clock.advance(5000);
  expect(budget.usedBytes).toBe(counted * MIB);
  stop.abort();
  expect([budget.usedBytes, clock.pending]).toEqual([0, 0]);
});
