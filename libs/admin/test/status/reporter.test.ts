import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { LogError } from '@tandem/log';
import { Supervisor } from '@tandem/runtime/lifecycle';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { Reporter } from '../../src/status/reporter.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function startReporter(answer: () => Promise<void>) {
  const writes: string[] = [];
  const info = jest.fn();
  const write = (ids: readonly string[], { value }: { readonly value: unknown }): Promise<void> => {
    writes.push(`${value === null ? 'tombstone' : 'report'} of ${ids.join()}`);
    return answer();
  };
  const metrics = createMetrics({ version: '1', processMetrics: false });
  const supervisor = new Supervisor({ logger: NO_LOGGER, metrics });
  const reporter = new Reporter({
    supervisor,
    reported: ['tandem_task_trouble'],
    id: 'one',
    services: ['dedup'],
    version: '1',
    config: () => ({}),
    now: () => Date.now(),
    server: () => ({
      url: 'http://10.0.0.1:1',
      address: { host: '10.0.0.1', port: 1 },
      notReady: () => Promise.resolve(['log: away']),
    }),
    topic: { name: 'instances', isOptional: true, write, disconnect: () => undefined },
    metrics,
    logger: Object.assign(Object.create(NO_LOGGER) as typeof NO_LOGGER, { info }),
  });
  reporter.start();
  return { reporter, supervisor, writes, info };
}

test('reports every three seconds, and ends with a tombstone', async () => {
  const { reporter, writes } = startReporter(() => Promise.resolve());
  await jest.advanceTimersByTimeAsync(4000);
  await reporter.stop();
  await jest.advanceTimersByTimeAsync(10_000);
  expect(writes).toEqual(['report of one', 'report of one', 'tombstone of one']);
});

test('an instance that started with its clock ahead reports its real start once the clock is right', async () => {
  const startedAtMs = Date.now() - 86_400_000;
  const { reporter } = startReporter(() => Promise.resolve());
  jest.setSystemTime(startedAtMs);
  await jest.advanceTimersByTimeAsync(4000);
  await reporter.stop();
  expect(await reporter.latest()).toMatchObject({ startedAtMs });
});

test('the own report is fresh right after a leap of the clock', async () => {
  const { reporter } = startReporter(() => Promise.resolve());
  await reporter.latest();
  jest.setSystemTime(Date.now() + 3_600_000);
  expect(await reporter.latest()).toMatchObject({ sentAtMs: Date.now() });
  await reporter.stop();
});

test('a log that hangs gets one report, and holds up neither the own reports nor the stop', async () => {
  const { reporter, writes } = startReporter(() => new Promise(() => undefined));
  await jest.advanceTimersByTimeAsync(31_000);
  expect(writes).toHaveLength(1);
  expect(await reporter.latest()).toMatchObject({ sentAtMs: Date.now(), notReady: ['log: away'] });
  const stopped = jest.fn();
  void reporter.stop().then(stopped);
  await jest.advanceTimersByTimeAsync(250);
  expect(stopped).toHaveBeenCalled();
});

test.each(['unknown-topic', 'misconfigured'] as const)('%s is logged once, and tried once a minute', async (reason) => {
  const { reporter, writes, info } = startReporter(() => Promise.reject(new LogError(reason, 'no')));
  await jest.advanceTimersByTimeAsync(150_000);
  await reporter.stop();
  expect(writes).toEqual(['report of one', 'report of one', 'report of one']);
  expect(info).toHaveBeenCalledTimes(1);
});

test('names a task that has been broken for a minute', async () => {
  const { reporter, supervisor } = startReporter(() => Promise.resolve());
  const stopping = new AbortController();
  const task = { name: 'layout', problem: 'cannot read', signal: stopping.signal, isVital: true };
  void supervisor.run(task, () => Promise.reject(new Error('a bug')));
  await jest.advanceTimersByTimeAsync(50_000);
  expect(reporter.brokenTasks()).toEqual([]);
  await jest.advanceTimersByTimeAsync(20_000);
  expect(reporter.brokenTasks()).toEqual(['layout: a bug']);
  stopping.abort();
  await reporter.stop();
});
