import { expect, test } from '@jest/globals';

import { ReplicaChoice } from '../../../src/kafka/read/replica-choice.ts';

test.each([
  ['that has delivered records', 7, 9, { nodeId: 2, rack: 'b' }],
  ['that had nothing to deliver', 5, 5, { nodeId: 2, rack: 'b' }],
  ['that has withheld what the leader has', 5, 9, { nodeId: 1, rack: '' }],
])('the leader is asked again about a follower %s', (_, offset, lastStableOffset, expected) => {
  let now = 0;
  const choice = new ReplicaChoice('b', () => now);
  choice.next(1);
  choice.answered(5, { preferredReplica: 2, lastStableOffset: 5 });
  expect(choice.next(1).nodeId).toBe(2);
  now = 3000;
  expect(choice.next(1)).toEqual({ nodeId: 1, rack: 'b' });
  choice.answered(offset, { preferredReplica: 2, lastStableOffset });
  expect(choice.next(1)).toEqual(expected);
  now = 6000;
  expect(choice.next(1)).toEqual({ nodeId: 1, rack: 'b' });
});
