// The services' own timers race with the clock of the test, so on real timers a run depends on the machine's speed.
import { setImmediate as nextTurn } from 'node:timers/promises';

import { jest } from '@jest/globals';
import { type Clock, SYSTEM_CLOCK } from '@tandem/runtime/time';

const TURNS_PER_MS = 10;
/** A step of three seconds takes the timers about 6 ms. */
const SPEED_UP = 500;

/** With this clock dedup looks at an idle partition in every step, as it would in three real seconds. */
export const HASTY_CLOCK: Clock = {
  now: () => SYSTEM_CLOCK.now(),
  schedule: (run, delayMs) => SYSTEM_CLOCK.schedule(run, Math.ceil(delayMs / SPEED_UP)),
};

/** Runs some work on timers that move with the turns of the event loop, however long those take. */
export async function withVirtualTimers(work: () => Promise<void>): Promise<void> {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate', 'clearImmediate'] });
  try {
    const progress = { isOver: false };
    const moveTimers = async (): Promise<void> => {
      while (!progress.isOver) {
        for (let turn = 0; turn < TURNS_PER_MS; turn++) await nextTurn();
        jest.advanceTimersByTime(1);
      }
    };
    await Promise.all([work().finally(() => (progress.isOver = true)), moveTimers()]);
  } finally {
    jest.useRealTimers();
  }
}
