// Pairs of replicas that scrape, queue and deliver. Times are seconds since the test began.
import type { OutgoingRecord } from '@tandem/log';
import { clusterKey, encodeSamplesHeaders } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';

export const START_MS = 1_700_000_040_000;

/** A series. The value of each sample is the time of its scrape, so any missing sample changes a sum. */
export interface Target {
  readonly metric: string;
  readonly every: number;
  readonly offset?: number;
  /** It is not exposed in this span, which begins with a stale marker unless it begins at 0. */
  readonly absent?: readonly [from: number, until: number];
  /** Whether discovery removes it. Prometheus then writes the marker two intervals after its time. */
  readonly isRemoved?: boolean;
  /** The exporter sets timestamps that are this much older than the scrape. */
  readonly age?: number;
}

/** One queue of a replica. */
export interface Queue {
  readonly tenant?: string;
  readonly cluster: string;
  readonly partition: number;
  readonly replica: string;
  readonly targets: readonly Target[];
  /** The time at which it stops scraping. */
  readonly until: number;
  /** Returns the time at which a sample reaches the log. */
  readonly arrival: (scraped: number) => number;
}

interface Scraped {
  readonly metric: string;
  readonly instance: string;
  readonly at: number;
  readonly isStale: boolean;
  readonly writtenAt: number;
}

export interface Request {
  readonly at: number;
  readonly queue: Queue;
  readonly samples: Scraped[];
}

/** Returns the requests of some queues in the order of their arrival. */
export function requestsOf(queues: readonly Queue[]): Request[] {
  const requests = queues.flatMap((queue) => {
    const byArrival = new Map<number, Request>();
    for (const sample of queue.targets.flatMap((target) => scrapesOf(target, queue)).sort((a, b) => a.at - b.at)) {
      const at = queue.arrival(sample.writtenAt);
      const request = byArrival.get(at) ?? { at, queue, samples: [] };
      byArrival.set(at, request);
      request.samples.push(sample);
    }
    return [...byArrival.values()];
  });
  return requests.sort((a, b) => a.at - b.at);
}

/** The second replica scrapes six tenths of an interval after the first, which is the soonest that a seam may come. */
function scrapesOf(target: Target, { replica, until }: Queue): Scraped[] {
  const { metric, every, offset = 0, absent = [0, 0], isRemoved = false, age = 0 } = target;
  const [goneFrom, goneUntil] = absent;
  const scrapes: Scraped[] = [];
  for (let at = 1 + offset + (replica === 'a' ? 0 : Math.ceil(0.6 * every)); at < until; at += every) {
    const isStale = at >= goneFrom && at < goneUntil;
    const isFirstMiss = goneFrom > 0 && at - every < goneFrom;
    const writtenAt = isStale && isRemoved ? at + 2 * every : at;
    if (!isStale || isFirstMiss) scrapes.push({ metric, instance: `${every}+${offset}`, at, isStale, writtenAt });
  }
  return scrapes.map((scrape) => ({ ...scrape, at: scrape.at - age }));
}

/** Returns the record that ingest writes for a request. The sender's clock is off by `off` seconds. */
export function recordOf({ queue, samples }: Request, topic: string, receivedAtMs: number, off = 0): OutgoingRecord {
  const { tenant = 'anonymous', cluster, replica, partition } = queue;
  const series = samples.map(({ metric, instance, at, isStale }) => ({
    labels: Object.entries({ __name__: metric, __replica__: replica, cluster, instance }).map(([name, value]) => ({
      name,
      value,
    })),
    samples: [{ timestampMs: START_MS + (at + off) * 1000, value: at, stale: isStale }],
  }));
  const times = samples.map(({ at }) => START_MS + (at + off) * 1000);
  const headers = encodeSamplesHeaders({
    tenant,
    pair: { cluster, replica },
    protocol: '1.0',
    samples: samples.length,
    span: { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) },
    receivedAtMs,
    downTargets: [],
  });
  return { topic, partition, key: clusterKey(tenant, cluster), value: compress(encode('v1', series)), headers };
}
