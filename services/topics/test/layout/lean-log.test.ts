import { expect, test } from '@jest/globals';
import { type TopicMismatch, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, PREFIX, topic } from './layout-fixture.ts';

const ON_KAFKA = { stream: { ...CONFIG.stream, driver: 'kafka', partitions: 8 } } as const;
const TOPICS = topicSettings({ prefix: PREFIX, partitions: 8 });

/** Creates the topics on Kafka, after these exist already, and returns the number of all partitions. */
async function partitionsAfter(existing: typeof TOPICS): Promise<number> {
  const log = new MemoryLog(new MemoryLogStorage());
  await log.createTopics(existing);
  await withActiveLayout(log, ON_KAFKA).createTopics(TOPICS);
  const view = withActiveLayout(log, ON_KAFKA);
  expect(await view.checkTopics(TOPICS)).toEqual([]);
  const counts = await Promise.all(TOPICS.map(({ name }) => log.partitions(name)));
  expect(await Promise.all(TOPICS.map(({ name }) => view.partitions(name)))).toEqual(counts);
  return counts.reduce((sum, count) => sum + count);
}

test('a new log on Kafka gives its small topics one partition each', async () => {
  expect(await partitionsAfter([])).toBe(106);
});

test('small topics that another tool has created keep their partitions', async () => {
  expect(await partitionsAfter(TOPICS)).toBe(176);
  expect(await partitionsAfter(TOPICS.filter(({ name }) => name === topic('silences')))).toBe(113);
});

test('topics that another process creates during a check are found to fit', async () => {
  const storage = new MemoryLogStorage();
  class Overtaken extends MemoryLog {
    override async checkTopics(topics: typeof TOPICS): Promise<readonly TopicMismatch[]> {
      await withActiveLayout(new MemoryLog(storage), ON_KAFKA).createTopics(TOPICS);
      return super.checkTopics(topics);
    }
  }
  expect(await withActiveLayout(new Overtaken(storage), ON_KAFKA).checkTopics(TOPICS)).toEqual([]);
});
