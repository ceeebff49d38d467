import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { type Log, LogError, topicName, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { App } from '@tandem/runtime/lifecycle';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';

import { behindGate, streamGate } from '../../../src/setup/log/stream-gate.ts';

const PREFIX = 'tandem.';
const CLUSTERS = topicName(PREFIX, 'clusters');

async function started(log: MemoryLog, partitions: number): Promise<void> {
  const topics = topicSettings({ prefix: PREFIX, partitions });
  const gate = streamGate({ log, topics, createTopics: false, logger: NO_LOGGER });
  await gate.start(new AbortController().signal);
}

async function logOf(partitions: number): Promise<MemoryLog> {
  const log = new MemoryLog(new MemoryLogStorage());
  await log.createTopics(topicSettings({ prefix: PREFIX, partitions }));
  return log;
}

describe('the stream gate', () => {
  test('fails if topics are missing, and names the command that creates them', async () => {
    const log = new MemoryLog(new MemoryLogStorage());
    await expect(started(log, 4)).rejects.toThrow(
      /^cannot use the topics: tandem\.samples, .* and \d+ more missing: run "tandem topics create"$/,
    );
  });

  test('reports both a missing topic and a misconfigured one', async () => {
    const log = new MemoryLog(new MemoryLogStorage());
    const [, ...others] = topicSettings({ prefix: PREFIX, partitions: 4 });
    await log.createTopics(
      others.map((topic) => ({ ...topic, partitions: topic.name === CLUSTERS ? 3 : topic.partitions })),
    );
    await expect(started(log, 4)).rejects.toThrow(
      /^cannot use the topics: tandem\.samples missing: .*; tandem\.clusters: partitions is 3, expected 4; add the missing partitions with "kafka-topics --alter"$/,
    );
  });

  describe('while the log is unavailable', () => {
    afterEach(() => {
      jest.useRealTimers();
    });

    /** Returns the messages logged during an outage. `reasonAt` gives the error for each second. */
    async function loggedIn(seconds: number, reasonAt: (second: number) => string): Promise<string[]> {
      jest.useFakeTimers();
      let second = 0;
      const log = new MemoryLog(new MemoryLogStorage());
      log.ping = () => Promise.reject(new LogError('unavailable', reasonAt(second++)));
      const logged: string[] = [];
      const warn = ({ error }: { error: Error }): number => logged.push(error.message);
      const logger = { ...NO_LOGGER, warn } as unknown as Logger;
      const ended = new AbortController();
      const start = streamGate({ log, topics: [], createTopics: false, logger }).start(ended.signal);
      await jest.advanceTimersByTimeAsync((seconds - 1) * 1000);
      ended.abort();
      await start;
      return logged;
    }

    test('logs immediately, then twice a minute while the error is unchanged', async () => {
      expect(await loggedIn(61, () => 'refused')).toEqual(['refused', 'refused', 'refused']);
    });

    test('logs again when the error changes', async () => {
      expect(await loggedIn(10, (second) => (second < 4 ? 'refused' : 'timed out'))).toEqual(['refused', 'timed out']);
    });
  });
});

test('a weak topic is named at the start, and stops nothing', async () => {
  const checkTopics: Log['checkTopics'] = (_, onDifference) => {
    onDifference?.({ topic: 't', setting: 'min.insync.replicas', expected: '2', actual: '1', effect: 'weak' });
    return Promise.resolve([]);
  };
  const log = Object.assign(await logOf(1), { checkTopics });
  const warn = jest.fn<Logger['warn']>();
  await streamGate({ log, topics: [], createTopics: false, logger: { ...NO_LOGGER, warn } }).start(
    new AbortController().signal,
  );
  expect(warn.mock.calls).toMatchObject([
    [
      { remedy: expect.stringContaining('tandem topics apply') },
      'The failure of one broker can lose acknowledged records: min.insync.replicas is 1 instead of 2 in t.',
    ],
  ]);
});

test('a component behind the gate may wait for the log beyond the deadline of a start', async () => {
  const slow = { name: 'slow', start: () => sleep(20).then(() => undefined), stop: jest.fn<() => void>() };
  const app = new App({ components: [behindGate(slow)], logger: NO_LOGGER, startDeadlineMs: 1 });
  await app.start();
  await app.stop();
  expect(slow.stop).toHaveBeenCalledTimes(1);
});
