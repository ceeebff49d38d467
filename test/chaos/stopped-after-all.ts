import { afterAll } from '@jest/globals';

import { runAllSteps } from '../harness/stage/cleanup.ts';

/** Returns a function that passes on what it is given, and has it stopped after the `describe`, the newest first. */
export function stoppedAfterAll(): <T extends { stop(): Promise<unknown> }>(one: T) => T {
  const stops: (() => unknown)[] = [];
  afterAll(() => runAllSteps(stops));
  return (one) => {
    stops.unshift(() => one.stop());
    return one;
  };
}
