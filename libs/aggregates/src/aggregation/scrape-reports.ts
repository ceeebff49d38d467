import { LOOKBACK_MS } from '../forms/schedule.ts';

/** With this many, one is nearly sure to be in each of a sender's 50 queues. */
const MAX_FOLLOWED = 256;

/** Times are Unix ms. */
interface Report {
  readonly timeMs: number;
  /** When its next sample is expected. It is ∞ after the first. */
  readonly dueMs: number;
}

/**
 * Follows some of a cluster's `up` series. Other series may end without a stale marker, but a sender that keeps running
 * always ends these with one. If one is missing after an outage, its queue has therefore not resumed.
 */
export class ScrapeReports {
  /** By half of the fingerprint. */
  readonly #reports = new Map<number, Report>();

  /** Three numbers for each series, which {@link restore} takes. */
  get stored(): number[] {
    return [...this.#reports].flatMap(([id, { timeMs, dueMs }]) => [id, timeMs, dueMs]);
  }

  restore(stored: readonly number[]): void {
    for (let at = 0; at < stored.length; at += 3) {
      const [id = 0, timeMs = 0, dueMs = 0] = stored.slice(at, at + 3);
      this.#reports.set(id, { timeMs, dueMs });
    }
  }

  note(id: number, timeMs: number): void {
    const lastMs = this.#reports.get(id)?.timeMs;
    if (lastMs === undefined ? this.#reports.size >= MAX_FOLLOWED : timeMs <= lastMs) return;
    this.#reports.set(id, { timeMs, dueMs: lastMs === undefined ? Infinity : 2 * timeMs - lastMs });
  }

  end(id: number): void {
    this.#reports.delete(id);
  }

  /** Checks whether a series has had no sample since a pause began, although one was due between two times. */
  lacksAny(pausedMs: number, fromMs: number, toMs: number): boolean {
    for (const { timeMs, dueMs } of this.#reports.values())
      if (timeMs <= pausedMs && dueMs > fromMs && dueMs < toMs) return true;
    return false;
  }

  /** Drops the series that were gone at a time, such as those that a sender's restart has left without a marker. */
  forget(atMs: number): void {
    for (const [id, { timeMs }] of this.#reports) if (timeMs < atMs - LOOKBACK_MS) this.#reports.delete(id);
  }
}
