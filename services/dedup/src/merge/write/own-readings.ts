import { CLOCKS_APART_MS, type SeriesTable } from '@tandem/prometheus/series';

import type { Part } from '../sent/part.ts';

/** One value of a series. */
interface Reading {
  readonly row: number;
  readonly timestampMs: number;
  readonly value: number;
}

/** Holds one replica's values of some series. They show whether a counter was really reset, and how fast it grows. */
export class OwnReadings {
  readonly #table: SeriesTable;
  /** By row, oldest first. */
  readonly #readings: ReadonlyMap<number, Reading[]>;

  constructor(table: SeriesTable, parts: readonly Part[], replica: string, rows: readonly number[]) {
    this.#table = table;
    this.#readings = new Map(rows.map((row) => [row, []]));
    for (const part of parts.filter(({ piece }) => piece.sent.replica === replica)) {
      const { piece } = part;
      for (let n = 0; n < part.length; n++) {
        const at = part.index(n);
        const row = piece.row(at);
        if (!piece.isStale(at))
          this.#readings.get(row)?.push({ row, timestampMs: piece.timestampMs(at), value: piece.value(at) });
      }
    }
    for (const readings of this.#readings.values()) readings.sort((a, b) => a.timestampMs - b.timestampMs);
  }

  /** Checks whether a reading is below the output although the replica has seen no reset that the output lacks. */
  fallsFalsely({ row, timestampMs, value }: Reading): boolean {
    const lastMs = this.#table.lastMs(row);
    if (!(value < this.#table.value(row)) || timestampMs - lastMs > CLOCKS_APART_MS) return false;
    const earlier = (this.#readings.get(row) ?? []).filter((reading) => reading.timestampMs <= timestampMs);
    const isNewReset = (reading: Reading, at: number): boolean => {
      const before = earlier[at - 1]?.value ?? -Infinity;
      return reading.value < before && (reading.timestampMs > lastMs || before <= this.#table.value(row));
    };
    return !earlier.some(isNewReset) && earlier.some((reading) => reading.timestampMs <= lastMs);
  }

  /** Checks whether a reading is further above the output than the replica has ever seen its series rise. */
  leaps({ row, timestampMs, value }: Reading): boolean {
    const pace = this.#paceOf(row);
    const spanMs = timestampMs - this.#table.lastMs(row) + CLOCKS_APART_MS;
    return pace > 0 && value - this.#table.value(row) > pace * spanMs;
  }

  /** Checks whether a reading is so far below the output that the replica counts for itself, and will not catch up. */
  staysBelow({ row, value }: Reading): boolean {
    const pace = this.#paceOf(row);
    return pace > 0 && this.#table.value(row) - value > 2 * pace * CLOCKS_APART_MS;
  }

  /** Checks whether the replica has seen a series fall after the output's last sample, and by the time of a reading. */
  showsReset({ row, timestampMs }: Omit<Reading, 'value'>): boolean {
    const lastMs = this.#table.lastMs(row);
    return (this.#readings.get(row) ?? []).some(
      (reading, at, all) =>
        reading.timestampMs > lastMs &&
        reading.timestampMs <= timestampMs &&
        reading.value < (all[at - 1]?.value ?? -Infinity),
    );
  }

  /** Checks whether a value continues an earlier reading, although the output has fallen below that since. */
  lacksReset({ row, value }: Omit<Reading, 'timestampMs'>): boolean {
    const before = this.#readings.get(row)?.findLast(({ timestampMs }) => timestampMs < this.#table.lastMs(row));
    return before !== undefined && this.#table.value(row) < before.value && before.value <= value;
  }

  /** Returns the fastest rise between two readings, per millisecond. */
  #paceOf(row: number): number {
    const readings = this.#readings.get(row) ?? [];
    let pace = 0;
    for (const [at, after] of readings.entries()) {
      const before = readings[at - 1];
      if (before !== undefined && after.timestampMs > before.timestampMs)
        pace = Math.max(pace, (after.value - before.value) / (after.timestampMs - before.timestampMs));
    }
    return pace;
  }
}
