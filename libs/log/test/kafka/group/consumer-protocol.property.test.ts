import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';

import { partitionKey } from '../../../src/assignment.ts';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
  isOfOlderBuild,
} from '../../../src/kafka/group/consumer-protocol.ts';

const topic = fc.string({ minLength: 1, maxLength: 20 });
const partitions = fc.array(fc.record({ topic, partition: fc.nat(100_000) }), { maxLength: 30 });

describe('the consumer protocol', () => {
  test('round-trips subscriptions', () => {
    fc.assert(
      fc.property(fc.array(topic, { maxLength: 5 }), partitions, (topics, owned) => {
        const read = decodeSubscription(encodeSubscription({ topics, owned }));
        expect(read.topics).toEqual(topics);
        expect(read.owned.map(partitionKey).sort()).toEqual(owned.map(partitionKey).sort());
      }),
    );
  });

  test('tells the subscription of an older build, which has no user data', () => {
    const older = Buffer.from('0001' + '00000001000174' + 'ffffffff' + '00000000', 'hex');
    expect(decodeSubscription(older)).toEqual({ topics: ['t'], owned: [] });
    expect([older, encodeSubscription({ topics: ['t'], owned: [] })].map(isOfOlderBuild)).toEqual([true, false]);
  });

  test('round-trips assignments', () => {
    fc.assert(
      fc.property(partitions, (assigned) => {
        const read = decodeAssignment(encodeAssignment(assigned));
        expect(read.map(partitionKey).sort()).toEqual(assigned.map(partitionKey).sort());
      }),
    );
    expect(decodeAssignment(Buffer.alloc(0))).toEqual([]);
  });
});
