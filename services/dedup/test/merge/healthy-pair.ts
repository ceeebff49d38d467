// The oracle is the plain way: the elected replica's requests without the replica label.
import { Random } from '@tandem/testing';

import { NO_HANDOVERS, play, type Played, type Stored } from '../play/play.ts';
import type { Loop, Pair, Sent } from '../play/senders.ts';
import { background, CHANGING, LASTING } from '../play/shapes.ts';
import { SETTINGS } from '../support/pipeline.ts';

const SHAPES = Object.values({ ...LASTING, ...CHANGING });
const INTERVALS = [5, 10, 15, 15, 30, 30, 60, 120, 600];
/** Dedup decides once a second. */
const TICK = 1.1;
/** The parts of one scrape arrive within a batch deadline of each other. */
const DEADLINE = 5;
/** The floor lets a sample come this much later than behind a plain tracker. */
const FLOOR = 15;
/** A pair that sends rarely may fail over before it has shown its pace, which would change the oracle. */
const PATIENT = { ...NO_HANDOVERS, elections: { ...NO_HANDOVERS.elections, failoverTimeoutMs: 1_500_000 } };

export interface HealthyRun extends Pick<Played, 'sent' | 'stored'> {
  readonly pair: Pair;
}

export interface HealthyVerdict {
  /** Each way in which the store's samples differ from the elected replica's. */
  readonly departures: readonly string[];
  /** Where the store is worse off than the floor allows: a sample is missing, extra, or later than `floorOf` says. */
  readonly belowFloor: readonly string[];
  /** One reason for each sample that was allowed to wait. */
  readonly excused: readonly string[];
}

interface Departure {
  readonly fate: string;
  readonly sample: Stored;
  readonly isWithinFloor?: boolean;
}

interface AllowedWait {
  readonly seconds: number;
  readonly reason: string;
}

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
 * Returns how long a sample may wait, if at all. A stale marker can have to wait: for the rest of its scrape, which shows
 * whether that has failed, and if so for the standby's next scrape.
 */
function allowedWait({ value, labels }: Sent, { loops, shards = 1, isVmagent }: Pair): AllowedWait | undefined {
  const seconds = DEADLINE + TICK;
  // If a federated server shows one timestamp twice, Prometheus drops the copy. Dedup sees a hole, and awaits the standby.
  if (labels['__name__'] === 'leaf' && isVmagent !== true)
    return { seconds, reason: 'a federated sample waits after a repeated timestamp' };
  const failing = failingLoopOf(labels, loops);
  if (failing !== undefined) {
    return value === 'stale'
      ? { seconds: failing.every + seconds, reason: "a failed scrape's marker waits for the standby" }
      : { seconds, reason: 'a sample waits behind a failed scrape' };
  }
  return value === 'stale' && shards > 1 ? { seconds, reason: 'a marker waits for the rest of its scrape' } : undefined;
}

function failingLoopOf({ job }: Sent['labels'], loops: readonly Loop[]): Loop | undefined {
  return job?.startsWith('down') === true ? loops.find((loop) => loop.labels?.['job'] === job) : undefined;
}

/** Returns how many seconds dedup may delay a sample. It may hold a failed scrape's stale marker one interval longer. */
function floorOf({ value, labels }: Sent, { loops }: Pair): number {
  return FLOOR + (value === 'stale' ? (failingLoopOf(labels, loops)?.every ?? 0) : 0);
}

export const text = ({ series, at, value }: Stored): string => `${series} ${at} ${value}`;

export async function playHealthy(seed: number): Promise<HealthyRun> {
  const pair = healthyPair(seed);
  const { sent, stored } = await play(pair, 1 + (seed % 3), pair.loops.some(isBackground) ? SETTINGS : PATIENT);
  return { pair, sent, stored };
}

export function judgeHealthy({ pair, sent, stored }: HealthyRun): HealthyVerdict {
  const known = new Set(sent.a.map(text));
  const arrivals = new Map<string, number>();
  const departures: Departure[] = [];
  for (const sample of stored) {
    if (!known.has(text(sample))) departures.push({ fate: 'not sent', sample });
    if (arrivals.has(text(sample))) departures.push({ fate: 'twice', sample });
    arrivals.set(text(sample), sample.arrivedAt);
  }
  const end = sent.a.at(-1)?.arrivedAt ?? 0;
  const excused: string[] = [];
  for (const sample of sent.a) {
    const storedAt = arrivals.get(text(sample));
    if (storedAt !== undefined && storedAt <= sample.arrivedAt) continue;
    const wait = allowedWait(sample, pair);
    const dueAt = sample.arrivedAt + (wait?.seconds ?? 0);
    if (storedAt === undefined) {
      const mayStillCome = dueAt > end && !stored.some(({ series, at }) => series === sample.series && at > sample.at);
      if (mayStillCome) excused.push('the play ends while a sample may wait');
      else departures.push({ fate: 'missing', sample });
    } else if (wait !== undefined && storedAt <= dueAt) excused.push(wait.reason);
    else {
      const delay = storedAt - sample.arrivedAt;
      departures.push({ fate: `late by ${delay.toFixed(1)} s`, sample, isWithinFloor: delay <= floorOf(sample, pair) });
    }
  }
  const belowFloor = departures.filter(({ isWithinFloor }) => isWithinFloor !== true);
  return { departures: summaryOf(departures), belowFloor: summaryOf(belowFloor), excused };
}

/** Returns one line for the samples of a metric that share a fate, such as `missing: up of j1, 2 from 15 to 30 s`. */
function summaryOf(departures: readonly Departure[]): readonly string[] {
  const times = new Map<string, readonly number[]>();
  for (const { fate, sample } of departures) {
    const { __name__: metric, job = 'no job' } = sample.labels;
    const kind = `${fate}: ${metric} of ${job}`;
    times.set(kind, [...(times.get(kind) ?? []), sample.at]);
  }
  return Array.from(times, ([kind, all]) => `${kind}, ${all.length} from ${Math.min(...all)} to ${Math.max(...all)} s`);
}
