import { compress } from '@tandem/remote-write';
import { Random } from '@tandem/testing';
import protobuf from 'protobufjs';

import type { Recording } from './recording.ts';
import { ScrapeTemplate } from './scrape-template.ts';
import { PAIRS, type Request, SAMPLES_PER_REQUEST, type Span } from './senders.ts';

const INTERVALS_MS = [15_000, 30_000] as const;
const CYCLE_MS = 30_000;
/** These are the defaults of Prometheus' `batch_send_deadline` and `metadata_config.send_interval`. */
const DEADLINE_MS = 5000;
const METADATA_MS = 60_000;
/** Every pod lives this long, so 2 % of them are replaced in ten minutes. */
export const POD_LIFE_MS = 50 * 600_000;
/** Each replica sends over one connection, which limits its series. The benchmark adds pairs for a larger load. */
const MAX_SERIES_PER_PAIR = 125_000;
/** The second replicas start later, so that the first ones are elected. */
const STANDBY_FROM_MS = DEADLINE_MS + 1000;

interface Target {
  readonly number: number;
  readonly template: ScrapeTemplate;
  readonly intervalMs: number;
  /** How old its pod is at the start. */
  readonly ageMs: number;
  readonly lifeMs: number;
}

/** A target as one replica scrapes it. */
interface ScrapeLoop extends Target {
  readonly queue: Queue;
  pod?: number;
  /** The pod that has just gone. Prometheus sends its stale markers an interval later, dated at the missed scrape. */
  ended?: { readonly pod: number; readonly atMs: number } | undefined;
}

/** The samples that a replica has yet to send. Like Prometheus, it cuts requests wherever one is full. */
class Queue {
  readonly cluster: number;
  readonly replica: number;
  #parts: Buffer[] = [];
  #samples = 0;
  #sentAtMs = 0;

  constructor(cluster: number, replica: number) {
    this.cluster = cluster;
    this.replica = replica;
  }

  *add(template: ScrapeTemplate, nowMs: number): Generator<Request> {
    for (let from = 0; from < template.length;) {
      const to = Math.min(template.length, from + SAMPLES_PER_REQUEST - this.#samples);
      this.#parts.push(template.slice(from, to));
      this.#samples += to - from;
      from = to;
      if (this.#samples === SAMPLES_PER_REQUEST) yield* this.flush(nowMs);
    }
  }

  *flush(nowMs: number, waitedMs = 0): Generator<Request> {
    if (nowMs - this.#sentAtMs < waitedMs) return;
    this.#sentAtMs = nowMs;
    if (this.#samples > 0) yield this.request(nowMs, compress(Buffer.concat(this.#parts)), this.#samples);
    this.#parts = [];
    this.#samples = 0;
  }

  request(dueMs: number, body: Uint8Array, samples: number): Request {
    return { dueMs, samples, cluster: this.cluster, replica: this.replica, connection: this, bodyOf: () => body };
  }
}

/** What `scale` and `scale-out` vary. */
export interface RealShape {
  readonly pairs?: number;
  /** Of `skewed` pairs, the nth has about 1/n of the first one's pods. The default is `equal`. */
  readonly sizes?: 'equal' | 'skewed';
  readonly podLifeMs?: number;
}

/**
 * Yields the requests of pairs of Prometheus that scrape pods of the recorded exporters. Half of the pods are scraped
 * every 15 s and half every 30 s, by each replica at a moment of its own.
 */
export function* realRequests(
  recordings: readonly Recording[],
  { series, startMs, durationMs, ...shape }: Span & RealShape,
): Generator<Request> {
  const { pairs = Math.max(PAIRS, Math.ceil(series / MAX_SERIES_PER_PAIR)), podLifeMs = POD_LIFE_MS } = shape;
  const queues = Array.from({ length: 2 * pairs }, (_, index) => new Queue(index >> 1, index % 2));
  const targets = targetsOf(recordings, series, podLifeMs);
  const metadata = compress(metadataOf(recordings));
  const pairOf = ({ number }: Target): number =>
    shape.sizes === 'skewed' ? skewedPairOf(number, targets.length, pairs) : number % pairs;
  const schedule = scheduleOf(targets, queues, pairOf);
  // A pair with one pod may first scrape it at the end of a cycle.
  const standbyFromMs = STANDBY_FROM_MS + (shape.sizes === 'skewed' ? CYCLE_MS : 0);
  for (let cycleMs = 0; cycleMs < durationMs; cycleMs += CYCLE_MS) {
    for (const { atMs, loop } of schedule) {
      const nowMs = cycleMs + atMs;
      if (nowMs >= durationMs) break;
      for (const queue of queues) yield* queue.flush(nowMs, DEADLINE_MS);
      if (loop.queue.replica === 0 || nowMs >= standbyFromMs) yield* scrape(loop, targets.length, startMs, nowMs);
    }
    const endMs = cycleMs + CYCLE_MS;
    if (endMs % METADATA_MS === 0 && endMs < durationMs) yield* queues.map((one) => one.request(endMs, metadata, 0));
  }
  for (const queue of queues) yield* queue.flush(durationMs);
}

function* scrape(loop: ScrapeLoop, targets: number, startMs: number, nowMs: number): Generator<Request> {
  const { template, queue, ended } = loop;
  const { cluster, replica } = queue;
  const ageMs = loop.ageMs + nowMs;
  const pod = loop.number + targets * Math.floor(ageMs / loop.lifeMs);
  if (ended !== undefined) {
    template.set({ cluster, replica, pod: ended.pod }, ended.atMs, 'stale');
    yield* queue.add(template, nowMs);
  }
  loop.ended = loop.pod === undefined || loop.pod === pod ? undefined : { pod: loop.pod, atMs: startMs + nowMs };
  loop.pod = pod;
  template.set({ cluster, replica, pod }, startMs + nowMs, (ageMs % loop.lifeMs) / loop.intervalMs);
  yield* queue.add(template, nowMs);
}

function targetsOf(recordings: readonly Recording[], series: number, lifeMs: number): readonly Target[] {
  const random = new Random(1);
  const templates = recordings.map((recording) => new ScrapeTemplate(recording));
  const chosen: ScrapeTemplate[] = [];
  for (let total = 0; total < series; total += chosen.at(-1)?.length ?? series) {
    chosen.push(random.pick(templates));
  }
  return chosen.map((template, number) => ({
    number,
    template,
    lifeMs,
    intervalMs: random.pick(INTERVALS_MS),
    ageMs: Math.floor(((number + 0.5) / chosen.length) * lifeMs),
  }));
}

/** Each pair has one pod, and the others are divided by Zipf's law. */
function skewedPairOf(pod: number, pods: number, pairs: number): number {
  if (pod < pairs) return pod;
  const weights = Array.from({ length: pairs }, (_, pair) => 1 / (pair + 1));
  let left = ((pod - pairs) / (pods - pairs)) * weights.reduce((sum, weight) => sum + weight);
  return weights.findIndex((weight) => (left -= weight) < 0);
}

/** Lists the scrapes of one cycle in their order. */
function scheduleOf(
  targets: readonly Target[],
  queues: readonly Queue[],
  pairOf: (target: Target) => number,
): readonly { readonly atMs: number; readonly loop: ScrapeLoop }[] {
  const random = new Random(2);
  const scrapes = targets.flatMap((target) => {
    const first = 2 * pairOf(target);
    return queues.slice(first, first + 2).flatMap((queue) => {
      const loop = { ...target, queue };
      const offsetMs = random.between(0, target.intervalMs - 1);
      return Array.from({ length: CYCLE_MS / target.intervalMs }, (_, turn) => ({
        loop,
        atMs: offsetMs + turn * target.intervalMs,
      }));
    });
  });
  return scrapes.toSorted((a, b) => a.atMs - b.atMs);
}

const METADATA_TYPES = ['untyped', 'counter', 'gauge', 'histogram', 'gaugehistogram', 'summary'];

/** Version 1.0 sends the metadata of all metrics in a request without samples. */
function metadataOf(recordings: readonly Recording[]): Uint8Array {
  const families = new Map(recordings.flatMap((one) => one.families.map((family) => [family.name, family] as const)));
  const request = protobuf.Writer.create();
  for (const { name, type = 'untyped', help = '' } of families.values()) {
    request.uint32(0x1a).fork().uint32(0x08).uint32(METADATA_TYPES.indexOf(type));
    request.uint32(0x12).string(name).uint32(0x22).string(help).ldelim();
  }
  return request.finish();
}
