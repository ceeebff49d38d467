import type { Random } from './random.ts';
import { faultsOf, rangeAt, type Replica, type SeriesTruth, type Target, type TimeRange } from './world.ts';

/** A sample as a replica stores it. */
export interface Sample {
  /** The series as `name{target}`. */
  readonly series: string;
  /** The timestamp in world time, by the replica's clock. */
  readonly timestampMs: number;
  readonly value: number;
  readonly stale: boolean;
  /** The true time of the scrape. */
  readonly realMs: number;
  /** This is set if the sample is out of order. */
  readonly late?: true;
}

interface Environment {
  readonly durationMs: number;
  readonly outages: readonly TimeRange[];
}

/** Simulates a replica's scrapes and queues across restarts, and returns the requests that reach ingest. */
export function simulateReplica(
  replica: Replica,
  targets: readonly Target[],
  environment: Environment,
  random: Random,
): readonly Arrival[] {
  const arrivals: Arrival[] = [];
  for (const life of lifetimesOf(replica)) {
    const untilMs = Math.min(life.untilMs, environment.durationMs);
    const samples = targets.flatMap((target) => scrape(replica, target, { ...life, untilMs }, random));
    samples.sort((x, y) => x.realMs - y.realMs);
    for (let shard = 0; shard < replica.shards; shard++) {
      const queue = samples.filter(({ series }) => shardOf(series) % replica.shards === shard);
      const sent = new QueueShard({ replica, shard, life, environment, random }).send(queue);
      arrivals.push(...sent.map((arrival) => ({ ...arrival, atMs: slowedDown(replica, arrival.atMs) })));
    }
  }
  return arrivals;
}

/** Delays an arrival time if the replica has a slow link. */
function slowedDown(replica: Replica, atMs: number): number {
  const [link] = faultsOf(replica, 'slow-link');
  return link === undefined || atMs < link.fromMs ? atMs : link.fromMs + Math.round((atMs - link.fromMs) * link.factor);
}

/** Returns the periods from each start to the next crash. */
function lifetimesOf(replica: Replica): readonly TimeRange[] {
  const lives: TimeRange[] = [];
  let fromMs = replica.startsAtMs;
  for (const crash of faultsOf(replica, 'crash')) {
    lives.push({ fromMs, untilMs: crash.fromMs });
    fromMs = crash.untilMs;
  }
  return fromMs === Infinity ? lives : [...lives, { fromMs, untilMs: Infinity }];
}

function shardOf(series: string): number {
  return Buffer.from(series).reduce((sum, byte) => (Math.imul(sum, 31) + byte) >>> 0, 7);
}

/** Scrapes a target for one process lifetime. A series that disappears gets a stale marker. */
function scrape(replica: Replica, target: Target, life: TimeRange, random: Random): readonly Sample[] {
  const samples: Sample[] = [];
  const present = new Set<string>();
  const isThere = visibilityOf(replica, target);
  for (const [n, realMs] of scrapeTimes(replica, target, life, random).entries()) {
    const { reached, known } = isThere(realMs);
    for (const truth of target.series) {
      const series = `${truth.name}{${target.name}}`;
      if (truth.kind === 'late') {
        if (reached) samples.push(...lateSamples(truth, series, n, realMs, target, replica));
        continue;
      }
      const value = known ? exposed(truth, realMs, reached) : undefined;
      if (value === undefined && !present.delete(series)) continue;
      if (value !== undefined) present.add(series);
      const timestampMs = clockAt(replica, realMs);
      samples.push({ series, timestampMs, value: value ?? NaN, stale: value === undefined, realMs });
    }
  }
  return samples;
}

function clockAt({ clockOffsetMs, clockJump }: Replica, realMs: number): number {
  return realMs + clockOffsetMs + (rangeAt(clockJump === undefined ? [] : [clockJump], realMs)?.aheadMs ?? 0);
}

/** Returns a function that reports whether the replica has discovered the target and can reach it. */
function visibilityOf(replica: Replica, { name }: Target): (realMs: number) => { reached: boolean; known: boolean } {
  const lost = faultsOf(replica, 'lost-target').filter(({ target }) => target === name);
  const missing = faultsOf(replica, 'missing-target').filter(({ target }) => target === name);
  return (realMs) => {
    const known = rangeAt(missing, realMs) === undefined;
    return { known, reached: known && rangeAt(lost, realMs) === undefined };
  };
}

/** Returns a current sample at every second scrape, and also the two skipped ones at every fourth. */
function lateSamples(
  truth: SeriesTruth,
  series: string,
  n: number,
  realMs: number,
  target: Target,
  replica: Replica,
): readonly Sample[] {
  if (n % 2 === 1) return [];
  const at = (back: number): Omit<Sample, 'late'> => {
    const ms = realMs - back * target.intervalMs;
    return { series, timestampMs: ms + replica.clockOffsetMs, value: truth.valueAt(ms) ?? 0, stale: false, realMs };
  };
  if (n < 4 || n % 4 !== 0) return [at(0)];
  return [at(0), { ...at(3), late: true }, { ...at(1), late: true }];
}

function exposed(truth: SeriesTruth, realMs: number, reached: boolean): number | undefined {
  if (truth.kind === 'up') return reached ? 1 : 0;
  return reached ? truth.valueAt(realMs) : undefined;
}

function scrapeTimes(replica: Replica, target: Target, life: TimeRange, random: Random): readonly number[] {
  const { intervalMs, name } = target;
  const pauses = faultsOf(replica, 'pause');
  const times: number[] = [];
  const phase = replica.phases.get(name) ?? 0;
  const first = phase + Math.ceil((life.fromMs - phase) / intervalMs) * intervalMs;
  for (let at = first; at < life.untilMs; at += intervalMs) {
    const pause = rangeAt(pauses, at);
    if (pause === undefined) times.push(at + random.int(0, replica.jitterMs));
    else if (
      pause.scrapesAtOnce &&
      at + intervalMs >= pause.untilMs &&
      at + intervalMs - pause.untilMs > intervalMs / 4
    )
      times.push(pause.untilMs);
  }
  return times;
}

export function sampleText({ series, timestampMs }: Pick<Sample, 'series' | 'timestampMs'>): string {
  return `${series}@${timestampMs / 1000}`;
}

/** A request as it reaches the log. Retries have the same samples. */
export interface Arrival {
  readonly atMs: number;
  readonly shard: number;
  /** The attempt, counted from 1. */
  readonly attempt: number;
  readonly samples: readonly Sample[];
}

interface QueueShardOptions {
  readonly replica: Replica;
  readonly shard: number;
  /** The period from the start of the process to its crash. */
  readonly life: TimeRange;
  readonly environment: Environment;
  readonly random: Random;
}

/** The time from a scrape to the queue. */
const TO_QUEUE_MS = 20;
const MAX_BACKOFF_MS = 5000;
/** At most this many responses to one request are lost. */
const MAX_LOST = 3;

/** A shard of a remote-write queue. It sends one request at a time and retries until it gets a response. */
class QueueShard {
  readonly #options: QueueShardOptions;
  readonly #arrivals: Arrival[] = [];

  constructor(options: QueueShardOptions) {
    this.#options = options;
  }

  /** Sends samples, oldest first, until all are sent or the process dies. */
  send(queue: readonly Sample[]): readonly Arrival[] {
    const { life } = this.#options;
    let freeMs = life.fromMs;
    for (let at = 0; at < queue.length;) {
      const { untilIndex, sendMs } = this.#batch(queue, at, freeMs);
      const answeredMs = this.#deliver(queue.slice(at, untilIndex), sendMs);
      if (answeredMs === undefined) break;
      freeMs = answeredMs;
      at = untilIndex;
    }
    return this.#arrivals;
  }

  /** Collects a batch until it is full or its deadline passes. */
  #batch(queue: readonly Sample[], from: number, freeMs: number): { untilIndex: number; sendMs: number } {
    const { replica, random } = this.#options;
    const readyMs = (index: number): number => (queue[index]?.realMs ?? Infinity) + TO_QUEUE_MS;
    const dueMs = Math.max(freeMs, readyMs(from)) + random.int(0, replica.batchDeadlineMs);
    let untilIndex = from + 1;
    while (untilIndex - from < replica.maxSamplesPerSend && readyMs(untilIndex) <= dueMs) untilIndex++;
    const isFull = untilIndex - from === replica.maxSamplesPerSend;
    return { untilIndex, sendMs: isFull ? Math.max(freeMs, readyMs(untilIndex - 1)) : dueMs };
  }

  /** Returns the time of the response, or `undefined` if the process dies first. */
  #deliver(samples: readonly Sample[], sendMs: number): number | undefined {
    const { replica, random, life } = this.#options;
    let atMs = sendMs;
    for (let attempt = 1, lost = 0; ;) {
      atMs = this.#awake(atMs);
      if (atMs >= life.untilMs) return undefined;
      if (this.#isIngestUnavailable(atMs)) {
        atMs += random.int(30, MAX_BACKOFF_MS);
        continue;
      }
      const arrivesMs = atMs + random.int(5, replica.maxLatencyMs);
      if (lost >= MAX_LOST || !random.chance(replica.lostAnswers)) {
        this.#arrive({ atMs: arrivesMs, attempt, samples });
        return this.#awake(arrivesMs + random.int(1, 20));
      }
      lost++;
      this.#loseAnswer({ atMs: arrivesMs, attempt, samples });
      attempt++;
      atMs += random.int(1000, replica.requestTimeoutMs);
    }
  }

  /** Loses the request or its response. The request may also reach the log much later. */
  #loseAnswer(arrival: Omit<Arrival, 'shard'>): void {
    const { random } = this.#options;
    if (random.chance(0.2)) return;
    const laterMs = random.chance(0.2) ? random.int(1000, 40_000) : 0;
    this.#arrive({ ...arrival, atMs: arrival.atMs + laterMs });
  }

  #arrive(arrival: Omit<Arrival, 'shard'>): void {
    this.#arrivals.push({ ...arrival, shard: this.#options.shard });
  }

  #awake(atMs: number): number {
    const { replica, random } = this.#options;
    const pause = rangeAt(faultsOf(replica, 'pause'), atMs);
    return pause === undefined ? atMs : pause.untilMs + random.int(0, 50);
  }

  #isIngestUnavailable(atMs: number): boolean {
    const { replica, environment } = this.#options;
    return (rangeAt(environment.outages, atMs) ?? rangeAt(faultsOf(replica, 'cut'), atMs)) !== undefined;
  }
}
