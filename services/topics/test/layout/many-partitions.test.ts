// Each partition of `deduped` writes to each of `partials` at every evaluation, so only one of the two may be large.
import { describe, expect, test } from '@jest/globals';
import { type Log, type TopicId, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, PREFIX, topic } from './layout-fixture.ts';

const TOPICS = topicSettings({ prefix: PREFIX, partitions: 64 });
const OF_RULES = [topic('partials'), topic('rollups')];
const SHOWN: readonly TopicId[] = ['samples', 'deduped', 'windows', 'partials', 'rollups'];

function countsOf(log: Log): Promise<number[]> {
  return Promise.all(SHOWN.map((id) => log.partitions(topic(id))));
}

describe.each(['embedded', 'kafka'] as const)('with 64 partitions and the driver %s', (driver) => {
  const config = { stream: { ...CONFIG.stream, driver, partitions: 64 } };

  test.each([
    ['a new log', 8, []],
    ['a log whose topics an admin has created alike', 64, TOPICS],
    [
      'a log whose topics an admin has created as Tandem would',
      8,
      TOPICS.map((each) => (OF_RULES.includes(each.name) ? { ...each, partitions: 8 } : each)),
    ],
  ])('%s has %i for the results of rules', async (_, ofRules, existing) => {
    const log = new MemoryLog(new MemoryLogStorage());
    await log.createTopics(existing);

    await withActiveLayout(log, config).createTopics(TOPICS);

    const view = withActiveLayout(log, config);
    expect(await view.checkTopics(TOPICS)).toEqual([]);
    expect(await countsOf(log)).toEqual([64, 64, 64, ofRules, ofRules]);
    expect(await countsOf(view)).toEqual([64, 64, 64, ofRules, ofRules]);
    expect(await view.originalPartitions()).toBe(64);
  });
});
