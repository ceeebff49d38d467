// Compares what the replicas have of the same counters. A counter that all of them read never reads lower later.
import { CLOCKS_APART_MS } from '@tandem/prometheus/series';

import type { Point, PointList } from './point-list.ts';

export interface Copies {
  /** By the number of the replica. */
  readonly sent: readonly PointList[];
  /** Whether its name or its metadata say so. */
  readonly isCounter: boolean;
}

/** A counter is `apart` if one replica reads less than another did a minute before. It takes a minute of both to tell. */
export function compareCopies({ sent, isCounter }: Copies): 'apart' | 'same' | undefined {
  const rising = isCounter ? sent.filter(onlyRises) : [];
  let compared = 0;
  for (const one of rising) {
    for (const other of rising) {
      const later = other.indexUpTo(one.timeMs(0) + CLOCKS_APART_MS) + 1;
      // Timestamps alone would blame every target for a wrong clock, and the first must not have been reset since.
      const isLater = other.atMs(later) >= one.atMs(0) + CLOCKS_APART_MS / 2;
      if (one === other || !isLater || other.isStale(later) || other.timeMs(later) > lastReadMs(one)) continue;
      if (other.value(later) < one.value(0)) return 'apart';
      compared++;
    }
  }
  return compared > 1 ? 'same' : undefined;
}

function onlyRises(own: PointList): boolean {
  let most = own.value(0);
  for (let index = 1; index < own.length; index++) {
    if (own.value(index) < most) return false;
    if (!own.isStale(index)) most = own.value(index);
  }
  return most > own.value(0);
}

function lastReadMs(own: PointList): number {
  return own.timeMs(own.length - (own.isStale(own.length - 1) ? 2 : 1));
}

/**
 * Checks whether a series goes on from one replica's scrape to another's, unless the first no longer has it. Both must
 * have had it before. A counter's readings must rise together, from two intervals before until one after.
 */
export function goesOn({ sent, isCounter }: Copies, from: Point, to: Point, intervalMs: number): boolean {
  const fromMs = from.timeMs - 2 * intervalMs;
  const old = sent[from.replica]?.all() ?? [];
  if (old.every(({ timeMs }) => timeMs < fromMs)) return true;
  const copies = [old, sent[to.replica]?.all() ?? []].map((own) =>
    own.filter(({ timeMs }) => timeMs >= fromMs && timeMs <= to.timeMs + intervalMs),
  );
  const spans = (own: readonly Point[], untilMs: number): boolean =>
    own.some(({ timeMs }) => timeMs <= from.timeMs - intervalMs / 2) && own.some(({ timeMs }) => timeMs >= untilMs);
  const readings = copies.flat().sort((a, b) => a.timeMs - b.timeMs);
  const rises = readings.every(({ value }, at) => value >= (readings[at - 1]?.value ?? 0));
  return (rises || !isCounter) && spans(copies[0] ?? [], from.timeMs) && spans(copies[1] ?? [], to.timeMs);
}
