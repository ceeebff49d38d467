import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { partitionKey, type TopicPartition } from '../../../src/assignment.ts';
import { assignPartitions, type GroupMember } from '../../../src/kafka/group/sticky-assignor.ts';

const TOPIC = 'samples';

function partitionsOf(count: number, topic = TOPIC): TopicPartition[] {
  return Array.from({ length: count }, (_, partition) => ({ topic, partition }));
}

function members(count: number, owned: (index: number) => TopicPartition[] = () => []): GroupMember[] {
  return Array.from({ length: count }, (_, i) => ({ id: `m${i}`, topics: [TOPIC], owned: owned(i) }));
}

/** Members that report arbitrary ownership, including duplicate and unknown partitions. */
const groups = fc.record({
  partitions: fc.integer({ min: 0, max: 40 }),
  owned: fc.array(fc.array(fc.nat(50), { maxLength: 30 }), { minLength: 1, maxLength: 8 }),
});

describe('the sticky assignor', () => {
  test('assigns every partition once, with shares that differ by at most one', async () => {
    await fc.assert(
      fc.property(groups, ({ partitions, owned }) => {
        const group = members(owned.length, (i) => (owned[i] ?? []).map((partition) => ({ topic: TOPIC, partition })));
        const shares = [...assignPartitions(group, partitionsOf(partitions)).values()];
        const given = shares.flat().map((one) => one.partition);
        expect(given.sort((a, b) => a - b)).toEqual(partitionsOf(partitions).map((one) => one.partition));
        const sizes = shares.map((share) => share.length);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      }),
    );
  });

  test('leaves its own assignment unchanged', async () => {
    await fc.assert(
      fc.property(fc.nat(40), fc.integer({ min: 1, max: 8 }), (count, size) => {
        const first = assignPartitions(members(size), partitionsOf(count));
        const again = assignPartitions(
          members(size, (i) => [...(first.get(`m${i}`) ?? [])]),
          partitionsOf(count),
        );
        const keys = (shares: typeof first, id: string): string[] => (shares.get(id) ?? []).map(partitionKey).sort();
        for (const id of first.keys()) expect(keys(again, id)).toEqual(keys(first, id));
      }),
    );
  });

  test('does not move the first partition when members join', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 40 }), fc.integer({ min: 1, max: 8 }), fc.nat(7), (count, size, holder) => {
        const all = partitionsOf(count).reverse();
        const group = members(size, (i) => (i === holder % size ? all : []));
        const held = assignPartitions(group, partitionsOf(count)).get(`m${holder % size}`) ?? [];
        expect(held.map(({ partition }) => partition)).toContain(0);
      }),
    );
  });

  test('moves only what must move when a member joins', () => {
    const held = assignPartitions(members(2), partitionsOf(12));
    const grown = assignPartitions(
      members(3, (i) => [...(held.get(`m${i}`) ?? [])]),
      partitionsOf(12),
    );
    for (const id of ['m0', 'm1']) {
      const before = (held.get(id) ?? []).map(partitionKey);
      expect((grown.get(id) ?? []).map(partitionKey).every((key) => before.includes(key))).toBe(true);
    }
    expect(grown.get('m2')).toHaveLength(4);
  });

  test('assigns a topic only to its subscribers', () => {
    const group = [
      { id: 'a', topics: ['x'], owned: [] },
      { id: 'b', topics: ['x', 'y'], owned: [] },
    ];
    const shares = assignPartitions(group, [...partitionsOf(2, 'x'), ...partitionsOf(2, 'y'), ...partitionsOf(1, 'z')]);
    expect((shares.get('a') ?? []).every((one) => one.topic === 'x')).toBe(true);
    expect((shares.get('b') ?? []).filter((one) => one.topic === 'y')).toHaveLength(2);
    expect([...shares.values()].flat()).toHaveLength(4);
  });
});

describe('with partitions of different loads', () => {
  type Shares = ReturnType<typeof assignPartitions>;

  function rebalanced(before: Shares, size: number, loads: readonly number[]): Shares {
    return assignPartitions(
      members(size, (i) => [...(before.get(`m${i}`) ?? [])]),
      partitionsOf(loads.length),
      new Map(loads.map((load, partition) => [partitionKey({ topic: TOPIC, partition }), load])),
    );
  }

  function busiestOf(shares: Shares, loads: readonly number[]): number {
    const totals = [...shares.values()].map((own) => own.reduce((sum, one) => sum + (loads[one.partition] ?? 0), 0));
    return Math.max(...totals);
  }

  function movesBetween(before: Shares, after: Shares): number {
    const had = (id: string, { partition }: TopicPartition): boolean =>
      before.get(id)?.some((one) => one.partition === partition) === true;
    return [...after].flatMap(([id, own]) => own.filter((one) => !had(id, one))).length;
  }

  test.each([
    ['a second member joins', [1, 2], [9, 9, 1, 1], 10],
    ['members join one after the other', [1, 2, 3, 4], [9, 9, 1, 1, 9, 9, 1, 1], 10],
    ['all begin together', [2], [9, 1, 9, 1], 10],
  ])('the heavy ones end up apart when %s', (_, sizes, loads, busiest) => {
    let shares: Shares = new Map();
    for (const size of sizes) shares = rebalanced(shares, size, loads);
    expect(busiestOf(shares, loads)).toBe(busiest);
  });

  test('no more partitions move, and the busiest member has no more, than if the loads were unknown', async () => {
    const size = fc.integer({ min: 1, max: 6 });
    await fc.assert(
      fc.property(fc.array(fc.nat(1000), { minLength: 1, maxLength: 24 }), size, size, (loads, first, second) => {
        const unknown = loads.map(() => 0);
        const before = rebalanced(new Map(), first, unknown);
        const plain = rebalanced(before, second, unknown);
        const weighed = rebalanced(before, second, loads);
        expect(movesBetween(before, weighed)).toBeLessThanOrEqual(movesBetween(before, plain));
        expect(busiestOf(weighed, loads)).toBeLessThanOrEqual(busiestOf(plain, loads));
        expect([...weighed.values()].map((own) => own.length)).toEqual([...plain.values()].map((own) => own.length));
      }),
    );
  });
});
