import { BATCH_DEADLINE_MS, HOLE_INTERVALS, SLOWEST_SCRAPE_MS, type SeriesTable } from '@tandem/prometheus/series';

import type { BodySamples } from '../output/body-samples.ts';
import type { HoldReason, SampleGate } from '../output/repeat-tracker.ts';
import type { SeriesIndex } from '../output/series-index.ts';

/** Prometheus' default scrape interval, which stands in until a series has shown its own. */
const DEFAULT_INTERVAL_MS = 60_000;

/**
 * Keeps each series with the replica that has sent its last sample, until that has missed a scrape (README.md). If `a`
 * scrapes every 15 s and stops after 12:00:00, the series goes to `b` with its first sample after 12:00:22.5.
 */
export class SeriesGate implements SampleGate {
  readonly sees = 'changes';
  readonly #index: SeriesIndex;
  readonly #tableKey: string;
  readonly #replica: string;
  /** Whether another replica supplies any series of the body. It then gets the first chance at the new ones too. */
  #isCopy = false;
  /** The rows from here on are those that the body adds. A new series that has been held before has an earlier one. */
  #firstNewRow = 0;

  constructor(index: SeriesIndex, tableKey: string, replica: string) {
    this.#index = index;
    this.#tableKey = tableKey;
    this.#replica = replica;
  }

  plan(samples: BodySamples): void {
    const table = this.#index.table(this.#tableKey);
    this.#firstNewRow = table.size;
    for (let at = 0; at < samples.length && !this.#isCopy; at++) {
      const row = table.find(samples.high(at), samples.low(at));
      this.#isCopy = row >= 0 && this.#isTaken(table, row, samples.timestampMs(at));
    }
  }

  hold(row: number, samples: BodySamples, position: number): HoldReason | undefined {
    const table = this.#index.table(this.#tableKey);
    const isHeld = row >= this.#firstNewRow ? this.#isCopy : this.#isTaken(table, row, samples.timestampMs(position));
    return isHeld ? 'standby' : undefined;
  }

  /** Checks whether a series is another replica's at a sample time. */
  #isTaken(table: SeriesTable, row: number, timestampMs: number): boolean {
    const source = this.#index.sources(this.#tableKey).get(table.source(row));
    if (source === undefined || source.replica === this.#replica) return false;
    const sinceMs = timestampMs - table.lastMs(row);
    // The other replica may have renamed the series, so continuing it would count it twice.
    if (table.hasEnded(row)) return sinceMs <= SLOWEST_SCRAPE_MS;
    const intervalMs = table.intervalMs(row) || DEFAULT_INTERVAL_MS;
    return sinceMs <= Math.max(HOLE_INTERVALS * intervalMs, intervalMs + BATCH_DEADLINE_MS);
  }
}
