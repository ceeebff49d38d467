import type { Candidate, OutputView } from '../output-view.ts';
import type { Cohort } from '../sent/cohorts.ts';
import type { Listed } from '../sent/listed.ts';
import type { Piece } from '../sent/piece.ts';
import { electedHeldFromMs } from '../situation.ts';

/** A sample that may be emitted, with its place in a piece. */
export interface Picked extends Candidate {
  readonly piece: Piece;
  readonly at: number;
}

/**
 * Returns the elected replica's samples of a cohort that are newer than the last of their series, oldest first.
 *
 * @param intervalMs the cohort's interval, or NaN
 */
export function heldOf({ parts }: Cohort, { table, situation }: OutputView, intervalMs: number): readonly Picked[] {
  const fromMs = electedHeldFromMs(situation);
  // A stale marker can wait for one interval more.
  const markersFromMs = Math.max(fromMs - (intervalMs || 0), situation.electedFromMs);
  const held: Picked[] = [];
  for (const part of parts) {
    const { piece } = part;
    const { sent } = piece;
    if (sent.replica !== situation.elected || sent.arrivedMs < markersFromMs) continue;
    for (let n = part.firstNew(table); n < part.length; n++) {
      const at = part.index(n);
      const row = piece.row(at);
      const timestampMs = piece.timestampMs(at);
      const isStale = piece.isStale(at);
      if (timestampMs > table.lastMs(row) && (isStale || sent.arrivedMs >= fromMs))
        held.push({ sent, row, timestampMs, isStale, piece, at });
    }
  }
  return held.sort((a, b) => a.timestampMs - b.timestampMs);
}

/** Returns the first of some samples in each series, by row. */
export function firstOfEach(picks: readonly Picked[]): ReadonlyMap<number, Picked> {
  return new Map(picks.toReversed().map((picked) => [picked.row, picked]));
}

export function valueOf({ piece, at }: Picked): number {
  return piece.value(at);
}

/** Returns the records of some samples in the order of the log. */
export function recordsOf(picks: readonly Picked[]): readonly Listed[] {
  return [...new Set(picks.map(({ piece }) => piece.sent))].sort((a, b) => a.offset - b.offset);
}
