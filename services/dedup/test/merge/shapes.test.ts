// The elected replica restarts or dies while the standby scrapes everything. The store must have no gap,
// for each kind of target and rule in play/shapes.ts.

import { describe, expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { NO_HANDOVERS, play, type Played, type Stored } from '../play/play.ts';
import { instant, named, secondsBetween, widestGap } from '../play/queries.ts';
import type { Line, Loop, Pair } from '../play/senders.ts';
import { background, LASTING, phasesOf } from '../play/shapes.ts';

type Fault = (loops: readonly Loop[], from: number) => Omit<Pair, 'seconds'>;

const FAULTS: Readonly<Record<string, Fault>> = {
  'restarts for 12 s': (loops, from) => ({ loops, stops: { a: [from, from + 12] } }),
  dies: (loops, from) => ({ loops, stops: { a: [from, Infinity] } }),
};

/** Returns the series whose widest gap is wider than the promise, which allows one missing sample with an own timestamp. */
function gapsIn({ sent, stored }: Played, every: number, until: number): readonly string[] {
  const own = (samples: readonly Stored[], series: string): readonly Stored[] =>
    samples.filter((sample) => sample.series === series && sample.arrivedAt <= until + 200);
  const scrapedAt = new Set(sent.b.filter(({ at, writtenAt }) => at === writtenAt).map(({ series }) => series));
  return [...new Set(sent.b.map(({ series }) => series))].flatMap((series) => {
    const theirs = own(sent.b, series);
    const due = theirs.findLast(({ arrivedAt }) => arrivedAt <= until);
    const found = own(stored, series);
    const isScraped = scrapedAt.has(series) && !series.includes('source');
    const allowed = isScraped ? 1.53 * Math.min(Math.max(every, 15), widestGap(theirs)) : 2 * widestGap(theirs) + 20;
    const gap = Math.max(widestGap(found), (due?.at ?? 0) - (found.at(-1)?.at ?? -Infinity));
    const isEnded = found.some(({ value }) => value === 'stale');
    return gap > allowed || isEnded
      ? [`${series}: ${found.map(({ at, value }) => `${at}${value === 'stale' ? '!' : ''}`).join(' ')}`]
      : [];
  });
}

async function gapsOf(fault: string, shape: keyof typeof LASTING, seed: number): Promise<readonly string[]> {
  const random = new Random(seed * 1000 + 31 * fault.length + shape.length);
  const every = random.pick([15, 15, 30]);
  const from = 200 + random.between(0, 30);
  const pair = FAULTS[fault]?.(LASTING[shape](random, 0, every), from);
  if (pair === undefined) throw new Error(`there is no fault "${fault}"`);
  const until = from + 6 * every + 30;
  const whole = {
    ...pair,
    loops: [...background(), ...pair.loops],
    seconds: until + 120,
    shards: random.pick([1, 3]),
  };
  return gapsIn(await play(whole, random.between(1, 3), NO_HANDOVERS), every, until);
}

describe.each(Object.keys(FAULTS))('an elected replica that %s', (fault) => {
  test.each(Object.keys(LASTING) as (keyof typeof LASTING)[])(
    'leaves no gap and no stale marker in %s',
    async (shape) => {
      expect(await gapsOf(fault, shape, testSeed())).toEqual([]);
    },
  );
});

describe.each(Object.entries(FAULTS))('an elected vmagent that %s', (_, fault) => {
  test.each([
    ['none', Infinity],
    ['one scrape earlier', 183],
    ['meanwhile', 198],
  ])('leaves no gap in a target of which another series ends: %s', async (_when, endsAt) => {
    const target: Loop = {
      labels: { job: 'app', instance: 'host' },
      every: 15,
      phases: { a: 6.5, b: 11.4 },
      shows: (_replica, at) => [...(at < endsAt ? ['brief'] : []), 'size', 'load'].map((name) => [name, {}, at]),
    };
    const pair = fault([target], 200);
    const whole = { ...pair, loops: [...background(), ...pair.loops], seconds: 440, isVmagent: true };
    const { stored } = await play(whole, 2, NO_HANDOVERS);
    const markers = stored.filter(({ value }) => value === 'stale').map(({ labels }) => labels['__name__']);
    expect(markers).toEqual(endsAt === Infinity ? [] : ['brief']);
    expect(widestGap(stored)).toBeLessThanOrEqual(22.5);
  });
});

describe.each([
  ['with handovers', undefined],
  ['without handovers', NO_HANDOVERS],
])('a target that is down for one scrape while the elected replica restarts, %s', (_, settings) => {
  test.each([
    { a: 9, b: 9, hasUp: true },
    { a: 12, b: 6, hasUp: true },
    { a: 7, b: 8.2, hasUp: false },
    { a: 14, b: 9, hasUp: true },
  ])('is back in queries as soon as on the standby: %j', async ({ a, b, hasUp }) => {
    const shows: Loop['shows'] = (_replica, at) => (at > 125 && at < 137 ? 'down' : [['size', {}, at]]);
    const loops = [
      ...background(),
      { labels: { job: 'app', instance: 'host' }, every: 15, phases: { a, b }, hasUp, shows },
    ];
    const { sent, stored } = await play({ seconds: 260, loops, stops: { a: [124, 148] } }, 2, settings);
    const absentIn = (samples: readonly Stored[]): readonly number[] =>
      secondsBetween(100, 200).filter((at) => instant(named(samples, 'size'), at, 'afterwards').length === 0);
    // The standby's marker stays out if the elected replica, which has not seen the failure, continues the series.
    expect(absentIn(sent.b)).toEqual(expect.arrayContaining([...absentIn(stored)]));
  });
});

/** Two scrapes with the same labels. Each replica has a phase for either. */
function sharingUp(a: readonly number[], b: readonly number[]): readonly Loop[] {
  return a.map((phase, n): Loop => ({
    labels: { job: 'kubelet', instance: 'node' },
    every: 15,
    phases: { a: phase, b: b[n] ?? 0 },
    shows: (_replica, at) => [[`metric_${n}`, {}, at]],
  }));
}

function kubeletTimes(samples: readonly Stored[], from: number): readonly number[] {
  const own = samples.filter(({ labels, at }) => labels['job'] === 'kubelet' && at > from && at < 250);
  return own.map(({ at }) => at).toSorted((x, y) => x - y);
}

test.each([
  [0.4, 1],
  [1.2, 0.1],
  [3, 3],
])('two scrapes that share their up, %d and %d s apart, leave the standby after a restart', async (a, b) => {
  const loops = [...background(), ...sharingUp([1, 1 + a], [7.5, 7.5 + b])];
  const { sent, stored } = await play({ seconds: 300, loops, stops: { a: [20, 33] } }, 2, NO_HANDOVERS);
  expect(kubeletTimes(stored, 100)).toEqual(kubeletTimes(sent.a, 100));
});

test.each([
  { a: [6, 13.1], b: [9.5, 11.6] },
  { a: [6, 13.1], b: [1, 3.1] },
  { a: [6, 11], b: [13.5, 14.5] },
])('a standby’s burst at $b is not added to the shared up of a replica that is back at $a', async ({ a, b }) => {
  const loops = [...background(), ...sharingUp(a, b)];
  const { sent, stored } = await play({ seconds: 300, loops, stops: { a: [90, 108] } }, 2, NO_HANDOVERS);
  const isUp = ({ labels }: Stored): boolean => labels['__name__'] === 'up';
  expect(kubeletTimes(stored.filter(isUp), 110)).toEqual(kubeletTimes(sent.a.filter(isUp), 110));
});

test.each([
  { a: [4.1, 6.4, 8.6], b: [1.6, 6.8, 11.2] },
  { a: [12.7, 13.8, 14.9], b: [0.9, 5.3, 5.7] },
])('the first round of scrapes at $a that share their up shows no interval, and so no hole', async ({ a, b }) => {
  const loops = a.map((phase, n): Loop => ({
    labels: { job: 'kubelet', instance: 'node' },
    every: 15,
    phases: { a: phase, b: b[n] ?? 0 },
    shows: () => [[`load_${n}`, {}, 1]],
  }));
  const { sent, stored } = await play({ seconds: 120, loops: [...background(), ...loops] });
  expect(kubeletTimes(named(stored, 'up'), 0)).toEqual(kubeletTimes(named(sent.a, 'up'), 0));
});

describe('series whose own timestamps take long steps', () => {
  const STEPS = [11, 19, 12, 20, 19, 10, 20, 20, 13];

  /** Returns the time of the last housekeeping of a container. */
  function readAt(pod: number, at: number): number {
    let last = -pod;
    for (let n = pod; last + (STEPS[n % STEPS.length] ?? 0) <= at; n++) last += STEPS[n % STEPS.length] ?? 0;
    return last;
  }

  function kubelet(isDown: (replica: string, at: number) => boolean): Loop {
    const linesAt = (at: number): readonly Line[] =>
      STEPS.map((_, pod) => ['cpu_seconds_total', { pod: `${pod}` }, 1000 + readAt(pod, at), readAt(pod, at)]);
    return {
      labels: { job: 'kubelet', instance: 'node' },
      every: 15,
      phases: { a: 3, b: 9.5 },
      shows: (replica, at) => (isDown(replica, at) ? 'down' : linesAt(at)),
    };
  }

  test.each<readonly [string, Loop, NonNullable<Pair['stops']>]>([
    ['restarts', kubelet(() => false), { a: [197, 222] }],
    ['restarts slowly', kubelet(() => false), { a: [184, 212] }],
    ['cannot reach the target', kubelet((replica, at) => replica === 'a' && at > 190 && at < 280), {}],
  ])('have no wider gap than a replica leaves if the elected one %s', async (_, loop, stops) => {
    const { sent, stored } = await play({ seconds: 360, loops: [...background(), loop], stops }, 2, NO_HANDOVERS);
    const widestOf = (samples: readonly Stored[]): number => widestGap(named(samples, 'cpu_seconds_total'));
    expect(widestOf(stored)).toBeLessThanOrEqual(widestOf(sent.b) + 7.5);
  });

  test('do not wait for an overtaken request after an outage of Tandem', async () => {
    const loops = [...background(), kubelet(() => false)];
    const { stored } = await play({ seconds: 360, loops, outage: [170, 192] }, 2, NO_HANDOVERS);
    const later = named(stored, 'cpu_seconds_total').filter(({ at }) => at > 200);
    expect(Math.max(...later.map(({ at, arrivedAt }) => arrivedAt - at))).toBeLessThan(25);
  });
});

test.each([200, 203, 206, 209, 212, 215])(
  'a rule that records the top three never has four series if the elected replica dies at %i s',
  async (diesAt) => {
    // The third place goes to another pod at every evaluation, and to a different one on each replica.
    const shows: Loop['shows'] = (replica, at) =>
      ['first', 'second', `${replica}-${Math.floor(at / 3) % 7}`].map((pod) => ['pod:queue:top3', { pod }, 1]);
    const loops = [...background(), { every: 3, phases: { a: 2.2, b: 1.8 }, hasUp: false, shows }];
    const { stored } = await play({ seconds: 330, loops, stops: { a: [diesAt, Infinity] } }, 2);
    const top = named(stored, 'pod:queue:top3');
    expect(secondsBetween(190, 320).filter((at) => instant(top, at, 'afterwards').length !== 3)).toEqual([]);
  },
);

test('the top three lose no member while the elected replica is silent, although the standby has other ones', async () => {
  const membersOf = (replica: string, at: number): readonly string[] => {
    if (at < 180) return ['x', 'y', 'z'];
    if (replica === 'a') return ['x', 'y', 'a'];
    return at < 200 ? ['x', 'y', 'b'] : ['x', 'c', 'b'];
  };
  const shows: Loop['shows'] = (replica, at) => membersOf(replica, at).map((pod) => ['pod:queue:top3', { pod }, 1]);
  const loops = [...background(), { every: 15, phases: { a: 7, b: 7 }, hasUp: false, shows }];
  const { stored } = await play({ seconds: 330, loops, stops: { a: [196, Infinity] } }, 2);
  const top = named(stored, 'pod:queue:top3');
  expect(secondsBetween(190, 320).filter((at) => instant(top, at, 'live').length < 3)).toEqual([]);
});

test.each([
  ['before it is elected', 211],
  ['after it is elected', 241],
])('a member of the top three that the standby lacks ends, although that picks it again %s', async (_, backAt) => {
  const thirdOf = (replica: string, at: number): string => (replica === 'a' || at >= backAt ? 'a' : 'b');
  const shows: Loop['shows'] = (replica, at) =>
    ['x', 'y', thirdOf(replica, at)].map((pod) => ['pod:queue:top3', { pod }, 1]);
  const loops = [...background(), { every: 3, phases: { a: 1, b: 1 }, hasUp: false, shows }];
  const { stored } = await play({ seconds: 330, loops, stops: { a: [201, Infinity] } }, 2);
  const top = named(stored, 'pod:queue:top3');
  expect(secondsBetween(190, 320).filter((at) => instant(top, at, 'afterwards').length !== 3)).toEqual([]);
});

test.each(Array.from({ length: testRuns(10) }, (_, n) => 1000 * testSeed() + n))(
  'the top three are three throughout a failover, although each evaluation picks others (seed %i)',
  async (seed) => {
    const random = new Random(seed);
    const pods = Array.from({ length: 10 }, (_, pod) => `${pod}`);
    const shows: Loop['shows'] = () =>
      random
        .shuffled(pods)
        .slice(0, 3)
        .map((pod) => ['pod:queue:top3', { pod }, 1]);
    const loops = [...background(), { every: 3, phases: phasesOf(random, 3), hasUp: false, shows }];
    const { stored } = await play({ seconds: 260, loops, stops: { a: [random.between(150, 165), Infinity] } });
    const top = named(stored, 'pod:queue:top3');
    expect(secondsBetween(140, 250).filter((at) => instant(top, at, 'afterwards').length !== 3)).toEqual([]);
  },
);
