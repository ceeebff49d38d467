// Compares what the replicas have of the same counters. A counter that all of them read never reads lower later.
import { CLOCKS_APART_MS, ranSideBySide } from '@tandem/prometheus/series';

import type { Point, PointList } from './point-list.ts';

/** Shares of the counters that would change if the output went from one replica's scrape to another's. */
export interface Falls {
  readonly lower: number;
  /** Those that are out of order by more than a scrape, in either direction. */
  readonly farOff: number;
}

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

/** Checks whether the replicas' copies of a process' start time have shown two processes at once. */
export function showsTwoProcesses({ sent }: Copies): boolean {
  const readingsOf = (own: PointList): readonly Point[] => own.all().filter(({ isStale }) => !isStale);
  const copies = sent.map(readingsOf);
  return copies.some((one) =>
    copies.some((other) => {
      const last = other.at(-1);
      return one !== other && last !== undefined && one.some((reading) => ranSideBySide(reading, last));
    }),
  );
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

/** Says what would happen if one replica's scrape were followed by another's, to the counters that are in both. */
export function fallsBetween(all: Iterable<Copies>, from: Point, to: Point): Falls {
  const count = { changed: 0, lower: 0, farOff: 0 };
  for (const { sent, isCounter } of all) {
    const old = sent[from.replica];
    const fresh = sent[to.replica];
    if (old === undefined || fresh === undefined) continue;
    const last = old.indexUpTo(from.timeMs);
    const next = fresh.indexUpTo(to.timeMs);
    if (old.timeMs(last) !== from.timeMs || fresh.timeMs(next) !== to.timeMs) continue;
    const step = fresh.value(next) - old.value(last);
    if (step === 0 || Number.isNaN(step) || !(isCounter || (hasRisen(old, last) && hasRisen(fresh, next)))) continue;
    const alongside = fresh.indexUpTo(from.timeMs);
    const earlier = alongside > 0 ? alongside - 1 : alongside;
    count.changed++;
    count.lower += Number(step < 0);
    count.farOff += Number(fresh.value(next) < old.value(last - 1) || fresh.value(earlier) > old.value(last));
  }
  return { lower: count.lower / count.changed || 0, farOff: count.farOff / count.changed || 0 };
}

/** A series of unknown type may be a counter if it has risen twice since it last fell. */
function hasRisen(own: PointList, last: number): boolean {
  let rises = 0;
  let later = own.value(last);
  for (let index = last - 1; index >= 0 && rises < 2 && !(own.value(index) > later); index--) {
    if (own.isStale(index)) continue;
    rises += Number(own.value(index) < later);
    later = own.value(index);
  }
  return rises === 2;
}
