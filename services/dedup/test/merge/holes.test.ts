import { describe, expect, test } from '@jest/globals';

import { SETTINGS } from '../support/pipeline.ts';
import { heldUp, merge, type Point, type Request, scrapes, without } from './pair.ts';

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
async function between(
  from: number,
  until: number,
  requests: readonly Request[],
  series = 'x',
  settings = SETTINGS,
): Promise<string> {
  const samples = ((await merge(requests, settings)).get(series) ?? []).filter(({ at }) => at >= from && at <= until);
  return samples.map(({ at, value }) => `${at}${value === 'stale' ? '!' : ''}`).join(' ');
}

describe('a hole', () => {
  test.each([150, 300])(
    'waits for a queue whose backlog follows another by 20 s, after an outage until %i s',
    async (end) => {
      const a = heldUp(without(ofA(), 100, 130), 100, end);
      const b = [...heldUp(ofB(), 100, end + 50), ...heldUp(alive('b'), 100, end + 30)];
      expect(await between(90, 125, [...a, ...b])).toBe('90 104 114 124');
    },
  );

  test('waits for a standby that has been silent for two minutes only if the operator has set the window', async () => {
    const requests = [...without(ofA(), 100, 230), ...alive('a'), ...heldUp(ofB(), 100, 260)];
    expect(await between(90, 125, requests)).toBe('90');
    expect(await between(90, 125, requests, 'x', SETTINGS)).toBe('90 104 114 124');
  });

  test('after a stale marker is filled from the replica that has the series again first', async () => {
    const a = [...without(ofA(), 100, 160), marker('a', 100)];
    const b = [...without(ofB(), 100, 130), marker('b', 104)];
    expect(await between(90, 155, withUp([...a, ...b]))).toBe('90 100! 134 144 154');
  });
});

describe('a stale marker', () => {
  test('does not wait for a standby that has ended the target too, which resumes it', async () => {
    const a = [...without(ofA(), 100, 120), marker('a', 100)];
    const b = [...without(ofB(), 90, 100), marker('b', 94)];
    expect(await between(90, 115, withUp([...a, ...b]))).toBe('90 100! 104 114');
  });

  test('does not wait for a silent standby, whose backlog then resumes the target', async () => {
    const a = [...ofA(100), marker('a', 100), ...alive('a')];
    expect(await between(90, 115, [...a, ...heldUp(ofB(), 100, 112)])).toBe('90 104 114');
    expect(await between(90, 115, [...a, ...heldUp(ofB(), 100, 125)])).toBe('90 100! 104 114');
  });

  test('waits only half a minute for a silent standby if the operator has set the window', async () => {
    const a = [...ofA(100), marker('a', 100), ...alive('a')];
    expect(await between(90, 115, [...a, ...heldUp(ofB(), 100, 125)], 'x', SETTINGS)).toBe('90 104 114');
    expect(await between(90, 115, [...a, ...heldUp(ofB(), 100, 150)], 'x', SETTINGS)).toBe('90 100! 104 114');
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

  test('is not added for a standby whose backlog still comes in time', async () => {
    const requests = [...alive('a'), ...heldUp(ofB(), 200, 310)];
    expect(await between(190, 225, requests, 'x', SETTINGS)).toBe('194 204 214 224');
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

  test('does not fall after its own stale marker', async () => {
    // Here it is the elected replica's clock that is behind.
    const a = [...scrapes('a', 'x_total', { every: 10, from: 28, until: 120, delay: 28 }), ...alive('a')];
    const b = [...without(ofB(END, 'x_total'), 90, 100), marker('b', 94, 'x_total')];
    expect(await between(90, 125, [...a, ...b], 'x_total')).toBe('90 124');
  });

  test('does not fall after a stale marker', async () => {
    const a = [...ofA(100, 'x_total'), one('a', 92, ['x_total', 92, 'stale']), ...alive('a')];
    expect(await between(90, 120, [...a, ...ahead(END)], 'x_total')).toBe('90 92! 109 119');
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

test('a series whose first two samples lie on either side of a failover is not doubled', async () => {
  const slow = (replica: string, from: number): Request[] => scrapes(replica, 'x', { every: 120, from, until: END });
  // Replica a is replaced because its other job stops, and still has the second sample.
  const a = [...slow('a', 0), ...without(alive('a'), 10, END)];
  const b = [...slow('b', 130), ...alive('b')];
  expect(await between(0, 250, [...a, ...b])).toBe('0 120 250');
});
