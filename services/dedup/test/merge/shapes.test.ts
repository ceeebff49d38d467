// The elected replica restarts, dies or misses scrapes while the standby scrapes everything. The store must have no gap,
// for each kind of target and rule in play/shapes.ts.

import { describe, expect, test } from '@jest/globals';
import { Random, testSeed } from '@tandem/testing';

import { NO_HANDOVERS, play, type Played, type Stored } from '../play/play.ts';
import { instant, named, secondsBetween, widestGap } from '../play/queries.ts';
import type { Loop, Pair } from '../play/senders.ts';
import { background, containers, LASTING } from '../play/shapes.ts';

type Fault = (loops: readonly Loop[], from: number, every: number) => Omit<Pair, 'seconds'>;

function missing(how: 'down' | 'skipped', scrapes: number): Fault {
  return (loops, from, every) => ({
    loops: loops.map((loop) => {
      // A rule is evaluated or not, but does not fail for one replica alone.
      const shown = loop.labels === undefined ? 'skipped' : how;
      const isMissed = (replica: string, at: number): boolean =>
        replica === 'a' && at >= from && at < from + scrapes * every;
      return { ...loop, shows: (replica, at) => (isMissed(replica, at) ? shown : loop.shows(replica, at)) };
    }),
  });
}

const FAULTS: Readonly<Record<string, Fault>> = {
  'restarts for 12 s': (loops, from) => ({ loops, stops: { a: [from, from + 12] } }),
  dies: (loops, from) => ({ loops, stops: { a: [from, Infinity] } }),
  'fails one scrape': missing('down', 1),
  'fails six scrapes': missing('down', 6),
  'skips three scrapes': missing('skipped', 3),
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
  const every = random.pick([5, 15, 15, 30]);
  const from = 200 + random.between(0, 30);
  const pair = FAULTS[fault]?.(LASTING[shape](random, 0, every), from, every);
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

test("a failed scrape is filled although a standby has just filled its neighbour's at the same moment", async () => {
  expect(await gapsOf('fails one scrape', 'several scrapes with one job and instance', 9_152_678)).toEqual([]);
});
