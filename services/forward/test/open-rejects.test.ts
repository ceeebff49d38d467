import { expect, test } from '@jest/globals';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { rejectRecord, rejectRetriedRecord } from '@tandem/records';

import { OpenRejects } from '../src/replay/open-rejects.ts';

const topic = 'tandem.rejects';
const { signal } = new AbortController();

async function logWithRejects(count: number): Promise<MemoryLog> {
  const log = new MemoryLog(new MemoryLogStorage(() => 0));
  await log.createTopics(topicSettings({ prefix: 'tandem.', partitions: 2 }));
  const source = { sourceTopic: 'tandem.deduped', sourcePartition: 0, sourceOffset: 0, timestampMs: 0 };
  const reject = { ...source, by: 'forward/store', reason: 'refused', detail: '', key: null, value: null, headers: {} };
  const record = { topic, partition: 0, key: null, ...rejectRecord.encode(reject, 10_000) };
  await log.append(Array.from({ length: count }, () => record));
  return log;
}

async function idsOf(open: OpenRejects, until = signal): Promise<readonly [readonly string[], boolean]> {
  const { rejects, isComplete } = await open.read(until);
  return [rejects.map(({ id }) => id), isComplete];
}

test('lists the open rejects, newest first, and drops those that a retry closes', async () => {
  const log = await logWithRejects(3);
  const open = new OpenRejects(log, topic);
  expect(await idsOf(open)).toEqual([['0-2', '0-1', '0-0'], true]);
  await log.append([{ topic, partition: 0, key: null, ...rejectRetriedRecord.encode({ offset: 1 }) }]);
  expect(await idsOf(open)).toEqual([['0-2', '0-0'], true]);
});

test('keeps only the newest, and says that there are more', async () => {
  expect(await idsOf(new OpenRejects(await logWithRejects(3), topic, 2))).toEqual([['0-2', '0-1'], false]);
});

test('skips nothing after a read that was cut short', async () => {
  const open = new OpenRejects(await logWithRejects(2), topic);
  expect(await idsOf(open, AbortSignal.abort())).toEqual([[], false]);
  expect(await idsOf(open)).toEqual([['0-1', '0-0'], true]);
});
