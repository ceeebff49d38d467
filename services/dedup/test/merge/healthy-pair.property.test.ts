// The oracle is the plain way: the elected replica's requests without the replica label.
import { setMaxListeners } from 'node:events';

import { expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { NO_HANDOVERS, play, type Stored } from '../play/play.ts';
import type { Loop, Pair, Sent } from '../play/senders.ts';
import { background, CHANGING, LASTING } from '../play/shapes.ts';
import { SETTINGS } from '../support/pipeline.ts';

// The simulated log adds an abort listener for each wait.
setMaxListeners(0);

const SHAPES = Object.values({ ...LASTING, ...CHANGING });
const INTERVALS = [5, 10, 15, 15, 30, 30, 60, 120, 600];
/** Dedup decides once a second. */
const TICK = 1.1;
/** The parts of one scrape arrive within a batch deadline of each other. */
const DEADLINE = 5;
/** A pair that sends rarely may fail over before it has shown its pace, which would change the oracle. */
const PATIENT = { ...NO_HANDOVERS, elections: { ...NO_HANDOVERS.elections, failoverTimeoutMs: 1_500_000 } };

const isBackground = ({ labels }: Loop): boolean => labels?.['job'] === 'background';

function pairOf(seed: number): Pair {
  const random = new Random(seed);
  const loops = Array.from({ length: random.between(1, 5) }, (_, n): readonly Loop[] =>
    (n === 0 ? (SHAPES[seed % SHAPES.length] ?? random.pick(SHAPES)) : random.pick(SHAPES))(
      random.fork(),
      n,
      random.pick(INTERVALS),
    ),
  ).flat();
  const slowest = Math.max(...loops.map(({ every }) => every));
  const isBusy = slowest <= 120 && random.chance(0.7);
  const fastest = Math.min(...loops.map(({ every }) => every));
  const kept = isBusy || fastest === slowest ? loops : loops.filter(({ every }) => every >= slowest / 10);
  // A replica that sends nothing at all has failed, as far as anybody can tell.
  const always = isBusy ? background() : LASTING['a plain target'](random.fork(), 9, slowest);
  // Several queues of vmagent would overtake each other, and the plain way would lose samples.
  const sender = seed % 2 === 1 ? { isVmagent: true } : { shards: random.pick([1, 2, 4]) };
  return { seconds: 400 + 5 * slowest, loops: [...always, ...kept], ...sender };
}

/**
 * Returns how long a sample may take. A stale marker can have to wait: for the rest of its scrape, which shows
 * whether that has failed, and if so for the standby's next scrape.
 */
function allowedDelay({ value, labels }: Sent, { loops, shards = 1, isVmagent }: Pair): number {
  // Prometheus does not send a timestamp twice, so one that the source has skipped looks like a missed scrape.
  if (labels['__name__'] === 'leaf' && isVmagent !== true) return DEADLINE + TICK;
  if (value !== 'stale') return 0;
  const failing = loops.find((loop) => loop.labels?.['job'] === labels['job'] && labels['job']?.startsWith('down'));
  if (failing !== undefined) return failing.every + DEADLINE + TICK;
  return shards > 1 ? DEADLINE + TICK : 0;
}

const text = ({ series, at, value }: Stored): string => `${series} ${at} ${value}`;

const SEEDS = Array.from({ length: testRuns(36) }, (_, n) => 1000 * testSeed() + n);

/** These pairs break the promise. Each test fails once its pair keeps it, and the seed then leaves this list. */
const BROKEN = new Map([
  [1006, 'gets a stale marker for the up of a pod that failed a scrape before it was removed'],
  [1011, "lacks vmagent's stale markers for series with timestamps of their own"],
  [1022, 'gets samples of the standby beside two scrapes that share their up'],
]);

test.each(SEEDS.filter((seed) => !BROKEN.has(seed)))(
  'the store gets what the elected replica of healthy pair %i sent, and at once',
  expectUntouched,
);

test.failing.each([...BROKEN])('a known fault: the store behind healthy pair %i %s', (seed) => expectUntouched(seed));

async function expectUntouched(seed: number): Promise<void> {
  const pair = pairOf(seed);
  const { sent, stored } = await play(pair, 1 + (seed % 3), pair.loops.some(isBackground) ? SETTINGS : PATIENT);
  const arrivals = new Map(stored.map((sample) => [text(sample), sample.arrivedAt]));
  const known = new Set(sent.a.map(text));
  expect(stored.map(text).filter((sample) => !known.has(sample))).toEqual([]);
  expect(arrivals.size).toBe(stored.length);
  const end = sent.a.at(-1)?.arrivedAt ?? 0;
  const late = sent.a.filter((sample) => {
    const dueAt = sample.arrivedAt + allowedDelay(sample, pair);
    return dueAt <= Math.max(end, sample.arrivedAt) && (arrivals.get(text(sample)) ?? Infinity) > dueAt;
  });
  expect(
    late.map((sample) => `${text(sample)}: sent at ${sample.arrivedAt}, stored at ${arrivals.get(text(sample))}`),
  ).toEqual([]);
}

test.each(SEEDS.slice(0, testRuns(3)))('healthy pair %i passes untouched through an outage of Tandem', async (seed) => {
  const random = new Random(seed);
  const loops = Object.values(LASTING).flatMap((shape, n) => shape(random.fork(), n, random.pick([15, 30])));
  const outage = [130, 130 + random.pick([20, 100, 200])] as const;
  const { sent, stored } = await play({ seconds: outage[1] + 90, loops: [...background(), ...loops], outage }, 2);
  expect(stored.map(text).toSorted()).toEqual(sent.a.map(text).toSorted());
});
