import type { SeriesTable } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

/**
 * Some rows of a series table, of which each stands for all that differ from it only in their values. The series of one
 * scrape have the same times and the same source, so a question about 500 of them is usually one about a single row.
 */
export interface AlikeRows {
  /** The first row of each kind, in their original order. */
  readonly rows: readonly number[];
  readonly counts: readonly number[];
}

/** A row is compared with at most this many kinds, which bounds the work if all rows differ. */
const MAX_COMPARISONS = 32;

export function alikeRows(table: SeriesTable, all: readonly number[]): AlikeRows {
  const rows: number[] = [];
  const counts: number[] = [];
  const kindsByTime = new Map<number, number[]>();
  let kinds: number[] = [];
  let lastMs = NaN;
  for (const row of all) {
    if (table.lastMs(row) !== lastMs) {
      lastMs = table.lastMs(row);
      kinds = entryOf(kindsByTime, lastMs, () => []);
    }
    let at = 0;
    while (at < kinds.length && !table.isAlike(row, rows[kinds[at] ?? 0] ?? 0)) at++;
    const kind = kinds[at];
    if (kind !== undefined) {
      counts[kind] = (counts[kind] ?? 0) + 1;
      continue;
    }
    if (kinds.length < MAX_COMPARISONS) kinds.push(rows.length);
    rows.push(row);
    counts.push(1);
  }
  return { rows, counts };
}
