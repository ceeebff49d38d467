import { MAX_SCRAPE_MS } from '../forms/form.ts';

/**
 * Remembers in which scrapes of a job known series have gone on. All samples of a scrape share their timestamp. A series
 * that begins in such a scrape is therefore new in its pod, and not one of a pod that has been renamed.
 */
export class Job {
  /** Their timestamps, Unix ms. */
  readonly continuedMs = new Set<number>();
  #lastMs = NaN;

  noteContinued(timeMs: number): void {
    if (timeMs !== this.#lastMs) this.continuedMs.add(timeMs);
    this.#lastMs = timeMs;
  }

  /** A series asks at its second sample, so older scrapes are of no use. */
  forget(newestMs: number): void {
    this.#lastMs = NaN;
    for (const timeMs of this.continuedMs)
      if (Math.abs(newestMs - timeMs) > MAX_SCRAPE_MS) this.continuedMs.delete(timeMs);
  }
}
