// The oracle is the plain way: the elected replica's requests without the replica label.
import { Random } from '@tandem/testing';

import { NO_HANDOVERS, play, type Stored } from '../play/play.ts';
import type { Loop, Pair, Sent } from '../play/senders.ts';
import { background, CHANGING, LASTING } from '../play/shapes.ts';
import { SETTINGS } from '../support/pipeline.ts';

const SHAPES = Object.values({ ...LASTING, ...CHANGING });
const INTERVALS = [5, 10, 15, 15, 30, 30, 60, 120, 600];
/** Dedup decides once a second. */
const TICK = 1.1;
/** The parts of one scrape arrive within a batch deadline of each other. */
const DEADLINE = 5;
/** A pair that sends rarely may fail over before it has shown its pace, which would change the oracle. */
const PATIENT = { ...NO_HANDOVERS, elections: { ...NO_HANDOVERS.elections, failoverTimeoutMs: 1_500_000 } };

const isBackground = ({ labels }: Loop): boolean => labels?.['job'] === 'background';

export function healthyPair(seed: number): Pair {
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
  // If a federated server shows one timestamp twice, Prometheus drops the copy. Dedup sees a hole, and awaits the standby.
  if (labels['__name__'] === 'leaf' && isVmagent !== true) return DEADLINE + TICK;
  const failing = loops.find((loop) => loop.labels?.['job'] === labels['job'] && labels['job']?.startsWith('down'));
  // The sample after a failed scrape cannot overtake its marker.
  if (failing !== undefined) return (value === 'stale' ? failing.every : 0) + DEADLINE + TICK;
  if (value !== 'stale') return 0;
  return shards > 1 ? DEADLINE + TICK : 0;
}

export const text = ({ series, at, value }: Stored): string => `${series} ${at} ${value}`;

/** Plays the pair of a seed, and describes each way in which the store's samples differ from the elected replica's. */
export async function departuresOf(seed: number): Promise<readonly string[]> {
  const pair = healthyPair(seed);
  const { sent, stored } = await play(pair, 1 + (seed % 3), pair.loops.some(isBackground) ? SETTINGS : PATIENT);
  const known = new Set(sent.a.map(text));
  const arrivals = new Map<string, number>();
  const departures: string[] = [];
  for (const sample of stored) {
    if (!known.has(text(sample))) departures.push(`not sent: ${text(sample)}`);
    if (arrivals.has(text(sample))) departures.push(`twice: ${text(sample)}`);
    arrivals.set(text(sample), sample.arrivedAt);
  }
  const end = sent.a.at(-1)?.arrivedAt ?? 0;
  for (const sample of sent.a) {
    const dueAt = sample.arrivedAt + allowedDelay(sample, pair);
    const storedAt = arrivals.get(text(sample));
    if (dueAt > Math.max(end, sample.arrivedAt) || (storedAt ?? Infinity) <= dueAt) continue;
    const fate = storedAt === undefined ? 'missing' : `late by ${(storedAt - sample.arrivedAt).toFixed(1)} s`;
    departures.push(`${fate}: ${text(sample)}`);
  }
  return departures;
}
