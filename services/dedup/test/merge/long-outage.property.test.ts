// After a long outage, half an hour of samples arrives within a minute. Whatever waits for a decision meanwhile falls
// far behind the rest, and must still come out.

import { afterAll, expect, test } from '@jest/globals';
import { entryOf } from '@tandem/runtime/maps';
import { Excuses, Random, testRuns, testSeed } from '@tandem/testing';

import { play } from '../play/play.ts';
import type { Loop, Pair, Sample } from '../play/senders.ts';
import { background, CHANGING, LASTING } from '../play/shapes.ts';

const SHAPES = Object.values({ ...LASTING, ...CHANGING });

/** With these seeds the standby is elected while its backlog is ahead, or a series ends while it still waits. */
const RARE_SEEDS = [8193, 9044, 9047, 10_317, 10_398];
/** With these seeds every hole is filled. With any other the floor has to hold, and what is lacking above it is counted. */
const GAPLESS_SEEDS = new Set([...RARE_SEEDS, 1000, 1001, 1002, 1003]);
/** With this seed a series comes to count as new while its stale marker waits. */
const FORGOTTEN_SEED = 11_259;
/** With this seed the standby is elected when the replicas have had a rule's result at different times. */
const DISAGREEING_SEED = 80_491_284_014;
const NEW_SEEDS = Array.from({ length: testRuns(4) }, (_, n) => 1000 * testSeed() + n);
const SEEDS = [...new Set([...GAPLESS_SEEDS, FORGOTTEN_SEED, DISAGREEING_SEED, ...NEW_SEEDS])];

/** Returns a pair, and the time from which its elected replica misses two scrapes of each target, if it does. */
function storyOf(random: Random, every: number): { readonly pair: Pair; readonly missesAt: number | undefined } {
  const from = random.between(100, 200);
  const until = from + 60 * random.pick([5, 12, 30]);
  const missesAt = random.between(from, until);
  const fault = random.pick(['none', 'down', 'skipped'] as const);
  const missing = (loop: Loop): Loop => {
    const isMissed = (replica: string, at: number): boolean =>
      replica === 'a' && at >= missesAt && at < missesAt + 2 * every;
    if (fault === 'none' || loop.labels === undefined) return loop;
    return { ...loop, shows: (replica, at) => (isMissed(replica, at) ? fault : loop.shows(replica, at)) };
  };
  const loops = [0, 1, 2].flatMap((n) => random.pick(SHAPES)(random.fork(), n, every)).map(missing);
  const sender = { shards: random.pick([1, 2, 3]), isVmagent: random.next() < 0.5 };
  return {
    pair: { seconds: until + 400, loops: [...background(), ...loops], outage: [from, until], ...sender },
    missesAt: fault === 'none' ? undefined : missesAt,
  };
}

function timesBySeries(samples: readonly Sample[]): ReadonlyMap<string, readonly number[]> {
  const times = new Map<string, number[]>();
  for (const { series, at, value } of samples) if (value !== 'stale') entryOf(times, series, () => []).push(at);
  return times;
}

const excuses = new Excuses();
afterAll(() => excuses.print('the long outages'));

test.each(SEEDS)('what both replicas have scraped during a long outage is stored once (seed %i)', async (seed) => {
  const random = new Random(seed);
  const every = random.pick([15, 30, 60]);
  const { pair, missesAt } = storyOf(random, every);
  const { sent, stored } = await play(pair, random.pick([1, 3, 7]));
  const ofStandby = timesBySeries(sent.b);
  const inStore = timesBySeries(stored);
  const findings: string[] = [];
  for (const [series, times] of timesBySeries(sent.a)) {
    const theirs = ofStandby.get(series) ?? [];
    const output = inStore.get(series) ?? [];
    // Timestamps of a series' own can be further apart than its scrapes.
    const isNear = (others: readonly number[], at: number): boolean =>
      others.some((other) => Math.abs(other - at) <= Math.max(every, 30));
    const owed = times.filter((at) => at > 60 && at < pair.seconds - 200 && isNear(theirs, at));
    const lost = owed.filter((at) => !isNear(output, at));
    // A change of replica ends the series that the new one lacks, and no other may then begin before it.
    const isBesideFill = lost.length <= 2 && lost.every((at) => Math.abs(at - (missesAt ?? Infinity)) < 5 * every);
    if (isBesideFill) excuses.add('a first sample of a series beside a fill', lost.length);
    else if (!GAPLESS_SEEDS.has(seed)) excuses.add('a sample that a plain tracker lacks too', lost.length);
    else findings.push(`${series} lacks ${lost.length} samples from ${lost[0]} s to ${lost.at(-1)} s`);
    // The replicas can have a rule's result at different times, and the store gets it from one and then from the other.
    const scrapes = Math.max(theirs.length, times.length + theirs.filter((at) => !isNear(times, at)).length);
    // Each change of replica can bring the next sample forward by half an interval.
    if (output.length > 1.1 * scrapes + 3) findings.push(`${series} is doubled`);
    if (output.some((at, n) => at <= (output[n - 1] ?? -Infinity))) findings.push(`${series} is out of order`);
  }
  expect(findings).toEqual([]);
});
