import { decodeSamplesHeaders, HEADER } from '@tandem/records';
import type { Instruments } from '@tandem/runtime/telemetry';

import type { INGEST_METRICS } from './metrics.ts';
import type { Plan } from './plan/records.ts';

/** Further clusters are not exported. */
const MAX_CLUSTERS = 4096;
/** A cluster is no longer exported after this much silence. */
const FORGET_AFTER_MS = 3_600_000;

interface Newest {
  readonly tenant: string;
  readonly cluster: string;
  timestampMs: number;
  seenAtMs: number;
}

/** Tracks each cluster's newest sample timestamp for a gauge. */
export class NewestSamples {
  readonly #byCluster = new Map<string, Newest>();

  /** Records an appended request. Guests do not count, or this gauge would keep itself up to date. */
  observe(tenant: string, { summary, records }: Plan, nowMs: number): void {
    const { identity, maxTimestampMs } = summary;
    const own = records.filter(({ headers = {} }) => !(HEADER.guest in headers || HEADER.isFuture in headers));
    if (identity.kind === 'uniform' && own.length > 0) {
      this.#update({
        tenant,
        cluster: identity.cluster ?? '',
        timestampMs: maxTimestampMs ?? -Infinity,
        seenAtMs: nowMs,
      });
      return;
    }
    for (const { headers = {} } of own) {
      const decoded = decodeSamplesHeaders(headers);
      if (!decoded.ok || decoded.headers.span === undefined) continue;
      const { pair, span } = decoded.headers;
      this.#update({ tenant, cluster: pair?.cluster ?? '', timestampMs: span.maxTimestampMs, seenAtMs: nowMs });
    }
  }

  /** Returns when a cluster last sent samples that were on time, or `-Infinity`. */
  seenAtMs(tenant: string, cluster: string): number {
    return this.#byCluster.get(`${tenant}/${cluster}`)?.seenAtMs ?? -Infinity;
  }

  collect(gauge: Instruments<typeof INGEST_METRICS>['newestSample'], nowMs: number): void {
    gauge.reset();
    for (const [key, { tenant, cluster, timestampMs, seenAtMs }] of this.#byCluster) {
      if (nowMs - seenAtMs > FORGET_AFTER_MS) this.#byCluster.delete(key);
      else gauge.set({ user: tenant, cluster }, timestampMs / 1000);
    }
  }

  #update(seen: Newest): void {
    if (seen.timestampMs === -Infinity) return;
    const key = `${seen.tenant}/${seen.cluster}`;
    const existing = this.#byCluster.get(key);
    if (existing !== undefined) {
      existing.timestampMs = Math.max(existing.timestampMs, seen.timestampMs);
      existing.seenAtMs = seen.seenAtMs;
    } else if (this.#byCluster.size < MAX_CLUSTERS) this.#byCluster.set(key, seen);
  }
}
