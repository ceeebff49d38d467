import { clusterKey, decodeDedupedHeaders, encodeSamplesHeaders } from '@tandem/records';
import { compress, decode, decompress, encode, scan } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import { bodiesOf, clockRecord, createInstance, runToEnd, SETTINGS, T0, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

/** Times are in seconds from T0. A series is `name@instance` in the job `j`, or a name that has a target to itself. */
export type Point = readonly [series: string, at: number, value: number | 'stale'];

export interface Request {
  /** The time at which it reaches the log. */
  readonly at: number;
  readonly replica: string;
  readonly points: readonly Point[];
  /** The sender of another cluster has sent it. */
  readonly isGuest?: true;
  /** The operator has declared its name to be only a label. */
  readonly isLabel?: true;
  /** The seconds by which Tandem's clock is off at that time. */
  readonly off?: number;
  /** The seconds by which ingest's clock is ahead of the log's. */
  readonly ingestAhead?: number;
  /** The header of that name. */
  readonly counters?: string;
}

interface Schedule {
  readonly every: number;
  readonly from: number;
  readonly until: number;
  /** The seconds by which the timestamps lie before the scrape. */
  readonly delay?: number;
}

/** Returns one request for each scrape of a series, whose value is the time of the scrape. */
export function scrapes(replica: string, series: string, { every, from, until, delay = 0 }: Schedule): Request[] {
  const times = Array.from({ length: Math.ceil((until - from) / every) }, (_, i) => from + every * i);
  return times.map((at) => ({ at: at + 0.2, replica, points: [[series, at - delay, at]] }));
}

/** Leaves out the requests that would arrive in a span of time. */
export function without(requests: readonly Request[], from: number, until: number): Request[] {
  return requests.filter(({ at }) => at < from || at >= until);
}

/** Delivers the requests of a span of time at once, as a sender does with its backlog. */
export function heldUp(requests: readonly Request[], from: number, until: number): Request[] {
  return requests.map((request) => (request.at >= from && request.at < until ? { ...request, at: until } : request));
}

function labelsOf(series: string, replica: string): { readonly name: string; readonly value: string }[] {
  const [name = '', instance = name] = series.split('@');
  const labels = { __name__: name, __replica__: replica, cluster: 'c', instance, job: 'j' };
  return Object.entries(labels).map(([label, value]) => ({ name: label, value }));
}

export function recordOf(request: Request): TestRecord {
  const { at, replica, points, isGuest, isLabel, counters, off = 0, ingestAhead = 0 } = request;
  const series = points.map(([name, seconds, value]) => ({
    labels: labelsOf(name, replica),
    samples: [{ value: value === 'stale' ? NaN : value, stale: value === 'stale', timestampMs: T0 + seconds * 1000 }],
  }));
  const body = encode('v1', series);
  const scanned = scan('v1', body, { clusterLabel: 'cluster', replicaLabel: '__replica__' });
  if (!scanned.ok) throw new Error(scanned.problem.message);
  const { downTargets, upSamples, minTimestampMs = 0, maxTimestampMs = 0 } = scanned.summary;
  const timestampMs = Math.round(T0 + (at + off) * 1000);
  const headers = encodeSamplesHeaders({
    tenant: 't',
    pair: { cluster: 'c', replica, ...(isGuest && { isGuest }) },
    protocol: '1.0',
    samples: points.length,
    span: { minTimestampMs, maxTimestampMs },
    receivedAtMs: timestampMs + 1000 * ingestAhead,
    downTargets,
    upSamples,
    ...(isLabel && { isLabel }),
    ...(counters !== undefined && { counters }),
  });
  return { timestampMs, key: clusterKey('t', 'c'), value: compress(body), headers };
}

export interface Emitted {
  readonly at: number;
  readonly value: number | 'stale';
  readonly replica: string;
}

/**
 * Runs dedup over the requests, and then lets time pass. Returns the output by series.
 *
 * @param takeovers the number of instances that share the work, one after the other
 * @param seconds the time that passes after the last request
 */
export async function merge(
  requests: readonly Request[],
  settings = SETTINGS,
  takeovers = 1,
  seconds = 180,
): Promise<ReadonlyMap<string, readonly Emitted[]>> {
  const sorted = requests.toSorted((a, b) => a.at - b.at);
  const records = [...sorted.map(recordOf), clockRecord((sorted.at(-1)?.at ?? 0) + seconds)];
  const storage = new SimulatedStorage();
  const share = Math.ceil(records.length / takeovers);
  for (let from = 0; from < records.length; from += share) {
    storage.append(TOPICS.samples, 0, records.slice(from, from + share));
    const log = new SimulatedLog(storage);
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
    if (log.errors.length > 0) throw new Error('the service failed', { cause: log.errors[0] });
  }
  return outputOf(storage);
}

export function outputOf(storage: SimulatedStorage): ReadonlyMap<string, readonly Emitted[]> {
  const output = new Map<string, Emitted[]>();
  for (const record of bodiesOf(storage)) {
    const headers = decodeDedupedHeaders(record.headers);
    const body = decompress(record.value ?? new Uint8Array(), 1_000_000);
    const decoded = body.ok ? decode('v1', body.data) : body;
    if (!decoded.ok || !headers.ok) throw new Error('dedup wrote an unreadable record');
    for (const { labels, samples } of decoded.series) {
      const parts = labels.filter((label) => ['__name__', 'instance'].includes(label.name)).map(({ value }) => value);
      const name = [...new Set(parts)].join('@');
      const replica = headers.headers.pair?.replica ?? '';
      const emitted = samples.map(({ timestampMs, value, stale }): Emitted => {
        return { at: (timestampMs - T0) / 1000, value: stale ? 'stale' : value, replica };
      });
      entryOf(output, name, () => []).push(...emitted);
    }
  }
  return output;
}
