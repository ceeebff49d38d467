import { describe, expect, test } from '@jest/globals';
import { spreadFindings } from '@tandem/doctor';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { growPartitions } from '@tandem/topics';
import { followSpread, withActiveLayout } from '@tandem/topics/setup';
import { newLog, PREFIX } from '@tandem/topics/test/layout/layout-fixture';

import { configFromText } from '../../../src/setup/config/load.ts';
import type { TandemConfig } from '../../../src/setup/config/schema.ts';

const TOPICS = topicSettings({ prefix: PREFIX, partitions: 2 });
const listing = (more = ''): TandemConfig =>
  configFromText(`stream: { partitions: 2, spread: [{ cluster: big, shards: 4${more} }] }`);
const QUICKLY = { report: () => undefined, signal: new AbortController().signal, quietMs: 20 };

/** Starts as a process does, and returns how it spreads the cluster. */
async function start(log: MemoryLog, configured = listing()): Promise<TandemConfig['stream']['spread']> {
  const { config, onLayout } = followSpread(configured, NO_LOGGER);
  await withActiveLayout(log, configured, onLayout).createTopics(TOPICS);
  return config.stream.spread;
}

describe('a new log', () => {
  test('is spread by target, also for processes that start later with another list', async () => {
    const log = new MemoryLog(new MemoryLogStorage());
    expect(await start(log)).toMatchObject([{ shards: 4, by: 'target' }]);
    expect(await start(log, listing(', by: series'))).toMatchObject([{ shards: 4, by: 'target' }]);
  });

  test('reports all its topics as created', async () => {
    const outcomes = await withActiveLayout(new MemoryLog(new MemoryLogStorage()), listing()).createTopics(TOPICS);
    expect(outcomes).toEqual(TOPICS.map(({ name }) => ({ topic: name, outcome: 'created' })));
  });
});

describe('a log that is spread by series', () => {
  test('stays so, also when it grows, and the doctor says so until it is renewed', async () => {
    const log = await newLog(2, listing(', by: series').stream.spread);
    const config = listing();
    const { spread } = config.stream;
    expect(await start(log)).toMatchObject([{ by: 'series' }]);
    await growPartitions({ ...QUICKLY, log, config, partitions: 4 });
    expect(spreadFindings(spread, await start(log))).toMatchObject([{ remedy: expect.stringContaining('renew') }]);
    expect(spreadFindings(listing(', by: series').stream.spread, await start(log))).toEqual([]);
    await growPartitions({ ...QUICKLY, log, config, spread });
    expect(await start(log)).toMatchObject([{ by: 'target' }]);
    expect(spreadFindings(spread, await start(log))).toEqual([]);
  });

  test('does not make an unchanged list look changed at a reload', async () => {
    const { config, onLayout, reloaded } = followSpread(listing(), NO_LOGGER);
    await withActiveLayout(await newLog(2, listing(', by: series').stream.spread), config, onLayout).checkTopics(
      TOPICS,
    );
    expect(reloaded(listing())).toEqual(config);
    expect(reloaded(configFromText('stream: { partitions: 2 }')).stream.spread).toEqual([]);
  });
});
