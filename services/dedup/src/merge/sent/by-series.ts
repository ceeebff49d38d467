import type { Part } from './part.ts';
import type { Piece } from './piece.ts';
import { rowNumbersFor } from './row-numbers.ts';

/** This buffer spares an allocation for all but the largest cohorts. */
const USUAL_SAMPLES = 32_768;
const USUAL_LINKS = new Int32Array(2 * USUAL_SAMPLES);

export interface SeriesVisitor {
  /** Gets a sample by the index of its part, and by its own in that part's piece. */
  sample(part: number, piece: Piece, at: number): void;
  /** Follows the last sample of a series. */
  end(row: number): void;
}

/** Visits the samples of some parts series by series, and those of one series in the order of the parts. */
export function forEachSeries(parts: readonly Part[], visitor: SeriesVisitor): void {
  // The samples are numbered from 1, and each names the next of its series.
  const size = parts.reduce((sum, { length }) => sum + length, 1);
  const links = size <= USUAL_SAMPLES ? USUAL_LINKS.fill(0, 0, size) : new Int32Array(2 * size);
  const next = links.subarray(0, size);
  const partOf = links.subarray(size);
  const newestOfRow = rowNumbersFor(parts);
  const starts: number[] = [];
  const rows: number[] = [];
  const firsts: number[] = [];
  let number = 1;
  for (const [index, part] of parts.entries()) {
    starts.push(number);
    partOf.fill(index, number, number + part.length);
    for (let n = 0; n < part.length; n++, number++) {
      const row = part.row(n);
      const before = newestOfRow[row] ?? 0;
      newestOfRow[row] = next[before] = number;
      if (before !== 0) continue;
      rows.push(row);
      firsts.push(number);
    }
  }
  for (const row of rows) newestOfRow[row] = 0;
  for (let series = 0; series < rows.length; series++) {
    for (let sample = firsts[series] ?? 0; sample !== 0; sample = next[sample] ?? 0) {
      const index = partOf[sample] ?? 0;
      const part = parts[index];
      if (part !== undefined) visitor.sample(index, part.piece, part.index(sample - (starts[index] ?? 0)));
    }
    visitor.end(rows[series] ?? 0);
  }
}
