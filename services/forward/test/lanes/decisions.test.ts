import { expect, test } from '@jest/globals';

import { type CatchingUp, catchingUpAfterRound } from '../../src/lanes/catching-up.ts';
import { type HeldUp, heldUpAfter } from '../../src/lanes/patience.ts';

test.each<[string, readonly (readonly [atMs: number, waitMs: number])[], number]>([
  ['a long wait counts only up to the patience', [[0, 60_000]], 900],
  [
    'waits that follow each other add up',
    [
      [0, 300],
      [1000, 300],
    ],
    600,
  ],
  [
    'waits that overlap count once',
    [
      [0, 500],
      [100, 500],
    ],
    600,
  ],
  [
    'ten calm seconds forgive earlier waits',
    [
      [0, 800],
      [10_800, 200],
    ],
    200,
  ],
])('%s', (_, waits, expectedMs) => {
  const heldUp = waits.reduce<HeldUp | undefined>((before, wait) => heldUpAfter(before, ...wait), undefined);
  expect(heldUp?.forMs).toBe(expectedMs);
});

test.each<[string, CatchingUp, number, CatchingUp['state']]>([
  ['has only begun', { state: 'starting' }, 90, 'chasing'],
  ['has not reached its last goal', { state: 'chasing', goal: 95 }, 90, 'chasing'],
  ['has reached its last goal, but not the new one', { state: 'chasing', goal: 90 }, 90, 'close'],
  ['has all that the main lane left out', { state: 'starting' }, 100, 'rejoined'],
])('a parked lane that %s', (_, before, position, expected) => {
  expect(catchingUpAfterRound(before, position, 100).state).toBe(expected);
});
