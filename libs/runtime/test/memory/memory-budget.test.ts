import { expect, test } from '@jest/globals';

import { MemoryBudget } from '../../src/memory/memory-budget.ts';
import { MemoryLedger } from '../../src/memory/memory-ledger.ts';
import { budgetBytesOf } from '../../src/memory/process-budget.ts';

const MIB = 1_048_576;

test('threads share the budget, and only the holder of the largest consumer gives way', () => {
  const ledger = new MemoryLedger();
  const main = new MemoryBudget(100 * MIB, ledger);
  const thread = new MemoryBudget(100 * MIB, new MemoryLedger(ledger.buffer, 7));
  const manySmall = main.open();
  const oneLarge = thread.open();
  const verdicts = (): boolean[] => [manySmall.mustGiveWay(), oneLarge.mustGiveWay()];
  manySmall.hold(70 * MIB, MIB);
  oneLarge.hold(30 * MIB, 30 * MIB);
  expect(verdicts()).toEqual([false, false]);
  manySmall.hold(71 * MIB, MIB);
  expect(verdicts()).toEqual([false, true]);
  ledger.release(7);
  expect([main.hasRoomFor(9 * MIB), main.hasRoomFor(10 * MIB)]).toEqual([true, false]);
  main.halvings++;
  expect(thread.limitBytes).toBe(50 * MIB);
  expect(manySmall.mustGiveWay()).toBe(true);
});

test.each([
  [1, 12, false],
  [1, 13, true],
  [9, 5, false],
  [9, 6, true],
])('beside memory that cannot give way, %i holders of %i %% each have to: %s', (holders, percent, mustGiveWay) => {
  const budget = new MemoryBudget(100 * MIB);
  budget.open().hold(100 * MIB, 0);
  const accounts = Array.from({ length: holders }, () => budget.open());
  for (const account of accounts) account.hold(percent * MIB, MIB);
  expect(accounts.some((account) => account.mustGiveWay())).toBe(mustGiveWay);
});

test.each([
  [1280, 2048, 936],
  [4096, 2048, 1024],
  [96, 2048, 48],
  [32, 2048, 6],
])('a heap of %i MiB in a container of %i has a budget of %i', (heap, container, budget) => {
  expect(budgetBytesOf(heap * MIB, container * MIB)).toBe(budget * MIB);
});
