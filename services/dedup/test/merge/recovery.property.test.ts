// A scrape target goes down while the elected replica is not scraping it, as when the node of both is rebooted.

import { expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { NO_HANDOVERS, play, type Stored } from '../play/play.ts';
import { instant, named, secondsBetween } from '../play/queries.ts';
import type { Loop } from '../play/senders.ts';
import { background } from '../play/shapes.ts';

const SEEDS = Array.from({ length: testRuns(15) }, (_, n) => 1000 * testSeed() + n);
/** The elected replica's first good scrape does not wait for an earlier one that is still in the standby's queue. */
const BATCH_DEADLINE = 5;

function isPresent(samples: readonly Stored[], at: number): boolean {
  return instant(named(samples, 'size'), at, 'afterwards').length > 0;
}

test.each(SEEDS)('a query finds a series in the store if it does in both replicas, seed %i', async (seed) => {
  const random = new Random(seed);
  const every = random.pick([5, 15, 15, 30, 60]);
  const stopsAt = 4 * every + random.between(60, 90);
  const downAt = stopsAt + random.between(0, 2 * every) - every / 2;
  const upAt = downAt + random.pick([1, 1, 2, 4]) * every;
  const target: Loop = {
    labels: { job: 'app', instance: 'host' },
    every,
    phases: { a: random.between(0, 10 * every) / 10, b: random.between(0, 10 * every) / 10 },
    hasUp: random.pick([true, true, false]),
    shows: (_replica, at) => (at > downAt && at <= upAt ? 'down' : [['size', {}, at]]),
  };
  const until = Math.round(upAt + 2 * every);
  const pair = {
    seconds: until + 170,
    loops: [...background(), target],
    isVmagent: random.pick([true, false]),
    stops: { a: [stopsAt, stopsAt + random.pick([12, 24, 40, 90, Infinity])] as const },
  };
  const { sent, stored } = await play(pair, 2, random.pick([true, false]) ? NO_HANDOVERS : undefined);
  const owed = secondsBetween(stopsAt, until).filter((at) => isPresent(sent.a, at) && isPresent(sent.b, at));
  expect(owed.filter((at) => !isPresent(stored, at)).length).toBeLessThanOrEqual(BATCH_DEADLINE);
});
