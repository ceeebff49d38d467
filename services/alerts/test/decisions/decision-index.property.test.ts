import { describe, expect, it } from '@jest/globals';
import { createMatcher, type Matcher, type MatchType } from '@tandem/alertmanager';
import type { NotificationDecision } from '@tandem/records';
import * as fc from 'fast-check';

import { type DecisionFilter, matchesDecision, OUTCOMES } from '../../src/decisions/decision-filter.ts';
import { DecisionIndex } from '../../src/decisions/decision-index.ts';
import { comparePositions, type DecisionPosition } from '../../src/decisions/index-row.ts';
import { decodeCursor, encodeCursor } from '../../src/decisions/notification-routes.ts';
import { decisionOf } from './fixtures.ts';

interface Placed extends DecisionPosition {
  readonly decision: NotificationDecision;
}

const EVERYTHING = { maxAgeMs: Infinity, maxBytes: Infinity };
const LETTERS = ['a', 'b', 'c'];
const letter = fc.constantFrom(...LETTERS);
const alertLabels = fc.dictionary(letter, letter, { minKeys: 1, maxKeys: 3 });
const alerts = fc.uniqueArray(alertLabels, { maxLength: 3, selector: (labels) => JSON.stringify(labels) });

const decision = fc
  .record({
    decidedAtMs: fc.integer({ min: 0, max: 30 }),
    outcome: fc.constantFrom(...OUTCOMES),
    instance: letter,
    receiver: letter,
    group: letter,
    alerts,
  })
  .map(({ group, alerts: labels, ...own }) =>
    decisionOf({ ...own, groupKey: `{}:{g="${group}"}`, groupLabels: { g: group } }, labels),
  );

/** Assigns increasing offsets and sequence numbers within each partition. */
const placed = fc.array(fc.tuple(decision, fc.integer({ min: 0, max: 2 })), { maxLength: 60 }).map((all) => {
  const offsets = [0, 0, 0];
  return all.map(([one, partition], index): Placed => {
    const offset = offsets[partition] ?? 0;
    offsets[partition] = offset + 2;
    return { timeMs: one.decidedAtMs, partition, offset, decision: { ...one, writer: 'w', sequence: index + 1 } };
  });
});

const matcher = fc
  .tuple(fc.constantFrom<MatchType>('=', '!=', '=~', '!~'), letter, fc.constantFrom('a', 'b', 'a|c', ''))
  .map(([type, name, value]): Matcher => {
    const created = createMatcher(type, name, value);
    if (!created.ok) throw new Error(created.error);
    return created.value;
  });
const matchers = fc.array(matcher, { maxLength: 2 });
const maybe = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> => fc.option(arbitrary, { nil: undefined });
const filter = fc.record({
  receiver: maybe(letter.map((wanted) => (name: string) => name === wanted)),
  group: maybe(
    fc.oneof(
      letter.map((group) => ({ key: `{}:{g="${group}"}` })),
      matchers.map((all) => ({ matchers: all.map((one) => ({ ...one, name: 'g' })) })),
    ),
  ),
  alert: maybe(matchers),
  instances: maybe(fc.uniqueArray(letter).map((names) => new Set(names))),
  outcomes: maybe(fc.uniqueArray(fc.constantFrom<string>(...OUTCOMES)).map((names) => new Set(names))),
  sinceMs: maybe(fc.integer({ min: 0, max: 30 })),
  untilMs: maybe(fc.integer({ min: 0, max: 30 })),
});

const position = ({ timeMs, partition, offset }: DecisionPosition): DecisionPosition => ({ timeMs, partition, offset });

/** The reference implementation, a full scan. */
function fullScan(all: readonly Placed[], wanted: DecisionFilter): readonly DecisionPosition[] {
  return all
    .filter((one) => matchesDecision(wanted, one.decision))
    .toSorted(comparePositions)
    .toReversed()
    .map(position);
}

const add = (index: DecisionIndex, { decision: one, partition, offset }: Placed): void =>
  index.add(one, () => one, { partition, offset });

/** Fetches all pages, encoding and decoding each cursor as for a client. */
function pages(index: DecisionIndex, wanted: DecisionFilter, limit: number): readonly DecisionPosition[] {
  const found: DecisionPosition[] = [];
  for (let after: DecisionPosition | undefined; ; after = decodeCursor(encodeCursor(found.at(-1) ?? fail()))) {
    const { positions, more } = index.search(wanted, limit, after);
    expect(positions.length).toBeLessThanOrEqual(limit);
    found.push(...positions.map(position));
    if (!more) return found;
  }
}

function fail(): never {
  throw new Error('an empty page claims to have a successor');
}

describe('the decision index', () => {
  it('always agrees with a full scan', async () => {
    await fc.assert(
      fc.property(
        placed,
        fc.array(fc.tuple(filter, fc.integer({ min: 1, max: 5 })), { maxLength: 4 }),
        (all, asked) => {
          const index = new DecisionIndex(EVERYTHING);
          const step = Math.ceil(all.length / (asked.length + 1));
          for (const [turn, [wanted, limit]] of asked.entries()) {
            for (const one of all.slice(turn * step, (turn + 1) * step)) add(index, one);
            expect(pages(index, wanted, limit)).toEqual(fullScan(all.slice(0, (turn + 1) * step), wanted));
          }
        },
      ),
      { numRuns: 300 },
    );
  });

  it('does not depend on the order in which partitions are read', async () => {
    await fc.assert(
      fc.property(placed, filter, (all, wanted) => {
        const one = new DecisionIndex(EVERYTHING);
        const other = new DecisionIndex(EVERYTHING);
        for (const each of all) add(one, each);
        for (const each of all.toSorted((a, b) => b.partition - a.partition || a.offset - b.offset)) add(other, each);
        expect(pages(other, wanted, 7)).toEqual(pages(one, wanted, 7));
        expect(other.bytes).toBe(one.bytes);
      }),
    );
  });

  it('ignores a duplicate append', async () => {
    await fc.assert(
      fc.property(placed, fc.integer({ min: 0, max: 59 }), fc.integer({ min: 1, max: 20 }), (all, from, count) => {
        const index = new DecisionIndex(EVERYTHING);
        const again = all.slice(from, from + count);
        const offsets = { offset: 1000 };
        for (const one of all.slice(0, from + count)) add(index, one);
        for (const one of again) add(index, { ...one, offset: offsets.offset++ });
        for (const one of all.slice(from + count)) add(index, { ...one, offset: offsets.offset++ });
        expect(index.size).toBe(all.length);
      }),
    );
  });

  it('evicts the oldest decisions at its limit and frees their memory', async () => {
    await fc.assert(
      fc.property(placed, fc.integer({ min: 0, max: 8000 }), filter, (all, maxBytes, wanted) => {
        const index = new DecisionIndex({ maxAgeMs: Infinity, maxBytes });
        for (const one of all) add(index, one);
        const found = pages(index, {}, 10);
        expect(index.bytes).toBeLessThanOrEqual(maxBytes);
        const newest = fullScan(all, {}).slice(0, index.size);
        expect(found).toEqual(newest);
        const kept = all.filter((one) => newest.some((other) => comparePositions(one, other) === 0));
        expect(pages(index, wanted, 3)).toEqual(fullScan(kept, wanted));
        const whole = fullScan(all, { sinceMs: index.completeFromMs });
        expect(pages(index, { sinceMs: index.completeFromMs }, 10)).toEqual(whole);
        expect(index.completeFromMs === -Infinity).toBe(newest.length === all.length);
      }),
    );
  });

  it('evicts decisions that are too old', async () => {
    await fc.assert(
      fc.property(placed, fc.integer({ min: 0, max: 70 }), (all, nowMs) => {
        const index = new DecisionIndex({ maxAgeMs: 20, maxBytes: Infinity });
        for (const one of all) add(index, one);
        index.evictExpired(nowMs);
        expect(pages(index, {}, 10)).toEqual(fullScan(all, { sinceMs: nowMs - 20 }));
        index.evictExpired(1000);
        expect([index.size, index.bytes]).toEqual([0, 0]);
      }),
    );
  });

  it('stays correct while loading and evicting tens of thousands, partition by partition', () => {
    const ofPartition = (partition: number, from: number): readonly Placed[] =>
      Array.from({ length: 5000 }, (_, n) => {
        const timeMs = from + n * 3 + partition;
        const one = decisionOf({ decidedAtMs: timeMs, writer: 'w', sequence: from + n + 1, instance: `i${n % 7}` });
        return { timeMs, partition, offset: from + n, decision: one };
      });
    const index = new DecisionIndex({ maxAgeMs: 20_000, maxBytes: Infinity });
    const all: Placed[] = [];
    for (const from of [0, 15_000, 30_000, 45_000]) {
      for (const partition of [2, 0, 1]) {
        const more = ofPartition(partition, from);
        for (const one of more) add(index, one);
        all.push(...more);
      }
      index.evictExpired(from + 15_000);
      const wanted = { sinceMs: from - 5000, instances: new Set(['i3']) };
      expect(pages(index, wanted, 1000)).toEqual(fullScan(all, wanted));
    }
    expect(index.size).toBe(all.filter(({ timeMs }) => timeMs >= 40_000).length);
  });

  it('resumes after the cursor despite newer decisions', async () => {
    await fc.assert(
      fc.property(placed, fc.integer({ min: 1, max: 59 }), fc.integer({ min: 1, max: 10 }), (all, count, limit) => {
        const index = new DecisionIndex(EVERYTHING);
        for (const one of all.slice(0, count)) add(index, one);
        const first = index.search({}, limit);
        for (const one of all.slice(count)) add(index, one);
        const last = first.positions.at(-1);
        fc.pre(last !== undefined);
        const rest = index.search({}, 100, last).positions.map(position);
        expect(rest).toEqual(fullScan(all, {}).filter((one) => comparePositions(one, last) < 0));
      }),
    );
  });
});
