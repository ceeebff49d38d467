import type { Random } from './random.ts';
import type { Scraped } from './scrapes.ts';
import {
  type Cluster,
  type Fault,
  isWithin,
  type Replica,
  type Series,
  shiftAt,
  type TimeRange,
  type World,
} from './world.ts';

/** A remote write request as it reaches the log. */
export interface Request {
  readonly atMs: number;
  readonly replica: Replica;
  readonly samples: readonly Scraped[];
}

// With the batch deadline of 5 s, these keep the queues of one sender within 30 s of each other, as the promise asks.
const MAX_QUEUE_LAG_MS = 8000;
const MAX_BACKOFF_MS = 12_000;

/** A queue of vmagent doubles its pause between two tries, from the first of these to the second, and adds up to a tenth. */
const FIRST_RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/** Simulates how a replica's remote-write queues batch its samples into requests, and when those arrive. */
export function send(
  world: World,
  cluster: Cluster,
  replica: Replica,
  samples: readonly Scraped[],
  random: Random,
): readonly Request[] {
  if (replica.sharesBacklog) return drainShared(world, replica, samples, random);
  const queues = Array.from({ length: replica.queues + 1 }, (): Scraped[] => []);
  const delayed = new Set(cluster.jobs.flatMap(({ stamps, series }) => (stamps === undefined ? [] : series)));
  const places = new Map<Series, number>();
  for (const sample of samples) {
    const { series } = sample;
    const isApart = replica.hasDelayedQueue && delayed.has(series);
    const place = places.get(series) ?? (isApart ? replica.queues : random.int(0, replica.queues - 1));
    places.set(series, place);
    queues[place]?.push(sample);
  }
  return queues.flatMap((queue) => drain(world, replica, queue, random));
}

/** Sends the series of one queue, which stay in order. */
function drain(world: World, replica: Replica, queue: readonly Scraped[], random: Random): readonly Request[] {
  const lags = faultsOf(replica, 'lag');
  const backoffMs = random.int(0, random.pick([1000, MAX_BACKOFF_MS]));
  const blocks = [...world.outages, ...faultsOf(replica, 'cut')].map((block) => ({
    ...block,
    untilMs: block.untilMs + backoffMs,
  }));
  const ownLagMs = random.chance(0.2) ? random.int(0, MAX_QUEUE_LAG_MS) : 0;
  const requests: Request[] = [];
  let next = 0;
  let freeMs = 0;
  let arrivedMs = 0;
  for (let first = queue[0]; first !== undefined; first = queue[next]) {
    const { scrapedMs } = first;
    const diesMs = diesAfter(world, replica, scrapedMs);
    const closedMs = Math.max(freeMs, scrapedMs + random.int(replica.deadlineMs / 2, replica.deadlineMs));
    const from = next;
    next = batchEnd(replica, queue, from, Math.min(closedMs, diesMs));
    for (const [i, samples] of partsOf(replica, queue.slice(from, next), random).entries()) {
      const lagMs = ownLagMs + shiftAt(lags, closedMs);
      const atMs = unblocked(blocks, Math.max(arrivedMs, closedMs + lagMs) + random.int(2, i === 0 ? 50 : 2000));
      if (atMs >= diesMs) break;
      requests.push({ atMs, replica, samples });
      freeMs = atMs - lagMs;
      arrivedMs = atMs;
      if (!random.chance(replica.retries)) continue;
      // The copy of a request that timed out can land after later requests.
      const againMs = unblocked(blocks, atMs + random.int(30, random.pick([1000, 20_000])));
      if (againMs < diesMs) requests.push({ atMs: againMs, replica, samples });
    }
  }
  return requests;
}

/**
 * Gives each request to the queue that is free first. In an outage each queue keeps one request, and pauses for longer
 * and longer. The first to get through then sends the whole backlog, before the older requests of the others.
 */
function drainShared(world: World, replica: Replica, backlog: readonly Scraped[], random: Random): readonly Request[] {
  const blocks = [...world.outages, ...faultsOf(replica, 'cut')];
  const lags = faultsOf(replica, 'lag');
  const requests: Request[] = [];
  const freeMs = Array.from({ length: replica.queues }, () => 0);
  let next = 0;
  let readyMs = 0;
  for (let first = backlog[0]; first !== undefined; first = backlog[next]) {
    const diesMs = diesAfter(world, replica, first.scrapedMs);
    const closedMs = first.scrapedMs + random.int(replica.deadlineMs / 2, replica.deadlineMs);
    const from = next;
    next = batchEnd(replica, backlog, from, Math.min(closedMs, diesMs));
    for (const samples of partsOf(replica, backlog.slice(from, next), random)) {
      readyMs = Math.min(diesMs, Math.max(readyMs + 50, closedMs + shiftAt(lags, closedMs)));
      const earliestMs = Math.min(...freeMs);
      const atMs = retried(blocks, Math.max(readyMs, earliestMs) + random.int(2, 50), random);
      freeMs[freeMs.indexOf(earliestMs)] = Math.min(atMs, diesMs);
      if (atMs >= diesMs) continue;
      requests.push({ atMs, replica, samples });
      const againMs = random.chance(replica.retries) ? retried(blocks, atMs + FIRST_RETRY_MS, random) : Infinity;
      if (againMs < diesMs) requests.push({ atMs: againMs, replica, samples });
    }
  }
  return requests;
}

/** Returns the first try of a vmagent's queue, from `atMs` on, that is in none of the ranges. */
function retried(blocks: readonly TimeRange[], atMs: number, random: Random, pauseMs = FIRST_RETRY_MS): number {
  if (!blocks.some((range) => isWithin(range, atMs))) return atMs;
  return retried(blocks, atMs + pauseMs + random.int(0, pauseMs / 10), random, Math.min(2 * pauseMs, MAX_RETRY_MS));
}

function faultsOf({ faults }: Replica, kind: Fault['kind']): readonly Fault[] {
  return faults.filter((fault) => fault.kind === kind);
}

/** Returns when the process that made a scrape stops. */
function diesAfter({ durationMs }: World, replica: Replica, scrapedMs: number): number {
  const stopsMs = faultsOf(replica, 'down').map(({ fromMs }) => (fromMs > scrapedMs ? fromMs : Infinity));
  return Math.min(durationMs, ...stopsMs);
}

/** Returns the index after the last sample of a batch that begins at `from` and closes at `closedMs`. */
function batchEnd({ maxSamples }: Replica, queue: readonly Scraped[], from: number, closedMs: number): number {
  let end = from + 1;
  while (end - from < maxSamples && (queue[end]?.scrapedMs ?? Infinity) <= closedMs) end++;
  return end;
}

/** A vmagent sends `up` in another request than the stale markers of the same scrape. */
function partsOf({ agent }: Replica, batch: readonly Scraped[], random: Random): readonly (readonly Scraped[])[] {
  if (agent !== 'vmagent' || !batch.some(({ stale }) => stale)) return [batch];
  const parts = [false, true].map((isUp) => batch.filter(({ series }) => (series.name === 'up') === isUp));
  return (random.chance(0.7) ? parts : parts.reverse()).filter((part) => part.length > 0);
}

/** Returns the first time from `atMs` on that is in none of the ranges. */
function unblocked(blocks: readonly TimeRange[], atMs: number): number {
  const block = blocks.find((range) => isWithin(range, atMs));
  return block === undefined ? atMs : unblocked(blocks, block.untilMs);
}
