import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { Excuses, mostLapses, Random, testRuns, testSeed } from '@tandem/testing';

import { play, type Stored } from '../play/play.ts';
import type { Loop } from '../play/senders.ts';
import { background, LASTING } from '../play/shapes.ts';
import { type HealthyRun, type HealthyVerdict, judgeHealthy, playHealthy, text } from './healthy-pair.ts';

const SEEDS = Array.from({ length: testRuns(36) }, (_, n) => 1000 * testSeed() + n);

/** These seeds give rare timings that dedup could take for a missed scrape, such as two slow jobs writing one `up`. */
const RARE_SEEDS = [
  1073, 1138, 1186, 1256, 1362, 1439, 1539, 1612, 2211, 31_337_002_025, 31_337_002_076, 31_337_002_125, 73_418_206_037,
  73_418_206_123, 20_270_211_020, 20_270_317_030, 9_152_678_042, 75_963_468_074, 63_682_782_062,
];

/** The test accepts a late sample in this share of the new pairs. With the few pairs of CI, that rounds down to none. */
const LATE_SHARE = 0.02;

const excuses = new Excuses();
afterAll(() => excuses.print('the healthy pairs'));

async function verdictOf(seed: number): Promise<HealthyVerdict> {
  const verdict = judgeHealthy(await playHealthy(seed));
  excuses.addEach(verdict.excused);
  return verdict;
}

test.each(RARE_SEEDS)('the store gets what the elected replica of healthy pair %i sent, and at once', async (seed) => {
  expect((await verdictOf(seed)).departures).toEqual([]);
});

describe('a new healthy pair', () => {
  /**
   * Dedup can mistake a sender that writes every 15 s for one that sends a backlog. If a series then skips a sample,
   * dedup holds its next one for up to 15 s.
   */
  const late: number[] = [];

  test.each(SEEDS)('%i has what its elected replica sent at the store, within the floor', async (seed) => {
    const { departures, belowFloor } = await verdictOf(seed);
    expect(belowFloor).toEqual([]);
    if (departures.length > 0) late.push(seed);
  });

  test('nearly always has it there at once', () => {
    excuses.add('a pair with a sample that is late within the floor', late.length);
    expect(late.slice(mostLapses(LATE_SHARE, SEEDS.length))).toEqual([]);
  });
});

const OUTAGES = SEEDS.slice(0, testRuns(1)).flatMap((seed) =>
  [20, 100, 200, 340, 400].map((seconds) => [seed, seconds] as const),
);

test.each(OUTAGES)('healthy pair %i passes untouched through an outage of Tandem of %i s', async (seed, seconds) => {
  const random = new Random(seed);
  const loops = Object.values(LASTING).flatMap((shape, n) => shape(random.fork(), n, random.pick([15, 30])));
  const outage = [130, 130 + seconds] as const;
  const { sent, stored } = await play({ seconds: outage[1] + 90, loops: [...background(), ...loops], outage }, 2);
  expect(stored.map(text).toSorted()).toEqual(sent.a.map(text).toSorted());
});

describe('the judge of a healthy pair', () => {
  /** This target fails once, so its samples have the longest waits that the judge allows. */
  const failing: Loop = {
    labels: { job: 'down', instance: 'host' },
    every: 15,
    phases: { a: 1, b: 8 },
    shows: (_, at) => (at >= 60 && at < 75 ? 'down' : [['requests_total', {}, at]]),
  };
  const pair = { seconds: 150, loops: [...background(), failing] };
  let run: HealthyRun;
  beforeAll(async () => {
    run = { pair, ...(await play(pair)) };
  });

  type Damage = (sample: Stored) => readonly Stored[];
  const judgeWith = (damage: Damage): HealthyVerdict => {
    const stored = run.stored.flatMap((one) => (one.labels['__name__'] === 'requests_total' ? damage(one) : one));
    return judgeHealthy({ ...run, stored });
  };
  const lateBy =
    (seconds: number): Damage =>
    (one) => [one.at === 31 ? { ...one, arrivedAt: one.arrivedAt + seconds } : one];

  test.each<[string, Damage, readonly string[]]>([
    ['nothing in a whole run', (one) => [one], []],
    ['a lost scrape', (one) => (one.at === 31 ? [] : [one]), ['missing']],
    ['a lost marker', (one) => (one.value === 'stale' ? [] : [one]), ['missing']],
    ['a series that comes twice', (one) => [one, one], ['twice']],
    ['a series under a second name', (one) => [one, { ...one, series: 'copy' }], ['not sent']],
    [
      'a rate that is 5 % off',
      (one) => [one.value === 'stale' ? one : { ...one, value: 1.05 * one.value }],
      ['not sent', 'missing'],
    ],
    ['a sample that waits too long', lateBy(7), ['late by 7.0 s']],
  ])('finds %s', (_, damage, kinds) => {
    const found = judgeWith(damage).departures.map((departure) => departure.split(':')[0]);
    expect([...new Set(found)]).toEqual(kinds);
  });

  test('tells a delay within the floor from a longer one', () => {
    expect([7, 16].map((seconds) => judgeWith(lateBy(seconds)).belowFloor.length)).toEqual([0, 1]);
  });

  test('counts a wait that it allows', () => {
    const { departures, excused } = judgeWith(lateBy(5));
    expect(departures).toEqual([]);
    expect(excused).toHaveLength(judgeHealthy(run).excused.length + 1);
  });
});
