import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { partitionKey, type TopicPartition } from '../../../src/assignment.ts';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
  subscribedTopics,
} from '../../../src/kafka/group/consumer-protocol.ts';

const topic = fc.string({ minLength: 1, maxLength: 20 });
const partitions = fc.array(fc.record({ topic, partition: fc.nat(100_000) }), { maxLength: 30 });

const keysOf = (all: readonly TopicPartition[]): string[] => all.map(partitionKey).sort();

describe('the consumer protocol', () => {
  test('round-trips subscriptions', async () => {
    await fc.assert(
      fc.property(fc.array(topic, { maxLength: 5 }), partitions, partitions, (topics, owned, expected) => {
        const standing = { role: 'leaving', expected, warm: expected.slice(1) } as const;
        const read = decodeSubscription(encodeSubscription({ topics, owned, standing }));
        const { role, ...lists } = read.standing;
        expect([role, keysOf(lists.expected), keysOf(lists.warm)]).toEqual([
          'leaving',
          keysOf(expected),
          keysOf(standing.warm),
        ]);
        expect(read.topics).toEqual(topics);
        expect(read.owned.map(partitionKey).sort()).toEqual(owned.map(partitionKey).sort());
      }),
    );
  });

  test('reads the topics of another client, which sends no user data', () => {
    expect(subscribedTopics(Buffer.from('0001' + '00000001000174' + 'ffffffff' + '00000000', 'hex'))).toEqual(['t']);
  });

  test('round-trips assignments', async () => {
    await fc.assert(
      fc.property(partitions, partitions, fc.boolean(), (assigned, upcoming, hasHeir) => {
        const read = decodeAssignment(encodeAssignment({ assigned, upcoming, hasHeir }));
        expect([keysOf(read.assigned), keysOf(read.upcoming), read.hasHeir]).toEqual([
          keysOf(assigned),
          keysOf(upcoming),
          hasHeir,
        ]);
      }),
    );
    expect(decodeAssignment(Buffer.alloc(0)).assigned).toEqual([]);
  });
});
