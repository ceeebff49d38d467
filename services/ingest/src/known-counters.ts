import { declaredTypes, decompress, formatCounters, namesAmong } from '@tandem/remote-write';

import type { IngestMetrics } from './metrics.ts';

/** Numbers of names. */
interface Limits {
  readonly ofTenant: number;
  readonly ofAll: number;
  readonly ofRecord: number;
}

/** A name takes about 50 bytes of memory, and 11 of a header. */
const LIMITS: Limits = { ofTenant: 20_000, ofAll: 200_000, ofRecord: 512 };

/**
 * Remembers the counters that remote write 1.0 has declared although their names do not show it. That metadata comes
 * apart from the samples and names no cluster, so dedup never reads it. Senders repeat it, so nothing is stored.
 */
export class KnownCounters {
  /** The hashes of the names by tenant. What was declared last comes last, both in the map and in the sets. */
  readonly #tenants = new Map<string, Set<number>>();
  readonly #overLimit: IngestMetrics['countersOverLimit'];
  readonly #limits: Limits;
  #size = 0;

  constructor(metrics: Pick<IngestMetrics, 'countersOverLimit'>, limits = LIMITS) {
    this.#limits = limits;
    this.#overLimit = metrics.countersOverLimit;
  }

  /** Reads the metadata in the snappy block of a valid 1.0 request. */
  learn(tenant: string, block: Uint8Array): void {
    const body = decompress(block, Infinity);
    const declared = body.ok ? declaredTypes(body.data) : body;
    if (!declared.ok) return;
    const names = this.#tenants.get(tenant) ?? new Set();
    this.#tenants.delete(tenant);
    this.#size -= names.size;
    for (const name of declared.counters) {
      names.delete(name);
      names.add(name);
    }
    // OpenMetrics declares the counter `x_total` as `x`, which another target may use for a gauge.
    for (const name of declared.gauges) names.delete(name);
    this.#forget(names, names.size - this.#limits.ofTenant);
    if (names.size > 0) this.#tenants.set(tenant, names);
    this.#size += names.size;
    for (const [oldest, ofOldest] of this.#tenants) {
      if (this.#size <= this.#limits.ofAll) break;
      this.#size -= this.#forget(ofOldest, this.#size - this.#limits.ofAll);
      if (ofOldest.size === 0) this.#tenants.delete(oldest);
    }
  }

  /** Returns the header `counters` for an uncompressed 1.0 body, if it needs one. */
  headerOf(tenant: string, data: Uint8Array): string | undefined {
    const names = this.#tenants.get(tenant);
    if (names === undefined) return undefined;
    const found = namesAmong('v1', data, names);
    const { ofRecord } = this.#limits;
    if (found.length > ofRecord) this.#overLimit.inc({ limit: 'record' }, found.length - ofRecord);
    return found.length === 0 ? undefined : formatCounters(found.slice(0, ofRecord));
  }

  /** Removes up to `count` of the oldest names, and returns how many that were. */
  #forget(names: Set<number>, count: number): number {
    if (count <= 0) return 0;
    const oldest = [...names].slice(0, count);
    for (const name of oldest) names.delete(name);
    this.#overLimit.inc({ limit: 'memory' }, oldest.length);
    return oldest.length;
  }
}
