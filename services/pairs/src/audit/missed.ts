// A standby's sample is owed only where the elected replica's own samples prove that it missed or failed a scrape.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import { allUps, type Evidence } from './evidence.ts';
import { JITTER, type Point, WIDEST_STEP } from './point-list.ts';
import { HEARD_EVERY_MS } from './replicas.ts';
import { isRhythm } from './rhythm.ts';
import type { Up } from './scrapes.ts';

/** A series is filled once the elected replica has sent so many of its samples. */
const KNOWN_AFTER = 3;
/** A replica that goes on without a series for longer than this, and three intervals, may have lost its target. */
const LONGEST_MISS_MS = 90_000;
/** A target that began within this time of another's failure may be its successor. */
const SUCCESSOR_MS = 360_000;

/** Returns whether the elected replica provably lacks the scrape for which a standby has a sample. */
export function hasMissed(elected: number, offer: Point, intervalMs: number, evidence: Evidence): boolean {
  const own = evidence.sent[elected] ?? [];
  const earlier = own.filter(({ timeMs }) => timeMs <= offer.timeMs);
  const last = earlier.at(-1);
  if (last === undefined || earlier.filter(({ isStale }) => !isStale).length < KNOWN_AFTER) return false;
  const ups = evidence.upsOf(offer);
  if (last.isStale) return allUps(ups, (up) => hasFailed(up, last, offer, intervalMs, evidence));
  const next = own[earlier.length];
  const hole = { fromMs: last.timeMs, toMs: (next ?? offer).timeMs };
  if (isRhythm(hole, own, evidence.sent[offer.replica] ?? [])) return false;
  if (hasStopped(last, offer, intervalMs, evidence)) return true;
  if (next === undefined || next.isStale) return false;
  const holeMs = next.timeMs - last.timeMs;
  if (holeMs <= WIDEST_STEP * intervalMs || holeMs > Math.max(LONGEST_MISS_MS, 3.5 * intervalMs)) return false;
  // A clock that is set ahead leaves a hole in the timestamps, but none in the arrivals.
  if (next.atMs - last.atMs < holeMs - 0.75 * intervalMs) return false;
  const isInHole = ({ timeMs, isStale }: Point): boolean => !isStale && timeMs > last.timeMs && timeMs < next.timeMs;
  const isOnBeat = Math.abs(holeMs / intervalMs - Math.round(holeMs / intervalMs)) <= JITTER;
  if (ups.length > 0) return isOnBeat && ups.every((up) => up.sent[elected]?.all().some(isInHole) === false);
  const offers = evidence.sent[offer.replica]?.filter(isInHole) ?? [];
  // Around a pause of the series itself, a standby may have the last sample before it and the first one after it.
  const hasTwo = offers.some(
    ({ timeMs }, index) => timeMs - (offers[index - 1]?.timeMs ?? -Infinity) <= WIDEST_STEP * intervalMs,
  );
  return hasTwo || evidence.scrapes.wasDown(elected, offer.timeMs);
}

/** The series ended with a failed scrape. The scrapes still fail, and the target was neither removed nor replaced. */
function hasFailed(up: Up, marker: Point, offer: Point, intervalMs: number, { beginnings }: Evidence): boolean {
  const own = up.sent[marker.replica];
  if (own === undefined) return false;
  const last = own.indexUpTo(offer.timeMs);
  if (last < 0 || last + 1 >= own.length || own.isStale(last + 1)) return false;
  for (let index = Math.max(0, own.indexUpTo(marker.timeMs)); index <= last; index++) {
    if (own.value(index) !== 0) return false;
  }
  const isNear = (atMs: number): boolean => atMs > marker.atMs - SUCCESSOR_MS && atMs < offer.atMs + SUCCESSOR_MS;
  return !beginnings.isFull && !beginnings.of(marker.replica, up.job, intervalMs).some(isNear);
}

/** The replica fell silent before the series' next sample was due, and stayed so until well after. */
function hasStopped(last: Point, offer: Point, intervalMs: number, { replicas }: Evidence): boolean {
  const dueMs = last.atMs + intervalMs;
  const untilMs = Math.max(offer.atMs, dueMs + intervalMs / 2 + QUEUES_APART_MS);
  return !replicas.wasHeard(last.replica, dueMs + HEARD_EVERY_MS, untilMs);
}
