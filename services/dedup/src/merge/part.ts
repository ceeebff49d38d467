import type { Piece } from './piece.ts';

/** Neighbouring samples of a part that have one timestamp, and are all stale markers or none. */
interface Stretch {
  readonly from: number;
  to: number;
  /** The timestamp, and the time of its scrape, Unix ms. */
  readonly timestampMs: number;
  readonly timeMs: number;
  readonly isStale: boolean;
  /** Whether all its values are 0. */
  isZero: boolean;
}

/** Some samples of a piece with the rows of their series: all of them, or those of one cohort. */
export class Part {
  readonly piece: Piece;
  /** The index of each sample in the piece's list, and the row of its series. */
  readonly indexes: readonly number[];
  readonly rows: readonly number[];
  readonly highestRow: number = -1;
  readonly stretches: readonly Stretch[];
  /** The newest timestamp, Unix ms. */
  readonly untilMs: number = -Infinity;

  constructor(piece: Piece, indexes: readonly number[], rows: readonly number[]) {
    this.piece = piece;
    this.indexes = indexes;
    this.rows = rows;
    const { samples } = piece;
    const stretches: Stretch[] = [];
    let stretch: Stretch | undefined;
    for (let n = 0; n < indexes.length; n++) {
      const at = indexes[n] ?? 0;
      const timestampMs = samples.timestampMs(at);
      const isStale = samples.isStale(at);
      if (stretch?.timestampMs !== timestampMs || stretch.isStale !== isStale) {
        stretches.push((stretch = { from: n, to: n, timestampMs, timeMs: piece.timeMs(at), isStale, isZero: true }));
        this.untilMs = Math.max(this.untilMs, timestampMs);
      }
      stretch.to++;
      stretch.isZero &&= samples.value(at) === 0;
      this.highestRow = Math.max(this.highestRow, rows[n] ?? 0);
    }
    this.stretches = stretches;
  }
}
