import { sumIn } from '@tandem/system-tests/harness/stage/tandem-api';

/** A count is missing if the program has not shown its metric. */
export interface DedupCounts {
  rereadBytes?: number;
  elections?: number;
}

const COUNTERS = [
  ['rereadBytes', 'tandem_dedup_reread_bytes_total'],
  ['elections', 'tandem_ha_tracker_elected_replica_changes_total'],
] as const;

/** Follows dedup's metrics across restarts. */
export class DedupTally {
  readonly #highest = new Map<string, number>();
  #counts: DedupCounts = {};

  /** Takes a page of `/metrics`. The counters of each process begin at 0. */
  add(pid: number, page: string): void {
    for (const [count, metric] of COUNTERS) {
      if (!page.includes(metric)) continue;
      const key = `${pid} ${metric}`;
      const before = this.#highest.get(key) ?? 0;
      const value = Math.max(before, sumIn(page, metric));
      this.#highest.set(key, value);
      this.#counts[count] = (this.#counts[count] ?? 0) + value - before;
    }
  }

  /** Returns the counts since the last call. */
  take(): DedupCounts {
    const counts = this.#counts;
    this.#counts = {};
    return counts;
  }
}
