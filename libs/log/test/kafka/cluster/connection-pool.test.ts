import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { ConnectionPool, type Turn } from '../../../src/kafka/cluster/connection-pool.ts';
import { ConnectionLostError } from '../../../src/kafka/wire/connection.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Each request takes 10 ms, and is answered with this throttle time. */
function poolOf(throttledMs: number): {
  sent: string[];
  send: (name: string, turn?: Turn, nodeId?: number) => Promise<string>;
} {
  const connection = { alive: true, throttledMs, send: () => Promise.resolve(Buffer.alloc(0)) };
  const pool = new ConnectionPool(() => Promise.resolve(connection), { connections: 2, whileThrottled: 1 });
  const startedAt = performance.now();
  const sent: string[] = [];
  const request = async (name: string): Promise<string> => {
    sent.push(`${name} ${performance.now() - startedAt}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
    if (name === 'lost') throw new ConnectionLostError('no answer');
    return 'sent';
  };
  return { sent, send: (name, turn, nodeId = 1) => pool.use(nodeId, () => request(name), turn).catch(String) };
}

test('after a throttled response a broker gets nothing until the wait is over, and then the oldest work alone', async () => {
  const { sent, send } = poolOf(1000);
  void send('first');
  await jest.advanceTimersByTimeAsync(10);
  void Promise.all([send('young', { rank: 2 }), send('old', { rank: 1 }), send('elsewhere', {}, 2)]);
  await jest.advanceTimersByTimeAsync(5000);
  expect(sent).toEqual(['first 0', 'elsewhere 10', 'old 1010', 'young 2020']);
});

test('a request that gives up during the wait is never sent', async () => {
  const { sent, send } = poolOf(60_000);
  void send('first');
  await jest.advanceTimersByTimeAsync(10);
  const limit = performance.now() + 500;
  const late = send('late', { giveUp: () => (performance.now() > limit ? new Error('too slow') : undefined) });
  await jest.advanceTimersByTimeAsync(1000);
  expect(await late).toBe('Error: too slow');
  await jest.advanceTimersByTimeAsync(100_000);
  expect(sent).toEqual(['first 0']);
});

test('those who wait for a broker that hangs fail with the first timeout', async () => {
  const { sent, send } = poolOf(0);
  const results = Promise.all([send('lost'), send('lost'), send('waiting')]);
  await jest.advanceTimersByTimeAsync(100);
  expect(await results).toEqual(Array(3).fill('ConnectionLostError: no answer'));
  expect(sent).toEqual(['lost 0', 'lost 0']);
});
