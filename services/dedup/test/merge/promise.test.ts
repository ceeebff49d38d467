import { describe, expect, test } from '@jest/globals';

import { SETTINGS } from '../support/pipeline.ts';
import { type Emitted, merge, type Point, type Request, scrapes, without } from './pair.ts';

const END = 900;
/** Series `x` of replica a, and of replica b six seconds later. */
const ofA = (every = 15, until = END, delay = 0): Request[] => scrapes('a', 'x', { every, from: 0, until, delay });
const ofB = (every = 15, from = 6, delay = 0): Request[] => scrapes('b', 'x', { every, from, until: END, delay });
/** Another job that keeps both replicas alive, with replica a sending until a time. */
const fastJob = (untilA = END, untilB = END): Request[] => [
  ...scrapes('a', 'up', { every: 15, from: 1, until: untilA }),
  ...scrapes('b', 'up', { every: 15, from: 8, until: untilB }),
];
const one = (replica: string, at: number, ...points: readonly Point[]): Request => ({ at, replica, points });

interface Row {
  readonly what: string;
  readonly every: number;
  readonly requests: readonly Request[];
  /** The seconds by which the series' timestamps are old. */
  readonly delay?: number;
}

const ROWS: readonly Row[] = [
  {
    what: 'guests go on under the name of the dead replica',
    every: 15,
    requests: [
      ...ofA(15, 300),
      ...ofB(),
      ...scrapes('a', 'stray', { every: 15, from: 2, until: END }).map((request) => ({
        ...request,
        isGuest: true as const,
      })),
    ],
  },
  ...[120, 600, 3600].map((delay) => ({
    what: `the timestamps are ${delay} s old at a failover`,
    every: 60,
    delay,
    requests: [...ofA(60, 230, delay), ...ofB(60, 5, delay + 5), ...fastJob(230)],
  })),
  ...[120, 240, 300].map((every) => ({
    what: `a job is scraped every ${every} s at a failover`,
    every,
    requests: [...ofA(every, 380), ...ofB(every, every - 10), ...fastJob(380)],
  })),
  {
    what: 'the elected replica restarts for 20 s, and the timestamps are 15 s old',
    every: 15,
    delay: 15,
    requests: [...without([...ofA(15, END, 15), ...fastJob(END, 0)], 300, 320), ...ofB(15, 6, 15), ...fastJob(0)],
  },
  {
    what: 'a pair with one target is scraped every minute, and the elected replica dies',
    every: 60,
    requests: [...ofA(60, 400), ...ofB(60, 9)],
  },
  ...[100, 3 * 86_400, -86_400].flatMap((off) =>
    (off > 0 ? [3, 120] : [3]).map((seconds) => ({
      what: `Tandem’s clock was off by ${off} s for ${seconds} s, and minutes later the elected replica dies`,
      every: 15,
      requests: [...ofA(15, 750), ...ofB()].map((request) =>
        request.at >= 300 && request.at < 300 + seconds ? { ...request, off } : request,
      ),
    })),
  ),
];

function distancesOf(samples: readonly Emitted[]): readonly number[] {
  return samples.slice(1).map(({ at }, i) => Math.round(1000 * (at - (samples[i]?.at ?? NaN))) / 1000);
}

describe('a series that one replica always delivers', () => {
  test.each(ROWS)('has no gap, no double and no end when $what', async ({ every, requests, delay = 0 }) => {
    const x = (await merge(requests)).get('x') ?? [];
    const sent = requests.flatMap(({ points }) => points.filter(([name]) => name === 'x').map(([, at]) => at));
    expect(x.filter(({ value }) => value === 'stale')).toEqual([]);
    expect(Math.max(...distancesOf(x))).toBeLessThanOrEqual(1.5 * every);
    expect(Math.min(...distancesOf(x))).toBeGreaterThanOrEqual(every / 2);
    expect(x[0]?.at).toBe(0 - delay);
    expect(x.at(-1)?.at).toBeGreaterThan(Math.max(...sent) - every);
    expect((await merge(requests, SETTINGS, 11)).get('x')).toEqual(x);
  });

  test('has a hole when fills are turned off', async () => {
    const off = { ...SETTINGS, fill: { enabled: false } } as const;
    const x = (await merge([...ofA(5, 300), ...ofB(5, 2)], off)).get('x') ?? [];
    expect(Math.max(...distancesOf(x))).toBeGreaterThanOrEqual(30);
  });
});

describe('the source of a series', () => {
  test('is the elected replica alone while that is healthy', async () => {
    const output = await merge([...ofA(), ...ofB(), ...fastJob()]);
    expect(output.get('x')).toEqual(
      ofA().map(({ at }) => ({ at: Math.floor(at), value: Math.floor(at), replica: 'a' })),
    );
  });

  test.each([1, 6, 7.5, 9, 14])(
    'returns to the elected replica if the standby scrapes %d s after it',
    async (phase) => {
      const x = (await merge([...without(ofA(), 300, 400), ...ofB(15, phase), ...fastJob()])).get('x') ?? [];
      expect(x.filter(({ at }) => at > 440 && at < END - 15).map(({ replica }) => replica)).not.toContain('b');
    },
  );

  test('stays with one replica after both have raised the interval', async () => {
    const slower = (replica: string, from: number): Request[] =>
      scrapes(replica, 'x', { every: 60, from, until: 1500 });
    const requests = [...ofA(15, 300), ...without(ofB(), 300, END), ...slower('a', 330), ...slower('b', 355)];
    const x = (await merge(requests)).get('x') ?? [];
    expect(new Set(distancesOf(x.filter(({ at }) => at > 700 && at < 1400)))).toEqual(new Set([60]));
  });
});

describe('a counter', () => {
  const counted = (requests: readonly Request[], valueAt: (at: number) => number): Request[] =>
    requests.map((request) => ({
      ...request,
      points: request.points.map(([, at, value]): Point => ['x_total', at, valueAt(Number(value))]),
    }));
  const fallsIn = (samples: readonly Emitted[]): readonly number[] =>
    samples.filter(({ value }, i) => value < (samples[i - 1]?.value ?? 0)).map(({ at }) => at);

  test('does not fall at a failover to a replica whose clock is ahead', async () => {
    const x = (await merge(counted([...ofA(5, 300), ...ofB(5, 2, -20)], (at) => at))).get('x_total') ?? [];
    expect(fallsIn(x)).toEqual([]);
    expect(x.at(-1)?.at).toBeGreaterThan(END);
  });

  test.each([12, 28, 55])('shows a reset once if the standby, %i s ahead, has it later', async (ahead) => {
    const requests = counted([...ofA(15, 301), ...ofB(15, 14, -ahead)], (at) => (at < 299.5 ? 5000 + at : at - 299));
    const x = (await merge(requests)).get('x_total') ?? [];
    expect(fallsIn(x)).toEqual([300]);
    expect(x.at(-1)?.at).toBeGreaterThan(END - 15);
  });

  test.each([
    ['the elected clock is ahead', -20, 0],
    ["the standby's clock is behind", 0, 20],
  ])('has no gap in a counter that keeps restarting if %s', async (_, delayOfA, delayOfB) => {
    const ofElected = scrapes('a', 'x', { every: 1, from: 250, until: 286, delay: delayOfA });
    const ofStandby = scrapes('b', 'x', { every: 1, from: 250.6, until: 420, delay: delayOfB });
    const x = (await merge(counted([...ofElected, ...ofStandby], (at) => at % 70))).get('x_total') ?? [];
    expect(Math.max(...distancesOf(x))).toBeLessThanOrEqual(1.5);
  });

  test.each([262, 270, 279])(
    'shows a reset soon after a replica with a clock ahead has died at %i s',
    async (until) => {
      const ofElected = scrapes('a', 'x', { every: 1, from: 240, until, delay: -20 });
      const ofStandby = scrapes('b', 'x', { every: 1, from: 240.6, until: 345 });
      const x = (await merge(counted([...ofElected, ...ofStandby], (at) => at % 70))).get('x_total') ?? [];
      expect(Math.max(...distancesOf(x))).toBeLessThanOrEqual(1.5);
      expect(fallsIn(x)).toHaveLength(1);
    },
  );

  test('has no gap if the standby, whose clock is behind, has seen a burst earlier', async () => {
    const requests = counted([...ofA(15, 301), ...ofB(15, 5, 9)], (at) => (at < 302 ? 1 : 1000));
    expect(Math.max(...distancesOf((await merge(requests)).get('x_total') ?? []))).toBeLessThanOrEqual(22.5);
  });

  test('has no gap if each replica counts for itself', async () => {
    const requests = [...counted(ofA(5, 300), (at) => 10_000 + at), ...counted(ofB(5, 3), (at) => at)];
    const x = (await merge(requests)).get('x_total') ?? [];
    expect(Math.max(...distancesOf(x))).toBeLessThanOrEqual(7.5);
  });
});

test('a series that flaps resumes with the elected replica, also if the standby has it one scrape earlier', async () => {
  const flapping = (replica: string, phase: number): Request[] => [
    ...scrapes(replica, 'x', { every: 15, from: phase, until: 300 }),
    ...[300, 375].map((at) => one(replica, at + 0.2, ['x', at + phase, 'stale'])),
    one(replica, 360.2, ['x', 360 + phase, 360]),
    ...scrapes(replica, 'x', { every: 15, from: phase + (replica === 'a' ? 405 : 390), until: END }),
  ];
  const x = (await merge([...flapping('a', 0), ...flapping('b', 0.003), ...fastJob()])).get('x') ?? [];
  const times = x.map(({ at }) => Math.round(at)).filter((at) => at >= 300 && at <= 435);
  expect(times).toEqual([300, 360, 375, 405, 420, 435]);
});

test('a series that both replicas end gets one stale marker', async () => {
  const ended = [one('a', 300.2, ['x', 300, 'stale']), one('b', 306.2, ['x', 306, 'stale'])];
  const x = (await merge([...ofA(15, 300), ...without(ofB(), 300, END), ...ended, ...fastJob()])).get('x') ?? [];
  expect(x.slice(-2).map(({ at, value }) => [at, value])).toEqual([
    [285, 285],
    [300, 'stale'],
  ]);
});

test('the series of a dead pair get no stale marker when the guests under its name fail over', async () => {
  const own = ['a', 'b'].flatMap((replica, at) => scrapes(replica, 'load', { every: 15, from: 4 * at, until: 200 }));
  const guests = [
    ...scrapes('a', 'stray', { every: 15, from: 2, until: 400 }),
    ...scrapes('b', 'stray', { every: 15, from: 6, until: 700 }),
  ].map((request): Request => ({ ...request, isGuest: true }));
  const output = await merge([...own, ...guests]);
  expect(output.get('stray')?.at(-1)?.replica).toBe('b');
  expect(output.get('load')?.filter(({ value }) => value === 'stale')).toEqual([]);
});
