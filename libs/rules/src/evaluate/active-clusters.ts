import type { GroupPartial } from '@tandem/promql/aggregate';

import { CLUSTER } from '../plan/per-cluster.ts';
import { LOOKBACK_MS } from '../plan/series-program.ts';

/** Only a sender whose timestamps jump about has more than a few. */
const MAX_STRETCHES = 100;

/** Returns the partial that says that a cluster is active. */
export function presenceOf(cluster: string): GroupPartial {
  return { labels: [{ name: CLUSTER, value: cluster }], partial: { numbers: [1] } };
}

/** Knows when the HA clusters of a tenant have had samples, including those that no rule selects. */
export class ActiveClusters {
  /** The stretches of time (Unix ms) in which a cluster has had no gap as long as the lookback. */
  readonly #stretches = new Map<string, { fromMs: number; toMs: number }[]>();

  markSeen(cluster: string, fromMs: number, toMs: number): void {
    const stretches = this.#stretches.get(cluster) ?? [];
    this.#stretches.set(cluster, stretches);
    const near = stretches.findLast((own) => fromMs <= own.toMs + LOOKBACK_MS && toMs + LOOKBACK_MS >= own.fromMs);
    if (near !== undefined)
      Object.assign(near, { fromMs: Math.min(near.fromMs, fromMs), toMs: Math.max(near.toMs, toMs) });
    else if (stretches.push({ fromMs, toMs }) > MAX_STRETCHES) stretches.shift();
  }

  /** Returns the clusters with a sample in the lookback. A restart rereads that far. */
  activeAt(timeMs: number): readonly string[] {
    return [...this.#stretches]
      .filter(([, stretches]) => stretches.some(({ fromMs, toMs }) => fromMs <= timeMs && toMs + LOOKBACK_MS > timeMs))
      .map(([cluster]) => cluster);
  }

  /** Forgets what no evaluation needs, and returns the time of the earliest that is still to come. */
  sweep(nextOf: (cluster: string) => number): number {
    let leastMs = Infinity;
    for (const [cluster, stretches] of this.#stretches) {
      const timeMs = nextOf(cluster);
      leastMs = Math.min(leastMs, timeMs);
      const needed = stretches.filter(({ toMs }) => toMs + LOOKBACK_MS > timeMs);
      if (needed.length === 0) this.#stretches.delete(cluster);
      else this.#stretches.set(cluster, needed);
    }
    return leastMs;
  }
}
