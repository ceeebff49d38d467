import type { SeriesTable } from '@tandem/prometheus/series';

import type { Piece } from './piece.ts';

/** Neighbouring samples of a part that have one timestamp, and are all stale markers or none. */
export interface Stretch {
  readonly from: number;
  to: number;
  /** The timestamp, and the time of its scrape, Unix ms. */
  readonly timestampMs: number;
  readonly timeMs: number;
  readonly isStale: boolean;
}

/** Some samples of a piece: all of them, or those of one cohort. */
export class Part {
  readonly piece: Piece;
  readonly length: number;
  /** The oldest time of a scrape, and the newest timestamp, Unix ms. */
  readonly fromMs: number = Infinity;
  readonly untilMs: number = -Infinity;
  readonly #indexes: readonly number[] | undefined;
  #firstNew = 0;

  /** @param indexes those of its samples in the piece, unless it has all */
  constructor(piece: Piece, indexes?: readonly number[]) {
    this.piece = piece;
    this.length = indexes?.length ?? piece.length;
    this.#indexes = indexes;
    for (const { timeMs, timestampMs } of this.stretches()) {
      this.fromMs = Math.min(this.fromMs, timeMs);
      this.untilMs = Math.max(this.untilMs, timestampMs);
    }
  }

  /** Returns the index of its nth sample in the piece. */
  index(n: number): number {
    return this.#indexes === undefined ? n : (this.#indexes[n] ?? 0);
  }

  row(n: number): number {
    return this.piece.row(this.index(n));
  }

  rows(): readonly number[] {
    return Array.from({ length: this.length }, (_, n) => this.row(n));
  }

  /** Returns its first sample that is newer than the output of its series, or its length. The output never goes back. */
  firstNew(table: SeriesTable): number {
    const { piece, length } = this;
    let n = this.#firstNew;
    while (n < length && piece.timestampMs(this.index(n)) <= table.lastMs(this.row(n))) n++;
    return (this.#firstNew = n);
  }

  /** They are not kept, because a target with timestamps of its own can have one for each sample. */
  stretches(): readonly Stretch[] {
    const { piece, length } = this;
    const stretches: Stretch[] = [];
    const step = piece.isUniform ? length : 1;
    let stretch: Stretch | undefined;
    for (let n = 0; n < length; n += step) {
      const at = this.index(n);
      const timestampMs = piece.timestampMs(at);
      const isStale = piece.isStale(at);
      if (stretch?.timestampMs !== timestampMs || stretch.isStale !== isStale) {
        stretch = { from: n, to: n, timestampMs, timeMs: piece.timeMs(at), isStale };
        stretches.push(stretch);
      }
      stretch.to += step;
    }
    return stretches;
  }

  hasOnlyZeros({ from, to }: Stretch): boolean {
    for (let n = from; n < to; n++) if (this.piece.value(this.index(n)) !== 0) return false;
    return true;
  }
}
