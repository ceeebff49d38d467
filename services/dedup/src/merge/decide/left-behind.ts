// A sender that has just started does not know which series it had, and never ends those that went meanwhile.
import { HOLE_INTERVALS, QUEUES_APART_MS } from '@tandem/prometheus/series';

import type { Emitted, OutputView } from '../output-view.ts';
import type { Cohort } from '../sent/cohorts.ts';
import type { Part } from '../sent/part.ts';
import type { Piece } from '../sent/piece.ts';
import { dueMs, isBacklog, mayReorder, progressOf } from '../situation.ts';
import { DELIVERY_MS } from '../waits.ts';

/** Series that get a stale marker at the time of one scrape, each with a piece that has its labels. */
export type Ends = ReadonlyMap<number, ReadonlyMap<number, Piece>>;

/**
 * Finds the running series that the source's scrapes have gone on without, and that another replica has ended or had
 * supplied. They end with the first of those scrapes, once the source has gone on sending for the grace period.
 */
export function leftBehind(key: number, cohort: Cohort, emitted: Emitted, view: OutputView): Ends {
  const { rows, parts, copies } = cohort;
  const { table, situation } = view;
  const { source, lastMs, intervalMs } = emitted;
  const ends = new Map<number, Map<number, Piece>>();
  const hasFallenBehind = (row: number): boolean => table.lastMs(row) < lastMs - intervalMs / 2 && view.isRunning(row);
  const mayEnd = ({ piece }: Part): boolean => piece.sent.replica !== source;
  const { heardAtMs = -Infinity, reachedMs = -Infinity } = progressOf(situation, source) ?? {};
  // The queues of a sender that is catching up can be further apart than the grace period.
  if (mayReorder(situation, source)) return ends;
  if (!parts.some(mayEnd) || !view.kindsOf(key, cohort).rows.some(hasFallenBehind)) return ends;
  const behind = new Set(rows.filter(hasFallenBehind));
  const newest = new Map<number, { readonly timeMs: number; readonly isStale: boolean; readonly piece: Piece }>();
  for (const part of parts) {
    const { piece } = part;
    for (let n = 0; n < part.length; n++) {
      const at = part.index(n);
      const row = piece.row(at);
      const timeMs = piece.timeMs(at);
      if (!behind.has(row) || timeMs <= table.lastMs(row) - intervalMs) continue;
      if (piece.sent.replica === source && timeMs > table.lastMs(row)) behind.delete(row);
      if (piece.sent.replica !== source && timeMs > (newest.get(row)?.timeMs ?? -Infinity))
        newest.set(row, { timeMs, isStale: piece.isStale(at), piece });
    }
  }
  for (const [row, { timeMs, isStale, piece }] of newest) {
    const next = copies.get(source)?.find((scrape) => scrape.timeMs > table.lastMs(row) + intervalMs / 2);
    // vmagent's marker for another series of a delayed target is no scrape, and lies far ahead of this one's samples.
    const isFarAhead = (next?.timeMs ?? 0) - table.lastMs(row) > HOLE_INTERVALS * intervalMs + DELIVERY_MS;
    if (next?.kind === 'end' && (isFarAhead || isBacklog(table.lastMs(row), table.seenMs(row)))) continue;
    if (!behind.has(row) || next === undefined || next.timeMs > lastMs) continue;
    const isEnded = isStale && timeMs <= next.timeMs + intervalMs;
    const isAbandoned = source === situation.elected && view.sourceOf(row) !== source;
    // After a pause, the queue with the rest of the scrape can be the last to resume.
    const isCutOff = next.kind === 'data' && next.timeMs === lastMs && heardAtMs > dueMs(next.arrivedMs, intervalMs);
    // Markers alone may be all that is new in a scrape, if its other series have kept their own timestamps.
    const wholeMs = next.kind === 'end' ? dueMs(next.arrivedMs, intervalMs) : next.arrivedMs + QUEUES_APART_MS;
    // Log time also passes in an outage, or if Tandem's clock leaps, so dedup also waits for a later sample of the source.
    const isWhole = heardAtMs >= wholeMs && reachedMs > next.timeMs && !isCutOff;
    if (!isWhole || !(isEnded || isAbandoned)) continue;
    ends.set(next.timeMs, (ends.get(next.timeMs) ?? new Map<number, Piece>()).set(row, piece));
  }
  return ends;
}
