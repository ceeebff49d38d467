import { ActiveTime, type Fingerprint, SeriesTable, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import type { SeriesCaps } from '../limits.ts';

/** A series stays active for this long after its last sample. */
export const ACTIVE_MS = 900_000;
const SWEEP_MS = 60_000;

/** To complete its histograms, a cluster or tenant may exceed its limit by as much again, and at least by this. */
const LEAST_SLACK = 1000;

export const NO_CAPS: SeriesCaps = { perCluster: 0, perTenant: 0 };

/** Keeps a series active, or adds it if there is room. Returns whether it is active. */
type Admit = (high: number, low: number, countSeries: () => Fingerprint | undefined) => boolean;

/** The series of one cluster. They age in the time of its samples, so a backlog counts as if it had come on time. */
interface Counted {
  readonly table: SeriesTable;
  /** Its newest sample, Unix ms. */
  newestMs: number;
  /** The sample time that has passed, in which a hole counts for one scrape interval at most. */
  clockMs: number;
  sweptMs: number;
  /** The tenant's active time at its last record. */
  heardMs: number;
}

/** The clusters of a tenant, and the sum of their series. */
interface Count {
  readonly clusters: Map<string, Counted>;
  size: number;
}

/** The active series of one tenant. Series without a pair are kept under the empty name, and only count for the tenant. */
export class ActiveSeries {
  readonly present: Count = { clusters: new Map(), size: 0 };
  /** The backlog of a slower replica or queue has the same limits, but takes no room from the present. */
  readonly #past: Count = { clusters: new Map(), size: 0 };
  /** When the count was last used, Unix ms. */
  usedAtMs = 0;
  readonly #time = new ActiveTime();
  #sweptMs = 0;

  /** Notes a record by its newest sample and its arrival, Unix ms. Returns the judge of its series. */
  hear(name: string, newestMs: number, atMs: number, caps: SeriesCaps): Admit {
    const timeMs = Math.min(newestMs, atMs);
    const present = this.present.clusters.get(name);
    const count = timeMs < (present?.newestMs ?? -Infinity) - ACTIVE_MS ? this.#past : this.present;
    const cluster = this.#advance(count, name, timeMs, atMs);
    const { table } = cluster;
    const seenMs = cluster.sweptMs - Math.min(ACTIVE_MS, Math.max(0, cluster.newestMs - timeMs - SLOWEST_SCRAPE_MS));
    // Senders scatter the series of a classic histogram or summary over their requests, and half of one gives wrong
    // quantiles. Its first series therefore also admits its `_count`, which then admits the others beyond the limit.
    return (high, low, countSeries) => {
      if (table.find(high, low) < 0) {
        const total = countSeries();
        const isBegun = total !== undefined && table.find(total.high, total.low) >= 0;
        if (
          isFull(count.size, caps.perTenant, isBegun) ||
          (name !== '' && isFull(table.size, caps.perCluster, isBegun))
        )
          return (present?.table.find(high, low) ?? -1) >= 0;
        count.clusters.set(name, cluster);
        count.size++;
        if (total !== undefined && !isBegun) {
          table.advance(total.high, total.low, seenMs);
          count.size++;
        }
      }
      table.advance(high, low, seenMs);
      return true;
    };
  }

  /** Forgets the series that have ended, and the clusters that are silent. */
  #advance(count: Count, name: string, timeMs: number, atMs: number): Counted {
    const cluster = count.clusters.get(name) ?? {
      table: new SeriesTable({ capacity: 0 }),
      newestMs: timeMs,
      clockMs: ACTIVE_MS,
      sweptMs: ACTIVE_MS,
      heardMs: 0,
    };
    const stepMs = Math.min(Math.max(0, timeMs - cluster.newestMs), SLOWEST_SCRAPE_MS);
    this.#time.advance(atMs, stepMs);
    const { elapsedMs } = this.#time;
    cluster.newestMs = Math.max(cluster.newestMs, timeMs);
    cluster.clockMs += stepMs;
    cluster.heardMs = elapsedMs;
    if (cluster.clockMs >= cluster.sweptMs + SWEEP_MS) {
      cluster.sweptMs = cluster.clockMs;
      count.size -= cluster.table.prune(cluster.clockMs - ACTIVE_MS);
    }
    if (elapsedMs < this.#sweptMs + SWEEP_MS) return cluster;
    this.#sweptMs = elapsedMs;
    for (const each of [this.present, this.#past]) {
      for (const [silent, { table, heardMs }] of each.clusters) {
        if (heardMs < elapsedMs - ACTIVE_MS && each.clusters.delete(silent)) each.size -= table.size;
      }
    }
    return cluster;
  }
}

function isFull(size: number, cap: number, hasSlack: boolean): boolean {
  return cap > 0 && size >= cap + (hasSlack ? Math.max(cap, LEAST_SLACK) : 0);
}
