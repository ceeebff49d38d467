import { describe, expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { throughService } from '../play/drivers.ts';
import { play, type Stored } from '../play/play.ts';
import { instant, named, secondsBetween, widestGap } from '../play/queries.ts';
import type { Line, Loop, Pair, Replica } from '../play/senders.ts';
import { background, phasesOf } from '../play/shapes.ts';
import { SETTINGS } from '../support/pipeline.ts';

const SEEDS = Array.from({ length: testRuns(8) }, (_, n) => 1000 * testSeed() + n);

test.each(SEEDS)('a live query does not notice that the elected replica dies (seed %i)', async (seed) => {
  const random = new Random(seed);
  const loops = Array.from({ length: 12 }, (_, n): Loop => ({
    labels: { job: 'web', instance: `pod-${n}` },
    every: 15,
    phases: phasesOf(random, 15),
    shows: (_replica, at) => ['requests_total', 'errors_total', 'app:load'].map((name) => [name, {}, Math.round(at)]),
  }));
  const diesAt = random.between(100_000, 115_000) / 1000;
  const pair = {
    seconds: 200,
    loops: [...background(), ...loops],
    shards: random.pick([1, 2, 5]),
    ...(seed % 2 === 0 && { guests: ['a', 'b'] as const }),
  };
  const { stored } = await play({ ...pair, stops: { a: [diesAt, Infinity] } }, random.between(1, 4));
  for (const series of new Set(stored.map((sample) => sample.series))) {
    const own = stored.filter((sample) => sample.series === series);
    const noticedAt = secondsBetween(80, 200).filter((now) => {
      const known = own.filter(({ arrivedAt, at }) => arrivedAt <= now && at > now - 60);
      const isFresh = now - (known.at(-1)?.at ?? 0) <= 35;
      // `rate(…[1m])` needs two samples.
      return !isFresh || known.length < 2;
    });
    expect({ series, noticedAt }).toEqual({ series, noticedAt: [] });
  }
});

test('the whole service stores the same samples at the same times as its processor alone', async () => {
  const pair = { seconds: 220, loops: background(), stops: { a: [100, 160] as const }, shards: 2 };
  const { sent, stored } = await play(pair, 2, SETTINGS, throughService());
  const hasWaited = ({ series, at, arrivedAt }: Stored): boolean =>
    sent.b.some((sample) => sample.series === series && sample.at === at && sample.arrivedAt < arrivedAt);
  expect(stored.some(hasWaited)).toBe(true);
  expect((await play(pair, 2)).stored).toEqual(stored);
});

/** An exporter that takes a reading every 10 s, and shows it with that time. Scrapes every 15 s skip each third one. */
function stamped(random: Random, isDown: (replica: Replica, at: number) => boolean): Loop {
  const line = (offset: number, at: number): Line => {
    const readAt = Math.floor((at - offset) / 10) * 10 + offset;
    return ['readings_total', { sensor: `s${offset}` }, 100 + readAt, readAt];
  };
  return {
    labels: { job: 'sensors', instance: 'hub' },
    every: 15,
    phases: phasesOf(random, 15),
    shows: (replica, at) => (isDown(replica, at) ? 'down' : [0, 3, 6].map((offset) => line(offset, at))),
  };
}

describe.each(['Prometheus', 'vmagent'])('series with timestamps of their own, sent by %s,', (sender) => {
  test.each<[string, Partial<Pair>, failsUntil: number]>([
    ['dies', { stops: { a: [150, Infinity] } }, 0],
    ['restarts', { stops: { a: [150, 155] } }, 0],
    ['is away for 25 s', { stops: { a: [150, 175] } }, 0],
    ['cannot scrape them for a while', {}, 200],
  ])('do not wait once the trouble is over, if the elected replica %s', async (_, event, failsUntil) => {
    for (const seed of SEEDS.slice(0, 3)) {
      const loop = stamped(new Random(seed), (replica, at) => replica === 'a' && at > 150 && at < failsUntil);
      const pair = { seconds: 340, loops: [...background(), loop], isVmagent: sender === 'vmagent', ...event };
      const readings = named((await play(pair)).stored, 'readings_total');
      expect(widestGap(readings)).toBeLessThanOrEqual(40);
      expect({ seed, late: readings.filter(({ at, arrivedAt }) => arrivedAt - at > 45) }).toEqual({ seed, late: [] });
    }
  });
});

const FAILOVER_SECONDS = 30;

/** Returns how many series a live query for a `topk(3, …)` finds at each second around a failover. */
async function topThreeOf(seed: number): Promise<readonly { at: number; tandem: number; plain: number }[]> {
  const random = new Random(seed);
  const pods = ['p', 'q', 'r', 's', 't', 'u', 'v', 'w'];
  const draw = (): readonly (readonly string[])[] =>
    Array.from({ length: 30 }, () => random.shuffled(pods).slice(0, 3));
  const tops = { a: draw(), b: draw() };
  const rule: Loop = {
    every: 15,
    phases: { a: 4.4, b: 6.6 },
    hasUp: false,
    shows: (replica, at) => tops[replica][Math.floor(at / 15)]?.map((pod) => ['pod:top3', { pod }, 1]),
  };
  const { sent, stored } = await play({ seconds: 330, loops: [...background(), rule], stops: { a: [206, Infinity] } });
  const electedAt = (sent.a.at(-1)?.arrivedAt ?? NaN) + FAILOVER_SECONDS;
  const tandem = named(stored, 'pod:top3');
  const plain = named([...sent.a, ...sent.b.filter(({ arrivedAt }) => arrivedAt >= electedAt)], 'pod:top3');
  return secondsBetween(200, 320).map((at) => ({
    at,
    tandem: instant(tandem, at, 'live').length,
    plain: instant(plain, at, 'live').length,
  }));
}

test.each(SEEDS)('the top three of a rule are never more than behind a plain tracker (seed %i)', async (seed) => {
  const tooMany = (await topThreeOf(seed)).filter(({ tandem }) => tandem > 3);
  expect(tooMany.filter(({ tandem, plain }) => tandem > plain)).toEqual([]);
});
