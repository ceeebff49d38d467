import { expect, test } from '@jest/globals';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { type Limits, lossOf } from '../../src/settings/undelivered.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, PREFIX, readAll, topic } from '../layout/layout-fixture.ts';

const CONSUMER = { name: 'forward', group: 'forward', topic: topic('deduped') };

// A record of 10 kB is appended every second. The first 1000 are delivered, and 1000 more are not.
test.each<[string, Limits, number]>([
  ['a time that only delivered records exceed', { retentionMs: 1_500_000 }, 0],
  ['a size that only delivered records exceed', { retentionBytes: 15e6 }, 0],
  ['a time that the backlog exceeds', { retentionMs: 700_000 }, 300],
  ['a size that the backlog exceeds', { retentionBytes: 4e6 }, 600],
  ['both', { retentionMs: 200_000, retentionBytes: 4e6 }, 800],
])('what a consumer would lose is measured for %s', async (_, limits, expected) => {
  let nowMs = 0;
  const log = new MemoryLog(new MemoryLogStorage(() => nowMs));
  await withActiveLayout(log, CONFIG).createTopics(topicSettings({ prefix: PREFIX, partitions: 2 }));
  const record = { topic: CONSUMER.topic, partition: 1, key: null, value: new Uint8Array(10_000) };
  for (; nowMs < 2_000_000; nowMs += 1000) {
    if (nowMs === 1_000_000) await readAll(log, CONSUMER.group, [CONSUMER.topic]);
    await log.append([record]);
  }
  const loss = await lossOf(withActiveLayout(log, CONFIG), CONSUMER, limits, nowMs);
  expect(loss?.records ?? 0).toBeCloseTo(expected, -1);
  expect(loss?.oldestMs).toBe(expected === 0 ? undefined : 1_000_000);
});
