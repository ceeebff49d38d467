import { setImmediate as nextTurn } from 'node:timers/promises';

import { describe, expect, test } from '@jest/globals';

import { withTimeout } from '../../src/time/clock.ts';

/** Simulates a process pause, after which the pending timer fires immediately. */
function pausedClock(): { readonly slept: number[]; sleep(ms: number, signal: AbortSignal): Promise<boolean> } {
  const slept: number[] = [];
  return {
    slept,
    sleep: (ms, signal) => {
      slept.push(ms);
      if (slept.length === 1) return Promise.resolve(true);
      return new Promise((resolve) => signal.addEventListener('abort', () => resolve(false)));
    },
  };
}

describe('the log timeout', () => {
  test('survives a process pause during which the response arrived', async () => {
    const clock = { now: () => 0, ...pausedClock() };
    const answer = nextTurn('the answer');
    const signal = new AbortController().signal;
    expect(await withTimeout(() => answer, { clock, timeoutMs: 3000, signal })).toBe('the answer');
  });

  test('expires after the configured time', async () => {
    const slept: number[] = [];
    const clock = { now: () => 0, sleep: (ms: number) => Promise.resolve(slept.push(ms) > 0) };
    const signal = new AbortController().signal;
    const never = new Promise<string>(() => undefined);
    expect(await withTimeout(() => never, { clock, timeoutMs: 3000, signal })).toBeUndefined();
    expect(slept.reduce((sum, ms) => sum + ms, 0)).toBe(3000);
  });
});
