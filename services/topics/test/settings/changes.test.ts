import { expect, test } from '@jest/globals';
import { type Log, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { planChanges } from '../../src/settings/changes.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, newLog, PREFIX } from '../layout/layout-fixture.ts';

test('topics with the producers’ timestamps are corrected, unless a restore has yet to store their layout', async () => {
  const topics = topicSettings({ prefix: PREFIX, partitions: 2 });
  const wrong = { setting: 'message.timestamp.type', expected: 'LogAppendTime', actual: 'CreateTime' };
  const plan = (log: Log): ReturnType<typeof planChanges> => {
    log.checkTopics = (asked) => Promise.resolve(asked.map(({ name }) => ({ topic: name, ...wrong })));
    return planChanges(withActiveLayout(log, CONFIG), topics);
  };
  expect((await plan(await newLog())).changes).toHaveLength(topics.length);
  const filling = new MemoryLog(new MemoryLogStorage());
  await filling.createTopics(topics);
  await expect(plan(filling)).rejects.toMatchObject({ reason: 'earlier-format' });
});
