import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { Batcher } from '../../../src/kafka/wire/batcher.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Asks four questions, 100 ms apart, of a broker that takes a second for each request. */
async function askSlowly(reply: () => Promise<void>): Promise<{ requests: unknown[]; outcomes: string[] }> {
  const batcher = new Batcher<number, void>();
  const requests: unknown[] = [];
  const send = async (questions: readonly number[]): Promise<void> => {
    requests.push([...questions]);
    await new Promise((resolve) => setTimeout(resolve, 1000));
    return reply();
  };
  const answers: Promise<string>[] = [];
  for (const question of [1, 2, 3, 4]) {
    answers.push(batcher.ask('key', question, send).then(() => 'answered', String));
    await jest.advanceTimersByTimeAsync(100);
  }
  await jest.runAllTimersAsync();
  return { requests, outcomes: [...new Set(await Promise.all(answers))] };
}

test('those who ask while a request is in flight share the next one', async () => {
  expect(await askSlowly(() => Promise.resolve())).toEqual({ requests: [[1], [2, 3, 4]], outcomes: ['answered'] });
});

test('they fail with that request', async () => {
  expect(await askSlowly(() => Promise.reject(new Error('lost')))).toEqual({
    requests: [[1]],
    outcomes: ['Error: lost'],
  });
});
