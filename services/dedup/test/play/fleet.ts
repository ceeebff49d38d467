// Pairs with many pods, whose requests are full and cut through scrapes. Times are seconds since the play began.
import { decompress, encode, observe } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';
import { Random } from '@tandem/testing';

import { T0, TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage, TestRecord } from '../support/simulated-log.ts';
import { ingested } from './play.ts';
import type { Replica } from './senders.ts';

export const EVERY = 15;

/** A scrape can fail or time out, or not happen because its replica is `stopped` or the pod is `absent`. */
export type Fate = 'scraped' | 'failed' | 'timed-out' | 'stopped' | 'absent';

export interface Fleet {
  readonly seconds: number;
  readonly clusters: number;
  /** The pods of each cluster, the series of each pod, and the samples of each request. */
  readonly pods: number;
  readonly series: number;
  readonly batch: number;
  /** The number of queues of each replica. */
  readonly shards: number;
  fate(replica: Replica, pod: number, at: number): Fate;
  /** Returns when a request arrives. By default it does so at once. */
  arrival?(replica: Replica, sentAt: number): number;
}

/** One series in a request, which ends with the eight bytes of its value, a tag and the six bytes of its timestamp. */
type Template = Uint8Array;
type Queued = readonly [Template, at: number, value: number | 'stale'];

/** A timeout is at most the interval. Prometheus waits a tenth longer before it ends a removed pod. */
const WRITE_DELAYS: Partial<Record<Fate, number>> = { 'timed-out': EVERY - 0.001, absent: 1.1 * EVERY };
const STALE_MARKER = 0x7ff0000000000002n;

/** Returns the records of all replicas in the order of their arrival. Replica a sends first, and so is elected. */
export function fleetRecords(fleet: Fleet): readonly TestRecord[] {
  const clusters = Array.from({ length: fleet.clusters }, (_, n) => `c${n}`);
  const all = clusters.flatMap((cluster) => [...recordsOf(fleet, cluster, 'a'), ...recordsOf(fleet, cluster, 'b')]);
  return all.toSorted((x, y) => x.timestampMs - y.timestampMs);
}

/** One turn of a pod's scrape loop, and the time at which its samples reach the queues. */
interface Turn {
  readonly pod: number;
  readonly at: number;
  readonly writtenAt: number;
  readonly fate: Fate;
  readonly before: Fate;
}

function turnsOf(fleet: Fleet, replica: Replica): readonly Turn[] {
  const random = new Random(replica === 'a' ? 1 : 2);
  const turns: Turn[] = [];
  for (let pod = 0; pod < fleet.pods; pod++) {
    const phase = random.between(0, 1000 * EVERY - 1) / 1000;
    let before: Fate = 'absent';
    for (let at = phase + (replica === 'a' ? 0 : 5); at < fleet.seconds; at += EVERY) {
      const fate = fleet.fate(replica, pod, at);
      turns.push({ pod, at, writtenAt: at + (WRITE_DELAYS[fate] ?? 0), fate, before });
      before = fate;
    }
  }
  return turns.toSorted((x, y) => x.writtenAt - y.writtenAt);
}

function* recordsOf(fleet: Fleet, cluster: string, replica: Replica): Generator<TestRecord> {
  const queues = Array.from({ length: fleet.shards }, (): Queued[] => []);
  const templates = Array.from({ length: fleet.pods }, (_, pod) => templatesOf(fleet, cluster, replica, pod));
  for (const { pod, at, writtenAt, fate, before } of turnsOf(fleet, replica)) {
    if (fate === 'stopped') for (const queue of queues) queue.length = 0;
    for (const [index, template] of templates[pod]?.entries() ?? []) {
      const value = index === fleet.series - 1 ? upOf(fate, before) : valueOf(fate, before, index, at);
      const queue = queues[(index + pod) % fleet.shards] ?? [];
      if (value === undefined || queue.push([template, at, value]) < fleet.batch) continue;
      yield ingested(bodyOf(queue.splice(0)), fleet.arrival?.(replica, writtenAt) ?? writtenAt, { cluster, replica });
    }
  }
}

/** Two of three series are counters, and the others are gauges that swing. */
function valueOf(fate: Fate, before: Fate, index: number, at: number): Queued[2] | undefined {
  if (fate === 'scraped') return Math.floor(index % 3 === 0 ? 100 * Math.sin(at + index) : (index % 7) * at);
  return fate !== 'stopped' && before === 'scraped' ? 'stale' : undefined;
}

function upOf(fate: Fate, before: Fate): Queued[2] | undefined {
  if (fate !== 'absent' && fate !== 'stopped') return Number(fate === 'scraped');
  return fate === 'absent' && (before === 'scraped' || before === 'failed') ? 'stale' : undefined;
}

function templatesOf({ series }: Fleet, cluster: string, replica: Replica, pod: number): readonly Template[] {
  return Array.from({ length: series }, (_, index) => {
    const metric = index === series - 1 ? 'up' : index % 3 === 0 ? 'queue_length' : 'http_requests_total';
    const own = { handler: `/api/v1/route${index}`, instance: `pod-${pod}.svc:8080`, job: 'pods' };
    const labels = Object.entries({ __name__: metric, __replica__: replica, cluster, ...own });
    const samples = [{ value: 0.5, timestampMs: T0 }];
    return encode('v1', [{ labels: labels.map(([name, value]) => ({ name, value })), samples }]).slice();
  });
}

function bodyOf(samples: readonly Queued[]): Uint8Array {
  const body = Buffer.concat(samples.map(([template]) => template));
  let end = 0;
  for (const [template, at, value] of samples) {
    end += template.length;
    if (value === 'stale') body.writeBigUInt64LE(STALE_MARKER, end - 15);
    else body.writeDoubleLE(value, end - 15);
    let rest = T0 + Math.round(1000 * at);
    for (let byte = end - 6; byte < end; byte++, rest = Math.floor(rest / 128)) {
      body[byte] = (rest % 128) + (byte < end - 1 ? 128 : 0);
    }
  }
  return body;
}

/** What a store has got, counted over all series. */
export interface Delivery {
  /** Two samples that are over 1.6 intervals apart, and two that are less than half of one apart or out of order. */
  readonly gaps: number;
  readonly doubles: number;
  /** The series that have not ended, and have a sample in the last three intervals. */
  readonly current: number;
}

export function deliveryOf(storage: SimulatedStorage, { seconds }: Fleet): Delivery {
  const newest = new Map<number, { at: number; hasEnded: boolean }>();
  let gaps = 0;
  let doubles = 0;
  const advance: Advance = (high, low, timestampMs, { stale }) => {
    const last = entryOf(newest, (high >> 12) * 2 ** 32 + low, () => ({ at: -Infinity, hasEnded: true }));
    const at = (timestampMs - T0) / 1000;
    const isRunning = !stale && !last.hasEnded;
    gaps += Number(isRunning && at - last.at > 1.6 * EVERY);
    doubles += Number(at <= last.at || (isRunning && at - last.at < 0.49 * EVERY));
    last.at = at;
    last.hasEnded = stale;
    return true;
  };
  readOutput(storage, advance);
  const current = [...newest.values()].filter(({ at, hasEnded }) => !hasEnded && at > seconds - 3 * EVERY).length;
  return { gaps, doubles, current };
}

/** Counts the stale markers that a store has got. */
export function markersIn(storage: SimulatedStorage): number {
  let markers = 0;
  readOutput(storage, (_high, _low, _timestampMs, { stale }) => {
    markers += Number(stale);
    return true;
  });
  return markers;
}

type Advance = (high: number, low: number, timestampMs: number, sample: { stale: boolean }) => boolean;

function readOutput(storage: SimulatedStorage, advance: Advance): void {
  for (const { value } of storage.records(TOPICS.deduped)) {
    if (value === null) continue;
    const body = decompress(value, 10_000_000);
    const read = body.ok ? observe('v1', body.data, { replicaLabel: null, series: { advance } }) : body;
    if (!read.ok) throw new Error('dedup wrote an unreadable record');
  }
}
