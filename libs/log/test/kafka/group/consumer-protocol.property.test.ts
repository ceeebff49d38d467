import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { partitionKey, type TopicPartition } from '../../../src/assignment.ts';
import { COLD } from '../../../src/handover.ts';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
  isOfOlderBuild,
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

  test('tells the subscription of an older build, which has no user data', () => {
    const older = Buffer.from('0001' + '00000001000174' + 'ffffffff' + '00000000', 'hex');
    expect(decodeSubscription(older)).toEqual({ topics: ['t'], owned: [], standing: COLD });
    expect([older, encodeSubscription({ topics: ['t'], owned: [], standing: COLD })].map(isOfOlderBuild)).toEqual([
      true,
      false,
    ]);
  });

  test('takes a member or a leader of an earlier release for one that knows no handover', () => {
    const lists = '00000001' + '000174' + '00000001' + '00000005';
    const owned = [{ topic: 't', partition: 5 }];
    const subscription = Buffer.from(`0001000000010001740000000101${lists}`, 'hex');
    expect(decodeSubscription(subscription)).toEqual({ topics: ['t'], owned, standing: COLD });
    const assignment = Buffer.from(`0001${lists}ffffffff`, 'hex');
    expect(decodeAssignment(assignment)).toEqual({ assigned: owned, upcoming: [], hasHeir: false });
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
