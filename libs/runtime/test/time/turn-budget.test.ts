import { expect, test } from '@jest/globals';

import { TurnBudget } from '../../src/time/turn-budget.ts';

test('short steps run at once, and other work comes between long ones', async () => {
  let nowMs = 0;
  const budget = new TurnBudget(() => nowMs);
  const order: string[] = [];
  const step = (name: string, durationMs: number): Promise<void> =>
    budget.run(() => {
      order.push(name);
      nowMs += durationMs;
      if (durationMs > 1) setImmediate(() => order.push('request'));
    });
  const steps = [step('short', 1), step('long', 50), step('second', 50), step('last', 1)];
  expect(order).toEqual(['short', 'long']);
  await Promise.all(steps);
  expect(order).toEqual(['short', 'long', 'request', 'second', 'request', 'last']);
});
