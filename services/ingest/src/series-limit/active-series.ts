import { type Fingerprint, SeriesTable } from '@tandem/prometheus/series';

import type { SeriesCaps } from '../limits.ts';

/** A series stays active for this long after its last sample. */
export const ACTIVE_MS = 900_000;
/** A pause of the whole tenant counts for at most this much, so that an outage expires nothing. */
const LONGEST_PAUSE_MS = 60_000;
const SWEEP_MS = 60_000;

/** To complete its histograms, a cluster or tenant may exceed its limit by as much again, and at least by this. */
const LEAST_SLACK = 1000;

export const NO_CAPS: SeriesCaps = { perCluster: 0, perTenant: 0 };

/** The active series of one tenant. Series without a pair are kept under the empty name, and only count for the tenant. */
export class ActiveSeries {
  readonly clusters = new Map<string, SeriesTable>();
  size = 0;
  /** When the count was last used, Unix ms. */
  usedAtMs = 0;
  #heardAtMs = Infinity;
  /** The time in which the tenant has been sending. */
  #clockMs = 0;
  #sweptMs = 0;

  /** Notes that the tenant sends at a time, Unix ms, and forgets the series that are no longer active. */
  hear(atMs: number): void {
    this.#clockMs += Math.max(0, Math.min(atMs - this.#heardAtMs, LONGEST_PAUSE_MS));
    this.#heardAtMs = atMs;
    if (this.#clockMs < this.#sweptMs + SWEEP_MS) return;
    this.#sweptMs = this.#clockMs;
    for (const [cluster, table] of this.clusters) {
      this.size -= table.prune(this.#clockMs - ACTIVE_MS);
      if (table.size === 0) this.clusters.delete(cluster);
    }
  }

  /**
   * Keeps a series active, or adds it if there is room. Returns whether it is active.
   *
   * Senders scatter the series of a classic histogram or summary over their requests, and half of one gives wrong
   * quantiles. Its first series therefore also admits its `_count`, which then admits the others beyond the limit.
   */
  admit(
    cluster: string,
    high: number,
    low: number,
    countSeries: () => Fingerprint | undefined,
    caps: SeriesCaps,
  ): boolean {
    let table = this.clusters.get(cluster);
    if (table === undefined || table.find(high, low) < 0) {
      const count = countSeries();
      const isBegun = count !== undefined && table !== undefined && table.find(count.high, count.low) >= 0;
      if (isFull(this.size, caps.perTenant, isBegun)) return false;
      if (cluster !== '' && isFull(table?.size ?? 0, caps.perCluster, isBegun)) return false;
      if (table === undefined) this.clusters.set(cluster, (table = new SeriesTable({ capacity: 0 })));
      this.size++;
      if (count !== undefined && !isBegun) {
        table.advance(count.high, count.low, this.#sweptMs);
        this.size++;
      }
    }
    table.advance(high, low, this.#sweptMs);
    return true;
  }
}

function isFull(size: number, cap: number, hasSlack: boolean): boolean {
  return cap > 0 && size >= cap + (hasSlack ? Math.max(cap, LEAST_SLACK) : 0);
}
