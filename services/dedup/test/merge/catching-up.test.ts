import { describe, expect, test } from '@jest/globals';
import { Excuses, Random, testSeed } from '@tandem/testing';

import { SETTINGS } from '../support/pipeline.ts';
import { heldUp, merge, type Point, type Request, scrapes, without } from './pair.ts';

const EVERY = 5;
const END = 420;
const QUEUES = 4;
const OUTAGE_FROM = 60;
/** vmagent's longest wait before it tries a request again. */
const RETRY = 66;

function vmagent(replica: string, from: number): Request[] {
  return scrapes(replica, 'x_total', { every: EVERY, from, until: END });
}

/** Each queue holds one request of an outage until its next try. The first to wake up sends the backlog. */
function throughOutage(requests: readonly Request[], until: number, random: Random): Request[] {
  const wakes = Array.from({ length: QUEUES }, () => until + RETRY * random.next());
  const first = requests.findIndex(({ at }) => at >= OUTAGE_FROM);
  const firstWake = Math.min(...wakes);
  // A sender that comes back with a fresh request looks like one that has restarted, and gets the plain way.
  const isFresh = firstWake - (requests[first + wakes.indexOf(firstWake)]?.at ?? 0) <= 15;
  if (isFresh) return throughOutage(requests, until, random);
  return requests.map((request, index) => {
    if (index < first) return request;
    return { ...request, at: Math.max(request.at, wakes[index - first] ?? firstWake + index / 1000) };
  });
}

async function distancesOf(requests: readonly Request[], takeovers = 1): Promise<number[]> {
  const times = ((await merge(requests, SETTINGS, takeovers)).get('x_total') ?? []).map(({ at }) => at);
  return [...times, END].map((at, index) => at - (times[index - 1] ?? 0));
}

/** Returns the widest gap in a store that gets one replica's requests as they come, and refuses samples out of order. */
function widestPlainGap(requests: readonly Request[]): number {
  let newest = 0;
  let widest = 0;
  for (const [, at] of requests.toSorted((a, b) => a.at - b.at).flatMap(({ points }) => points)) {
    widest = Math.max(widest, at - newest);
    newest = Math.max(newest, at);
  }
  return widest;
}

describe.each([1, 9])('a sender whose queues overtake each other, read by %i instances in turn', (takeovers) => {
  const OUTAGES = [
    ['alone', 75, ['a']],
    ['alone', 200, ['a']],
    ['in a pair', 75, ['a', 'b']],
    ['in a pair', 200, ['a', 'b']],
  ] as const;
  const sentBy = (replicas: readonly string[], until: number, seed: number): Request[][] => {
    const random = new Random(seed + until + takeovers);
    return replicas.map((replica, at) => throughOutage(vmagent(replica, 2 * at), until, random));
  };

  test.each(OUTAGES)('leaves no gap %s after an outage until %i s', async (_, until, replicas) => {
    const distances = await distancesOf(sentBy(replicas, until, 1).flat(), takeovers);
    expect(Math.max(...distances)).toBeLessThanOrEqual(1.5 * EVERY);
  });

  test.each(OUTAGES)('holds the floor %s after a new outage until %i s', async (how, until, replicas) => {
    const sent = sentBy(replicas, until, testSeed());
    const distances = await distancesOf(sent.flat(), takeovers);
    const excuses = new Excuses();
    excuses.add('a gap that a plain tracker has too', distances.filter((distance) => distance > 1.5 * EVERY).length);
    excuses.print(`an outage of a sender ${how}`);
    expect(Math.max(...distances)).toBeLessThanOrEqual(Math.max(1.5 * EVERY, ...sent.map(widestPlainGap)));
  });
});

test('a series goes on after scrapes that such a sender has really missed', async () => {
  expect((await distancesOf(without(vmagent('a', 0), 100, 130))).filter((distance) => distance > EVERY)).toEqual([35]);
});

test('a failed scrape is filled although a Prometheus sends guests under the same replica names', async () => {
  const ofReplica = (replica: string, from: number): Request[] =>
    Array.from({ length: 7 }, (_, round): Request => {
      const at = from + 60 * round;
      const hasFailed = replica === 'a' && round === 4;
      // vmagent does not align its markers as it does its samples.
      const sample: Point = hasFailed ? ['load@one', at + 0.001, 'stale'] : ['load@one', at, at];
      return { at: at + 0.7, replica, points: [sample, ['up@one', at, Number(!hasFailed)]] };
    });
  const guests = ['a', 'b'].flatMap((replica) => scrapes(replica, 'watched', { every: 3, from: 5, until: 420 }));
  const requests = [
    ...ofReplica('a', 4),
    ...ofReplica('b', 53),
    ...guests.map((request): Request => ({ ...request, isGuest: true })),
  ];
  const values = (await merge(requests)).get('load@one')?.map(({ value }) => value);
  expect(values).toContain(293);
});

describe('a backlog that comes in order', () => {
  const pod = (name: string, from: number, until: number): Request[] => scrapes('a', name, { every: 60, from, until });
  const backlog = heldUp([...pod('old@pod', 0, 1200), ...pod('new@pod', 1200, 2400)], 30, 2400);
  const ticks = (seconds: number): Request[] => scrapes('a', 'other', { every: 1, from: 2401, until: 2401 + seconds });

  test.each([1, 5])('is passed on within 15 s, with its young and its new series (%i instances)', async (takeovers) => {
    const output = await merge([...backlog, ...ticks(14)], SETTINGS, takeovers, 0);
    expect(output.get('old@pod')).toHaveLength(20);
    expect(output.get('new@pod')).toHaveLength(20);
  });

  test('keeps a new series waiting while an older one shows that a request is missing', async () => {
    const first = (series: string, at: number): Point => [series, at, at];
    const steady = scrapes('a', 'load@pod', { every: 15, from: 0, until: 100 });
    const requests = [105, 120, 135, 150].map((time): Request => {
      return { at: time === 105 ? 260 : 200, replica: 'a', points: [first('load@pod', time), first('new@pod', time)] };
    });
    const others = scrapes('a', 'other', { every: 1, from: 201, until: 280 });
    const output = await merge([...steady, ...requests, ...others]);
    expect(output.get('new@pod')?.map(({ at }) => at)).toEqual([105, 120, 135, 150]);
  });
});
