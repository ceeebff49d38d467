import { expect, test } from '@jest/globals';

import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { impliedLayout } from '../../../src/format-8/layout/implied-layout.ts';
import { topicSettings } from '@tandem/log';

interface Site {
  /** The partition counts of topics. `others` stands for those that are not named. */
  readonly counts: { readonly others: number } & Readonly<Record<string, number>>;
  /** The number of partitions in which dedup has worked. */
  readonly used: number;
  readonly configured: number;
}

test.each<[string, Site, number]>([
  ['an untouched log', { counts: { others: 4 }, used: 4, configured: 4 }, 4],
  ['one grown topic', { counts: { others: 4, samples: 6 }, used: 4, configured: 4 }, 4],
  ['one grown topic that the configuration follows', { counts: { others: 4, samples: 6 }, used: 4, configured: 6 }, 4],
  ['a log whose topics were all grown', { counts: { others: 6 }, used: 4, configured: 4 }, 4],
  ['a topic that was made anew with too few', { counts: { others: 4, clusters: 1 }, used: 4, configured: 4 }, 4],
  ['a configuration with too few', { counts: { others: 4 }, used: 4, configured: 2 }, 4],
  ['a configuration with too many', { counts: { others: 4 }, used: 4, configured: 8 }, 4],
  ['an empty log and a configuration with too few', { counts: { others: 4 }, used: 0, configured: 2 }, 4],
])('the partitions in use are found for %s', async (_, { counts, used, configured }, expected) => {
  const log = new MemoryLog(new MemoryLogStorage());
  const topics = topicSettings({ prefix: '', partitions: counts.others });
  await log.createTopics(topics.map((topic) => ({ ...topic, partitions: counts[topic.name] ?? topic.partitions })));
  await log.append(
    Array.from({ length: used }, (_, partition) => ({ topic: 'deduped', partition, key: null, value: null })),
  );
  expect(await impliedLayout(log, '', configured)).toEqual({ version: 0, partitions: expected, past: [] });
});

test('a log without topics has no layout', async () => {
  expect(await impliedLayout(new MemoryLog(new MemoryLogStorage()), '', 4)).toBeUndefined();
});
