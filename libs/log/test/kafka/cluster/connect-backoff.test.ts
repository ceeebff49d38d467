import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { sleep } from '@tandem/runtime/time';

import { ConnectBackoff } from '../../../src/kafka/cluster/connect-backoff.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

const THROTTLED = new Error('Too many connects');

/** Three users each ask for a connection every 10 ms. Returns the times of the attempts, which fail at once. */
async function attemptsWithin(ms: number, backoff: ConnectBackoff, error: Error): Promise<readonly number[]> {
  const startedAt = performance.now();
  const times = new Set<number>();
  const connect = (): Promise<never> => {
    times.add(performance.now() - startedAt);
    return Promise.reject(error);
  };
  while (performance.now() - startedAt < ms) {
    for (let user = 0; user < 3; user++) await expect(backoff.open(connect)).rejects.toBe(error);
    jest.advanceTimersByTime(10);
  }
  return [...times];
}

test.each([
  [0, [0, 130, 380, 880, 1880, 2880, 3880, 4880]],
  [1, [0, 380, 1130, 2630]],
])('the pauses after failed logins grow, with jitter (random number %d)', async (random, times) => {
  expect(await attemptsWithin(5000, new ConnectBackoff(() => random), THROTTLED)).toEqual(times);
});

test('a closed port causes no pause', async () => {
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  expect(await attemptsWithin(30, new ConnectBackoff(), refused)).toEqual([0, 10, 20]);
});

test('after a pause connections are opened one at a time, and together again once nobody waits', async () => {
  const backoff = new ConnectBackoff();
  await attemptsWithin(10, backoff, THROTTLED);
  const startsOfThree = async (): Promise<readonly number[]> => {
    await jest.advanceTimersByTimeAsync(1000);
    const startedAt = performance.now();
    const connect = async (): Promise<number> => {
      const atMs = performance.now() - startedAt;
      await sleep(10);
      return atMs;
    };
    const opening = Promise.all([1, 2, 3].map(() => backoff.open(connect)));
    await jest.advanceTimersByTimeAsync(100);
    return opening;
  };
  expect(await startsOfThree()).toEqual([0, 10, 20]);
  expect(await startsOfThree()).toEqual([0, 0, 0]);
});

test('a login that succeeds beside a refused one does not end the pause', async () => {
  const backoff = new ConnectBackoff();
  const both = Promise.allSettled([backoff.open(() => Promise.reject(THROTTLED)), backoff.open(() => sleep(10))]);
  await jest.advanceTimersByTimeAsync(10);
  await both;
  await expect(backoff.open(() => Promise.resolve())).rejects.toBe(THROTTLED);
});
