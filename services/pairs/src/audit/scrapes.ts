// What the replicas say about their own scrapes. A scraper gives `up` the timestamp of the scrape, so a series belongs
// to the `up` whose timestamps it has on every replica. No label takes part in that.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import type { Point, PointList } from './point-list.ts';
import { isRhythm } from './rhythm.ts';

/** A series named `up`. */
export interface Up {
  /** By the number of the replica. */
  readonly sent: readonly PointList[];
  readonly job: string;
  /** The log time of its first sample. */
  readonly firstAtMs: number;
}

interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** So many of a series' timestamps on each replica are compared with those of an `up`. */
const COMPARED = 3;
/** Of a long hole in an `up`, only so many missed scrapes are looked at. */
const MAX_MISSED = 40;
/** The search for a target that a standby lacks is done once for this much time. */
const LACK_STEP_MS = 5000;

/** Answers the questions of one sweep about the followed `up` series. */
export class Scrapes {
  readonly #ups: readonly Up[];
  #byTime: Map<number, Up[]> | undefined;
  readonly #downtimes = new Map<number, readonly Span[]>();
  readonly #lacks = new Map<string, number>();

  constructor(ups: readonly Up[]) {
    this.#ups = ups;
  }

  /**
   * Returns the `up` of the scrape that a sample came from. A rule's result and a series with timestamps of its own
   * have none. If several fit by chance, only what all of them say counts.
   */
  upsOf(sent: readonly PointList[], { timeMs, replica }: Point): readonly Up[] {
    const fitting = this.#index().get(timeMs) ?? [];
    return fitting.filter(
      (up) =>
        up.sent[replica]?.has(timeMs) === true &&
        sent.every((own, number) => followsTimesOf(up.sent[number], own, timeMs)),
    );
  }

  /** Whether a time lies between scrapes of two targets that a replica missed, with none that it made in between. */
  wasDown(replica: number, timeMs: number): boolean {
    const spans = this.#downtimes.get(replica) ?? downtimesOf(this.#ups, replica);
    this.#downtimes.set(replica, spans);
    return spans.some(({ fromMs, toMs }) => fromMs <= timeMs && timeMs <= toMs);
  }

  /** Returns since when a standby has lacked a target that the elected replica scrapes at a time, or Infinity. */
  lacksSinceMs(standby: number, elected: number, timeMs: number): number {
    const roundedMs = timeMs - (timeMs % LACK_STEP_MS);
    const id = `${standby} ${elected} ${roundedMs}`;
    let sinceMs = this.#lacks.get(id);
    if (sinceMs !== undefined) return sinceMs;
    sinceMs = Infinity;
    for (const up of this.#ups) {
      const own = up.sent[elected];
      if (own === undefined) continue;
      const fromMs = roundedMs - overlapMs(own.usualStepMs());
      const lostMs = absentSinceMs(up, standby, fromMs, roundedMs);
      if (lostMs !== undefined && steadyRun(own, fromMs, roundedMs) !== undefined) sinceMs = Math.min(sinceMs, lostMs);
    }
    this.#lacks.set(id, sinceMs);
    return sinceMs;
  }

  #index(): Map<number, Up[]> {
    if (this.#byTime !== undefined) return this.#byTime;
    const byTime = new Map<number, Up[]>();
    for (const up of this.#ups) {
      for (const { timeMs } of up.sent.flatMap((own) => own.all())) {
        const known = byTime.get(timeMs);
        if (known === undefined) byTime.set(timeMs, [up]);
        else if (known.at(-1) !== up) known.push(up);
      }
    }
    this.#byTime = byTime;
    return byTime;
  }
}

/** Returns for how long old and new labels of a target may overlap, while the replicas' markers are on their way. */
export function overlapMs(intervalMs: number): number {
  return Math.max(1.5 * QUEUES_APART_MS, 3 * intervalMs);
}

/** Returns a replica's samples from before one time until after another, unless one is missing or a stale marker. */
export function steadyRun(own: PointList | undefined, fromMs: number, toMs: number): readonly Point[] | undefined {
  if (own === undefined) return undefined;
  const first = own.indexUpTo(fromMs);
  const last = own.indexUpTo(toMs) + 1;
  if (first < 0 || last >= own.length) return undefined;
  const widestMs = 1.5 * own.usualStepMs();
  const run = own.all().slice(first, last + 1);
  const isSteady = run.every(
    ({ isStale, timeMs }, index) => !isStale && timeMs - (run[index - 1]?.timeMs ?? timeMs) <= widestMs,
  );
  return isSteady ? run : undefined;
}

/** Returns when a replica last had a target, if it has not had it since before `fromMs` and until well after `toMs`. */
export function absentSinceMs(up: Up, replica: number, fromMs: number, toMs: number): number | undefined {
  const own = up.sent[replica];
  const last = own?.point(own.indexUpTo(toMs + QUEUES_APART_MS / 2));
  if (last === undefined) return up.firstAtMs;
  // A target that comes back without having been removed was only missed.
  if (!last.isStale && own?.timeMs(own.length - 1) !== last.timeMs) return undefined;
  return last.timeMs <= fromMs ? last.timeMs : undefined;
}

/** Samples from before or after what is known of the `up` are not compared. */
function followsTimesOf(up: PointList | undefined, own: PointList, timeMs: number): boolean {
  const last = own.indexUpTo(timeMs);
  for (let index = last; index >= 0 && index > last - COMPARED; index--) {
    if (own.isStale(index)) continue;
    if (up === undefined || up.length === 0) return false;
    const ownMs = own.timeMs(index);
    if (ownMs >= up.timeMs(0) && ownMs <= up.timeMs(up.length - 1) && !up.has(ownMs)) return false;
  }
  return true;
}

function downtimesOf(ups: readonly Up[], replica: number): Span[] {
  /** A scrape that was missed names its `up`. */
  const scrapes: { readonly timeMs: number; readonly missedBy?: Up }[] = [];
  for (const up of ups) {
    const points = up.sent[replica]?.all() ?? [];
    const stepMs = up.sent[replica]?.usualStepMs() ?? Infinity;
    const standbys = up.sent.filter(({ length }, number) => number !== replica && length > 0);
    for (const [index, { timeMs, isStale }] of points.entries()) {
      if (isStale) continue;
      scrapes.push({ timeMs });
      const hole = { fromMs: timeMs, toMs: points[index + 1]?.timeMs ?? timeMs };
      const missed = Math.round((hole.toMs - timeMs) / stepMs) - 1;
      if (missed < 1 || standbys.some((standby) => isRhythm(hole, points, standby.all()))) continue;
      for (let count = 1; count <= Math.min(missed, MAX_MISSED); count++) {
        scrapes.push({ timeMs: timeMs + count * stepMs, missedBy: up });
      }
    }
  }
  const spans: Span[] = [];
  let first: (typeof scrapes)[number] | undefined;
  for (const scrape of scrapes.sort((a, b) => a.timeMs - b.timeMs)) {
    first = scrape.missedBy === undefined ? undefined : (first ?? scrape);
    if (first === undefined || first.missedBy === scrape.missedBy) continue;
    if (spans.at(-1)?.fromMs === first.timeMs) spans.pop();
    spans.push({ fromMs: first.timeMs, toMs: scrape.timeMs });
  }
  return spans;
}
