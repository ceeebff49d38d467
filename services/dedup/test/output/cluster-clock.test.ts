import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { ClusterClock } from '../../src/output/cluster-clock.ts';

/** A request: when it arrives, and its oldest and newest sample, in seconds. */
type Request = readonly [at: number, newest: number, oldest?: number];

const deliveryOf = ([at, newest, oldest = newest]: Request) => ({
  span: { minTimestampMs: oldest * 1000, maxTimestampMs: newest * 1000 },
  receivedAtMs: at * 1000,
  nowMs: at * 1000,
});

function run(requests: readonly Request[], clock = new ClusterClock()) {
  return requests
    .toSorted((one, other) => one[0] - other[0])
    .map((request) => {
      clock.note(deliveryOf(request));
      return { request, at: request[0], behind: clock.behindMs === undefined ? undefined : clock.behindMs / 1000 };
    });
}

const behindAt = (requests: readonly Request[]): readonly number[] =>
  run(requests).flatMap(({ at, behind }) => (behind === undefined ? [] : [at]));

function every(step: number, from: number, until: number, request: (at: number) => Request): readonly Request[] {
  return Array.from({ length: Math.ceil((until - from) / step) }, (_, i) => request(from + i * step));
}

const onTime = (from: number, until: number, step = 1) => every(step, from, until, (at) => [at, at - 1]);

/** A queue that is cut off at 200 s, and from `back` on sends `speed` seconds of samples in each second. */
function queue(back: number, speed: number, until: number, age = 1): readonly Request[] {
  const reached = (at: number): number => Math.min(at, 199 + (at - back + 1) * speed) - age;
  return [
    ...every(1, 0, 200, (at) => [at, at - age]),
    ...every(1, back, until, (at) => [at, reached(at), Math.min(reached(at), reached(at - 1) + 1)]),
  ];
}

describe('the clock of a cluster', () => {
  test('stays before the slowest queue of any backlog, never goes back, and is live soon after it', async () => {
    const shard = fc.record({ wait: fc.integer({ min: 0, max: 5 }), speed: fc.constantFrom(3, 20, 400, 10_000) });
    await fc.assert(
      fc.property(fc.constantFrom(60, 3600), fc.array(shard, { minLength: 1, maxLength: 3 }), (cut, shards) => {
        const done = 200 + cut + Math.max(...shards.map(({ wait, speed }) => wait + (cut + wait) / (speed - 1)));
        const seen = run(shards.flatMap(({ wait, speed }) => queue(200 + cut + wait, speed, done + 60)));
        let unsent = Infinity;
        let next = Infinity;
        const wrong = seen.toReversed().filter(({ request: [at, newest, oldest = newest], behind }) => {
          const isWrong =
            behind === undefined ? at > 200 && unsent < at - 20 : behind >= unsent || behind > next || at > done + 8;
          unsent = Math.min(unsent, oldest);
          next = behind ?? next;
          return isWrong;
        });
        expect(wrong).toEqual([]);
      }),
      { numRuns: 40 },
    );
  });

  test('follows a backlog closely, although some series are an hour old and markers are backdated', () => {
    const markers = every(20, 1000, 1300, (at) => [at, 200 + (at - 1000) * 3 - 45]);
    const seen = run([...queue(1000, 3, 1300), ...queue(1000, 3, 1300, 3600), ...markers]);
    const distances = seen.filter(({ at }) => at > 1000).map(({ at, behind = 0 }) => 200 + (at - 1000) * 3 - behind);
    expect(Math.max(...distances)).toBeLessThan(60);
  });

  test('is live after a backlog, although a queue has only series that are two minutes old', () => {
    expect(behindAt([...queue(800, 100, 1000), ...queue(800, 100, 1000, 120)]).at(-1)).toBeLessThan(815);
  });

  test('reaches the present although its very first request has only timestamps that are always old', () => {
    const old = every(15, 1000, 1400, (at) => [at, 60 * Math.floor(at / 60) - 600]);
    const clock = new ClusterClock();
    run([...old, ...onTime(1001, 1400, 5)], clock);
    expect([clock.behindMs, clock.reachedMs]).toEqual([undefined, 1_395_000]);
  });

  test('waits for all the queues that take over the rest of a backlog, each in one request', () => {
    const clock = new ClusterClock();
    run(queue(1000, 20, 1015), clock);
    const seen = run(
      every(1, 1020, 1070, (at) => [at, 1019, 499]),
      clock,
    );
    expect(seen.filter(({ behind = Infinity }) => behind >= 499)).toEqual([]);
    expect(clock.reachedMs).toBeLessThanOrEqual(499_000);
    expect(run(onTime(1070, 1080), clock).at(-1)?.behind).toBeUndefined();
  });

  test('is live after a backlog, although every request repeats a timestamp from the time of the cut', () => {
    const frozen = queue(1000, 20, 1200).map(([at, newest]): Request => [at, newest, Math.min(newest, 199)]);
    expect(behindAt(frozen).at(-1)).toBeLessThan(1070);
  });

  test.each<[string, (at: number) => number]>([
    ['every request has series whose timestamps are 15 s old', () => 15],
    ['a pod ends every 20 s, and its markers are backdated', (at) => (at % 20 === 0 ? 22 : 5)],
    ['a pod ends every 30 s, and its markers are backdated', (at) => (at % 30 === 0 ? 35 : 5)],
  ])('is live after a backlog, although %s', (_, oldestAge) => {
    const usual = (from: number, until: number) => every(5, from, until, (at) => [at, at - 1, at - oldestAge(at)]);
    for (const back of [260, 265, 270, 275, 280, 285]) {
      const backlog: readonly Request[] = [
        [back, back - 15, 195],
        [back + 1, back, back - 15],
      ];
      expect(behindAt([...usual(0, 200), ...backlog, ...usual(back + 5, 600)]).at(-1)).toBeLessThan(back + 40);
    }
  });

  test('waits for all queues again after a second cut', () => {
    const fast = [...queue(2000, 20, 2040), ...every(1, 2200, 2210, (at) => [at, 1000 + (at - 2200) * 20])];
    const seen = run([...fast, ...queue(2000, 2, 2040)]).filter(({ at }) => at >= 2200 && at <= 2205);
    expect(seen.map(({ behind = Infinity }) => behind < 278)).toEqual(Array(6).fill(true));
  });

  test.each([
    ['a clock that is ten minutes behind', every(15, 1000, 1600, (at) => [at, at - 600])],
    ['a first record of old series', [...every(5, 1000, 1600, (at) => [at, at - 600]), ...onTime(1001, 1600)]],
    ['a slow target among few', [...onTime(1000, 1600, 60), ...every(60, 1055, 1600, (at) => [at, at - 25])]],
  ])('takes as usual %s', (_, requests) => {
    expect(Math.max(...behindAt(requests))).toBeLessThan(1125);
  });

  test('is behind for as long as its lag grows', () => {
    const seen = run([...onTime(0, 200), ...every(1, 200, 600, (at) => [at, 100 + at / 2])]);
    expect(seen.filter(({ at, behind }) => at > 260 && behind === undefined)).toEqual([]);
  });

  test.each([
    ['backdated stale markers', every(15, 0, 600, (at) => [at, at - 1, at % 150 === 0 ? at - 31 : at - 1])],
    ['scrapes every five minutes', onTime(0, 3000, 300)],
    ['a restart that kept nothing', [...onTime(0, 200), ...onTime(900, 1000)]],
    ['a clock that is ahead', every(15, 0, 600, (at) => [at, at + 500])],
  ])('is never behind for %s', (_, requests) => {
    expect(behindAt(requests)).toEqual([]);
  });

  test('is not behind for the records of a standby that fill a failover', () => {
    const clock = new ClusterClock();
    run(onTime(0, 200), clock);
    clock.note({ ...deliveryOf([201, 200]), nowMs: 240_000 });
    expect(clock.behindMs).toBeUndefined();
  });

  test.each([1, 25])('announces the end of a backlog once its samples are %d s old, as they usually are', (age) => {
    const clock = new ClusterClock();
    run(
      every(1, 30, 200, (at) => [at, at - age]),
      clock,
    );
    const requests: readonly Request[] = [
      [400, 300, 200 - age],
      [401, 401 - age, 301],
      [416, 416 - age],
    ];
    const verdicts = requests.map((request) => {
      clock.note(deliveryOf(request));
      return [clock.behindMs !== undefined, clock.isBacklogEnding];
    });
    expect(verdicts).toEqual([
      [true, false],
      [true, true],
      [false, false],
    ]);
  });

  test('stays before samples that wait for a standby', () => {
    const clock = new ClusterClock();
    for (const request of queue(1000, 5, 1100)) clock.note(deliveryOf(request), 300_000);
    expect(clock.behindMs).toBe(290_000);
  });

  test('takes over the usual delay from the records of the previous owner', () => {
    const clock = new ClusterClock();
    clock.recall(deliveryOf([1000, 400]), undefined);
    expect(run([[1015, 415]], clock)[0]?.behind).toBeUndefined();
  });
});
