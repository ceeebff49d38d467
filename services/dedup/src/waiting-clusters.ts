import { clusterIdOf } from '@tandem/records';

import type { ClusterWait } from './order/order-keeper.ts';

/** A wait of this length can make a cluster count as behind. */
const LONG_MS = 30_000;
/** The cluster's record goes on saying so until its next update, which is usually stored within this time. */
const LINGER_MS = 40_000;

interface Seen extends ClusterWait {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** Adds up the waiting samples of each cluster. After a long wait it lists the cluster with 0 for a while. */
export class WaitingClusters {
  #seen = new Map<string, Seen>();

  update(waits: readonly ClusterWait[], nowMs: number): Iterable<ClusterWait> {
    const before = this.#seen;
    this.#seen = new Map();
    for (const { tenant, cluster, samples } of waits) {
      const id = clusterIdOf(tenant, cluster);
      const last = before.get(id);
      const sinceMs = last !== undefined && last.samples > 0 ? last.sinceMs : nowMs;
      const all = samples + (this.#seen.get(id)?.samples ?? 0);
      this.#seen.set(id, { tenant, cluster, samples: all, sinceMs, untilMs: nowMs });
    }
    for (const [id, last] of before) {
      const lingers = last.untilMs - last.sinceMs >= LONG_MS && Math.abs(nowMs - last.untilMs) < LINGER_MS;
      if (lingers && !this.#seen.has(id)) this.#seen.set(id, { ...last, samples: 0 });
    }
    return this.#seen.values();
  }
}
