import { setImmediate as nextTurn } from 'node:timers/promises';

import { expect, test } from '@jest/globals';

import { inTurn } from '../../src/time/turn-budget.ts';

/** Runs tasks side by side, each with its steps' durations in ms. Returns whose steps ran in each turn. */
async function turnsOf(tasks: Readonly<Record<string, readonly number[]>>, requestsMs = 0): Promise<string[]> {
  let nowMs = 0;
  const clock = { now: (): number => nowMs };
  const turns: string[] = [];
  let steps = '';
  let running = Object.keys(tasks).length;
  const serveRequests = async (): Promise<void> => {
    while (running > 0) {
      await nextTurn();
      turns.push(steps);
      steps = '';
      nowMs += requestsMs;
    }
  };
  const work = async ([name, durations]: [string, readonly number[]]): Promise<void> => {
    for (const durationMs of durations) {
      await inTurn(() => {
        steps += name;
        nowMs += durationMs;
      }, clock);
    }
    running--;
  };
  await Promise.all([serveRequests(), ...Object.entries(tasks).map(work)]);
  return turns;
}

const times = (count: number, durationMs: number): number[] => Array.from({ length: count }, () => durationMs);

test('short steps run at once, and other work comes between long ones', async () => {
  expect(await turnsOf({ a: [0.5], b: [50], c: [50], d: [0.5] })).toEqual(['ab', 'c', 'd']);
});

test('a task with short steps gets as much of a turn as one with long steps', async () => {
  expect(await turnsOf({ a: times(3, 5), b: times(10, 0.25) })).toEqual(['a', 'bbbbb', 'a', 'bbbbb', 'a']);
});

test('waiting tasks share a turn as far as it lasts', async () => {
  expect(await turnsOf({ a: [5], b: [5], c: [0.5], d: [0.5], e: [0.5], f: [0.5] })).toEqual(['a', 'b', 'cde', 'f']);
});

test.each([
  [20, 6],
  [1000, 17],
])('after %i ms of requests, a turn has %i steps of a millisecond', async (requestsMs, steps) => {
  const [, second] = await turnsOf({ a: times(40, 1) }, requestsMs);
  expect(second).toHaveLength(steps);
});

test('a step that fails holds up no other task', async () => {
  let nowMs = 0;
  const clock = { now: (): number => nowMs };
  const fail = (): never => {
    throw new Error('failed');
  };
  const results = await Promise.allSettled([() => (nowMs += 50), fail, () => 1].map((step) => inTurn(step, clock)));
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
});
