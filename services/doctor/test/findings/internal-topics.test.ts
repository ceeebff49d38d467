import { expect, test } from '@jest/globals';
import { LogError } from '@tandem/log';

import { internalTopicFindings } from '../../src/findings/internal-topics.ts';

test.each([
  [1, 3, 1],
  [2, 3, 1],
  [3, 5, 0],
  [1, 1, 0],
])('Kafka’s own topics with %d replicas on %d brokers make %d findings', async (factor, brokers, count) => {
  expect(await internalTopicFindings({ replication: () => Promise.resolve({ factor, brokers }) })).toHaveLength(count);
});

test.each(['unknown-topic', 'misconfigured'] as const)('a lookup that fails with %s makes none', async (reason) => {
  expect(await internalTopicFindings({ replication: () => Promise.reject(new LogError(reason, 'no')) })).toEqual([]);
});
