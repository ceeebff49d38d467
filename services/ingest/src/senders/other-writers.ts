// Two Tandems with a log each know nothing of each other, and most stores take both copies without a word. But senders
// that scrape both bring each the other's metrics, so each exports what it writes where, and looks for the same.
import { createHash } from 'node:crypto';

import { encode, nameRuns, namesAmong, type Protocol, type Summary } from '@tandem/remote-write';

import { INGEST_METRICS, type IngestMetrics } from '../metrics.ts';
import type { IncomingRequest } from '../plan/request.ts';
import { decodeSeries, valueOf } from './decode-series.ts';

/** Where an installation keeps its samples and sends them. */
export interface Destinations {
  /** It is the same for all instances that share a log. */
  readonly log: string;
  /** By the target's name. Two targets have the same value if they would write the same series to one store. */
  readonly stores: ReadonlyMap<string, string>;
}

/** A cluster's way to a target. */
interface Route {
  readonly tenant: string;
  readonly cluster: string;
  readonly target: string;
}

const MARK = INGEST_METRICS.route.name;
/** Each exports the routes with the lowest hashes, so two with much the same routes have some in common. */
const MAX_EXPORTED = 8;
const MAX_KEPT = 512;
/** A cluster, and another Tandem's metrics, count for as long as Prometheus keeps a series without samples. */
const LOOKBACK_MS = 5 * 60_000;
/** Requests are searched at this rate, whatever the load. It takes about a thousandth of a core. */
const BYTES_PER_MS = 4000;
const MAX_SAVED_BYTES = 64 * 1024 ** 2;
/** Decoding a request costs this many searches of it. */
const DECODING_COST = 50;

/** Finds Tandems with another log that send one of this one's clusters to one of its stores. */
export class OtherWriters {
  readonly #destinations: () => Destinations;
  /** The other's earlier samples may be from before a move, when it was this installation. */
  readonly #startedAtMs: number;
  readonly #clusters = new Map<string, Omit<Route, 'target'> & { readonly atMs: number }>();
  /** By the hashes of log and route. */
  readonly #seen = new Map<string, { route: string; log: string; instance: string; atMs: number }>();
  #savedBytes = MAX_SAVED_BYTES;
  #savedAtMs: number;
  #mark: ReadonlySet<number> | undefined;

  constructor(destinations: () => Destinations, nowMs: number) {
    this.#destinations = destinations;
    this.#startedAtMs = this.#savedAtMs = nowMs;
  }

  /** Whether an uncompressed request is worth passing to {@link read}. */
  isMarked(protocol: Protocol, data: Uint8Array, nowMs: number): boolean {
    this.#savedBytes = Math.min(
      MAX_SAVED_BYTES,
      this.#savedBytes + Math.max(0, nowMs - this.#savedAtMs) * BYTES_PER_MS,
    );
    this.#savedAtMs = nowMs;
    if (this.#savedBytes <= 0) return false;
    const isMarked = namesAmong(protocol, data, (this.#mark ??= hashedMark())).length > 0;
    this.#savedBytes -= data.length * (isMarked ? DECODING_COST : 1);
    return isMarked;
  }

  /** Notes the cluster of a request that the log has acknowledged. */
  observe(tenant: string, { identity: { cluster } }: Summary, atMs: number): void {
    const key = `${tenant}\n${cluster}`;
    if (cluster !== undefined && hasRoom(this.#clusters, key)) this.#clusters.set(key, { tenant, cluster, atMs });
  }

  /** Notes the routes that a request has of other Tandems. */
  read(request: IncomingRequest): void {
    const own = hashOf(this.#destinations().log);
    for (const series of decodeSeries(request)) {
      if (valueOf(series, '__name__') !== MARK) continue;
      const label = (name: string): string => valueOf(series, name) ?? '';
      const log = label('log');
      const key = `${log}\n${label('route')}`;
      const atMs = series.samples.at(-1)?.timestampMs ?? -Infinity;
      if (log === own || atMs < Math.max(this.#startedAtMs, this.#seen.get(key)?.atMs ?? 0)) continue;
      if (hasRoom(this.#seen, key))
        this.#seen.set(key, { log, route: label('route'), instance: label('instance'), atMs });
    }
  }

  collect({ route: exported, otherWriter }: Pick<IngestMetrics, 'route' | 'otherWriter'>, nowMs: number): void {
    for (const kept of [this.#clusters, this.#seen])
      for (const [key, { atMs }] of kept) if (Math.abs(nowMs - atMs) > LOOKBACK_MS) kept.delete(key);
    const { log, stores } = this.#destinations();
    const routes = new Map<string, Route>();
    for (const { tenant, cluster } of this.#clusters.values())
      for (const [target, store] of stores) routes.set(hashOf(tenant, cluster, store), { tenant, cluster, target });
    exported.reset();
    for (const route of [...routes.keys()].sort().slice(0, MAX_EXPORTED)) exported.set({ log: hashOf(log), route }, 1);
    otherWriter.reset();
    for (const { route, instance } of this.#seen.values()) {
      const shared = routes.get(route);
      if (shared !== undefined) otherWriter.set({ ...shared, other: instance }, 1);
    }
  }
}

function hashedMark(): ReadonlySet<number> {
  const series = { labels: [{ name: '__name__', value: MARK }], samples: [{ timestampMs: 0, value: 0 }] };
  const runs = nameRuns('v1', encode('v1', [series]));
  return new Set(runs.ok ? runs.keys : []);
}

function hasRoom(map: ReadonlyMap<string, unknown>, key: string): boolean {
  return map.size < MAX_KEPT || map.has(key);
}

function hashOf(...parts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 12);
}
