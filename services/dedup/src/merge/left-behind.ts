// A sender that has just started does not know which series it had, and never ends those that went meanwhile.
import { HOLE_INTERVALS } from '@tandem/prometheus/series';

import type { Cohort } from './cohorts.ts';
import type { Emitted, OutputView } from './output-view.ts';
import type { Piece } from './piece.ts';
import { GRACE_MS } from './situation.ts';

/** Series that get a stale marker at the time of one scrape, each with a piece that has its labels. */
export type Ends = ReadonlyMap<number, ReadonlyMap<number, Piece>>;

/**
 * Finds the running series that the source's scrapes have gone on without, and that another replica has ended. They end
 * with the first of those scrapes, once the rest of it has had the grace period to arrive.
 */
export function leftBehind({ rows, parts, copies }: Cohort, emitted: Emitted, view: OutputView): Ends {
  const { table, situation } = view;
  const { source, lastMs, intervalMs } = emitted;
  const ends = new Map<number, Map<number, Piece>>();
  const behind = new Set(rows.filter((row) => table.lastMs(row) < lastMs - intervalMs / 2 && view.isRunning(row)));
  const newest = new Map<number, { readonly timeMs: number; readonly isStale: boolean; readonly piece: Piece }>();
  for (const { piece, indexes, rows: own } of behind.size === 0 ? [] : parts) {
    for (const [n, at] of indexes.entries()) {
      const row = own[n] ?? -1;
      const timeMs = piece.timeMs(at);
      if (!behind.has(row) || timeMs <= table.lastMs(row) - intervalMs) continue;
      if (piece.sent.replica === source && timeMs > table.lastMs(row)) behind.delete(row);
      if (piece.sent.replica !== source && timeMs > (newest.get(row)?.timeMs ?? -Infinity))
        newest.set(row, { timeMs, isStale: piece.samples.isStale(at), piece });
    }
  }
  for (const [row, { timeMs, isStale, piece }] of newest) {
    const next = copies.get(source)?.find((scrape) => scrape.timeMs > table.lastMs(row) + intervalMs / 2);
    // vmagent's marker for another series of a delayed target is no scrape, and lies far ahead of this one's samples.
    if (next?.kind === 'end' && next.timeMs - table.lastMs(row) > HOLE_INTERVALS * intervalMs + GRACE_MS) continue;
    if (!behind.has(row) || !isStale || next === undefined || next.timeMs > lastMs) continue;
    if (next.arrivedMs > situation.nowMs - GRACE_MS || timeMs > next.timeMs + intervalMs) continue;
    ends.set(next.timeMs, (ends.get(next.timeMs) ?? new Map<number, Piece>()).set(row, piece));
  }
  return ends;
}
