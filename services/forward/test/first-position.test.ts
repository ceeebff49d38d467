import { setTimeout as delay } from 'node:timers/promises';

import { expect, test } from '@jest/globals';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { forwardSection } from '../src/config/index.ts';
import { createForward, targetSettings } from '../src/index.ts';

const topic = 'deduped';

test('a new target commits where it begins before it has delivered anything', async () => {
  const log = Object.assign(new MemoryLog(new MemoryLogStorage(Date.now)), { layoutStarts: () => Promise.resolve([]) });
  await log.createTopics(topicSettings({ prefix: '', partitions: 1 }));
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const { targets } = forwardSection.parse({ targets: [{ name: 'a', url: 'http://127.0.0.1:9/' }] });
  const forward = createForward({
    log,
    groupPrefix: '',
    settings: {
      targets: targets.map(targetSettings),
      topics: { sources: [topic], rejects: 'rejects' },
      commitIntervalMs: 3_600_000,
      retention: { timeMs: 3_600_000, bytes: undefined },
      maxRecordBytes: 1000,
      maxDecodedBytes: 1000,
    },
    logger: NO_LOGGER,
    metrics,
    userAgent: 'test',
    now: Date.now,
  });
  await forward.start();
  const committed = (): Promise<number | undefined> => log.committed('forward.a', topic, 0);
  while ((await committed()) === undefined) await delay(1);
  expect(await committed()).toBe(0);
  await forward.stop();
  await log.close();
});
