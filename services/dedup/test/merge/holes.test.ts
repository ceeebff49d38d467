import { describe, expect, test } from '@jest/globals';

import { merge, type Point, type Request, scrapes, without } from './pair.ts';

const END = 600;
/** A series of replica a every 10 s, and of replica b four seconds later. */
const ofA = (until = END, series = 'x'): Request[] => scrapes('a', series, { every: 10, from: 0, until });
const ofB = (until = END, series = 'x'): Request[] => scrapes('b', series, { every: 10, from: 4, until });
/** Another queue of a replica. */
const alive = (replica: string): Request[] => scrapes(replica, 'up', { every: 10, from: 1, until: END });
const one = (replica: string, at: number, ...points: readonly Point[]): Request => ({ at, replica, points });
const marker = (replica: string, at: number, series = 'x'): Request => one(replica, at + 0.2, [series, at, 'stale']);

/** Adds the `up` of the series `x`, which is 0 where that has a stale marker. */
const withUp = (requests: readonly Request[]): Request[] =>
  requests.map((request) => ({
    ...request,
    points: request.points.flatMap((point): Point[] => [point, ['up@x', point[1], Number(point[2] !== 'stale')]]),
  }));

/** Returns the timestamps of a series in a span of time, with `!` for a stale marker. */
async function between(from: number, until: number, requests: readonly Request[], series = 'x'): Promise<string> {
  const samples = ((await merge(requests)).get(series) ?? []).filter(({ at }) => at >= from && at <= until);
  return samples.map(({ at, value }) => `${at}${value === 'stale' ? '!' : ''}`).join(' ');
}

describe('a stale marker', () => {
  test('does not wait for a standby that has ended the target too, which resumes it', async () => {
    const a = [...without(ofA(), 100, 120), marker('a', 100)];
    const b = [...without(ofB(), 90, 100), marker('b', 94)];
    expect(await between(90, 115, withUp([...a, ...b]))).toBe('90 100! 104 114');
  });

  test('does not hide that its replica has the series again long before another', async () => {
    const a = [...without(ofA(), 100, 120), marker('a', 100)];
    expect(await between(90, 140, [...a, ...without(ofB(), 90, 150)])).toBe('90 100! 120 130 140');
  });

  test('with the time of the scrape does not block a series whose timestamps are old', async () => {
    const delayed = (replica: string, from: number): Request[] => [
      ...without(scrapes(replica, 'x', { every: 10, from, until: END, delay: 3000 }), 100, 300),
      marker(replica, 100 + from),
      ...alive(replica),
    ];
    expect(await between(-2910, -2680, [...delayed('a', 0), ...delayed('b', 4)])).toBe('-2910 -2700 -2690 -2680');
  });
});

describe('a counter of a standby whose clock is ahead', () => {
  const ahead = (until: number, by = 18): Request[] =>
    scrapes('b', 'x_total', { every: 10, from: 1, until, delay: -by });

  test('does not fall just before the series ends', async () => {
    const requests = [...ofA(100, 'x_total'), marker('a', 100, 'x_total'), ...ahead(90)];
    expect(await between(90, 140, [...requests, one('b', 91.2, ['x_total', 109, 'stale'])], 'x_total')).toBe('90 100!');
  });

  test('does not fall when the standby stops', async () => {
    const requests = [...without(ofA(END, 'x_total'), 100, 200), ...alive('a'), ...ahead(90, 25)];
    expect(await between(90, 200, requests, 'x_total')).toBe('90 200');
  });
});

test.each([110, 120, 130, 140, 150, 160])(
  'a counter that leaps just before a failover, and again at %i s, loses no sample',
  async (leapsAt) => {
    const valueAt = (at: number): number => (at < 90.5 ? 10 : at < leapsAt ? 1000 : 1_000_000);
    // Replica b's scrapes are slow, so its last sample before the failover already shows the first leap.
    const scraped = (requests: readonly Request[], lateBy: number): Request[] =>
      requests.map(({ replica, at }) => one(replica, at + lateBy, ['x_total', at - 0.2, valueAt(at + lateBy)]));
    const b = scrapes('b', 'x_total', { every: 10, from: 9, until: END });
    const requests = [...scraped(ofA(100), 0), ...scraped(b, 2)];
    expect(await between(90, 170, requests, 'x_total')).toBe('90 99 109 119 129 139 149 159 169');
  },
);
