import { compareText } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import type { MetricKind } from '../entries/index.ts';
import type { Arrival, Schedule } from '../forms/schedule.ts';
import type { Cluster } from './cluster.ts';
import { RecordReader } from './record-reader.ts';
import type { Room } from './room.ts';
import type { Written } from './slot.ts';
import { Tenant } from './tenant.ts';

/** New samples of an aggregate, or of one of its late series. */
export interface Closed extends Written {
  readonly cluster: Pick<Cluster, 'tenant' | 'name'>;
  readonly kind: MetricKind | undefined;
}

export interface AggregationOptions {
  readonly schedule: Schedule;
  readonly room: Room;
  /** When the log was last restored from a backup, Unix ms. */
  readonly restoredMs?: number | undefined;
}

/** The samples of one call fit into a transaction. */
export const MAX_CLOSED_SAMPLES = 100_000;

/**
 * Computes the aggregates of one target. Its results depend only on the records that it reads, on the times at which it
 * is asked to close, on the schedule, and on which metrics have room. While that stays the same, it can be rebuilt by
 * doing the same again.
 */
export class Aggregation {
  readonly tenants = new Map<string, Tenant>();
  readonly room: Room;
  readonly #schedule: Schedule;
  readonly #restoredMs: number;

  constructor({ schedule, room, restoredMs = -Infinity }: AggregationOptions) {
    this.room = room;
    room.watch(this.tenants);
    this.#schedule = schedule;
    this.#restoredMs = restoredMs;
  }

  get isEmpty(): boolean {
    return [...this.tenants.values()].every(({ metrics }) => metrics.size === 0);
  }

  tenantOf(name: string): Tenant {
    return entryOf(this.tenants, name, () => new Tenant(name));
  }

  /** Returns a reader for a record's body, unless no entries apply to it. */
  readerOf(arrival: Arrival): RecordReader | undefined {
    const schedule = this.#schedule;
    const version = schedule.versionOf(arrival);
    if (version === undefined) return undefined;
    const tenant = this.tenantOf(arrival.tenant);
    if (arrival.cluster !== undefined) tenant.clusters.get(arrival.cluster)?.noteArrival(arrival);
    return new RecordReader({ tenant, room: this.room, schedule, version, arrival, restoredMs: this.#restoredMs });
  }

  /** Returns the samples that wait for nothing more at a log time, up to about {@link MAX_CLOSED_SAMPLES}. */
  close(nowMs: number): readonly Closed[] {
    const closed: Closed[] = [];
    let samples = 0;
    // Tenants are sorted by name, because an aggregator that starts from a snapshot may meet them in another order.
    for (const { metrics } of [...this.tenants.values()].sort((a, b) => compareText(a.name, b.name))) {
      for (const { key, cluster, outputs, nextClose } of metrics.values()) {
        if (!nextClose.isDue(nowMs)) continue;
        const isCrowdedOut = this.room.isCrowdedOut(key);
        const present = { nowMs, cluster, isCrowdedOut, changeMs: this.#schedule.lastEndMs(key) };
        for (const output of outputs.values()) {
          if (output.slots.length === 0) continue;
          for (const written of output.close(present)) {
            closed.push({ cluster, kind: output.kind, ...written });
            samples += written.points.length;
          }
          if (samples >= MAX_CLOSED_SAMPLES) return closed;
        }
        nextClose.reset(outputs.values());
      }
    }
    return closed;
  }

  forget(nowMs: number): void {
    for (const tenant of this.tenants.values()) tenant.forget(nowMs, (metric) => this.room.keepingOf(metric));
  }
}
