// Tells whether a standby's offer proves that the elected replica lacks something. It is pure.
import { HOLE_INTERVALS, QUEUES_APART_MS } from '@tandem/prometheus/series';

import { JITTER, shortestStepMs, USUAL_SPREAD } from '../evidence/pace.ts';
import type { Copies, Scrape } from '../sent/cohorts.ts';
import { electedClockMs, isPastRemoval, removalDueMs } from '../situation.ts';
import type { Facts, Offer } from './offers.ts';

/** Leaves out the offers of the standbys that do not show that the elected replica lacks anything. */
export function withProven(facts: Facts): Facts {
  return { ...facts, offers: facts.offers.filter((offer) => offer === facts.elected || isProven(facts, offer)) };
}

function isProven(facts: Facts, offer: Offer): boolean {
  const { emitted, copies, situation, signs, elected } = facts;
  const { seenMs, intervalMs } = emitted;
  if (elected === undefined) {
    if (signs.report === 'failing' && !signs.isAway) return hasTwoInside(facts, offer);
    // One sample does not show when the elected replica's next is due, and two scrapes may share the standby's series.
    if (!signs.showsInterval) return false;
    // That a replica is away says nothing about a cohort that it had dropped before, perhaps for another version.
    const hadDropped = isPastRemoval(situation, seenMs, intervalMs);
    if (signs.isAway && signs.report !== 'removed' && !hadDropped) return situation.clockMs > seenMs + intervalMs;
    const isOverdue = electedClockMs(situation) > removalDueMs(seenMs, intervalMs);
    if (!(intervalMs > 0 && isOverdue && showsSilence(facts, offer))) return false;
    if (offer.scrape.kind === 'end') return true;
    return signs.rivalOf(offer.replica) === 'none' && !isUnendedVersion(facts, offer) && !mayBeSharedUp(facts, offer);
  }
  const theirs = copies.get(offer.replica) ?? [];
  if (mayBeSharedUp(facts, offer)) return false;
  if (isUsualPause(copies, elected, offer.replica) || isAfterLongerPause(facts, elected, offer)) return false;
  if (hasTwoInside(facts, offer)) return true;
  const { kind, timeMs } = elected.scrape;
  if (!isInDoubt(facts) || signs.report === 'awaited') return false;
  // A scrape from before the failure may be the last one of a target that has gone.
  if (kind !== 'data') return theirs.find((scrape) => scrape.timeMs >= timeMs)?.kind === 'data';
  // Both replicas may have got a longer interval.
  const isNeighbour = ({ timeMs: otherMs }: Scrape): boolean =>
    otherMs !== offer.scrape.timeMs && Math.abs(otherMs - offer.scrape.timeMs) <= HOLE_INTERVALS * intervalMs;
  return !emitted.isSteady || theirs.some(isNeighbour);
}

/** The first samples of an `up` may be those of several scrapes. They show its interval only if the standby has that too. */
function mayBeSharedUp({ emitted: { intervalMs }, copies, signs }: Facts, { replica }: Offer): boolean {
  const stepMs = shortestStepMs(copies.get(replica) ?? []);
  return signs.isFirstRound && !(Math.abs(stepMs - intervalMs) <= JITTER * intervalMs);
}

/**
 * Checks whether the elected replica has replaced a cohort that the standby has not ended. Filling the scrape between the
 * two versions would only keep the old one in queries for longer.
 */
function isUnendedVersion({ copies, signs }: Facts, { replica, scrape }: Offer): boolean {
  const later = copies.get(replica)?.filter(({ timeMs }) => timeMs > scrape.timeMs) ?? [];
  return later.at(-1)?.kind !== 'end' && later.some((one) => signs.isContested(replica, one));
}

/**
 * Replicas with one interval take turns, whatever the timestamps of a series are. So a standby that has two scrapes
 * between two of the elected replica's shows that this one has left out at least one.
 */
export function hasTwoInside(facts: Facts, offer: Offer): boolean {
  return scrapesInside(facts, offer) >= 2;
}

function scrapesInside({ emitted, copies, elected }: Facts, { replica }: Offer): number {
  const untilMs = elected?.scrape.timeMs ?? Infinity;
  const inside = copies.get(replica)?.filter(({ kind, timeMs }) => {
    return kind === 'data' && timeMs > emitted.lastMs && timeMs < untilMs;
  });
  const isHole = !emitted.isRunning || untilMs - emitted.lastMs > HOLE_INTERVALS * emitted.intervalMs;
  return isHole ? (inside?.length ?? 0) : 0;
}

/**
 * Several scrapes can write one series, as their `up`, which then comes in bursts. The pause before a scrape of the
 * elected replica is part of that rhythm if it came a round earlier too, and the standby had no more in that round.
 */
function isUsualPause(copies: Copies, { replica, scrape: next }: Offer, standby: string): boolean {
  const timesOf = (name: string): readonly number[] =>
    (copies.get(name) ?? [])
      .filter(({ kind, timeMs }) => kind === 'data' && timeMs < next.timeMs)
      .map(({ timeMs }) => timeMs);
  const timesMs = timesOf(replica);
  const pauseMs = next.timeMs - (timesMs.at(-1) ?? NaN);
  const isAlike = (timeMs: number, at: number): boolean =>
    Math.abs(timeMs - (timesMs[at - 1] ?? NaN) - pauseMs) <= JITTER * pauseMs;
  const from = timesMs.findLastIndex(isAlike);
  const fromMs = timesMs[from] ?? -Infinity;
  const scrapes = timesMs.length - from;
  if (next.kind !== 'data' || scrapes < 2 || next.timeMs - fromMs >= 2 * pauseMs) return false;
  return timesOf(standby).filter((timeMs) => timeMs >= fromMs).length <= scrapes;
}

/**
 * Suppose that two scrapes share an `up`. The standby writes it 2 s and then 13 s apart, and the elected replica 7 s and
 * 8 s apart. Two of the standby's samples can then lie between two of the elected replica's, although none is missing.
 * In an uneven series, dedup therefore fills no pause that is within the length of the standby's own last pause.
 */
function isAfterLongerPause({ emitted, copies }: Facts, { scrape: next }: Offer, { replica }: Offer): boolean {
  if (emitted.isSteady || next.kind !== 'data') return false;
  const theirs = copies.get(replica) ?? [];
  const at = theirs.findIndex(({ timeMs }) => timeMs > emitted.lastMs);
  const pauseMs = (theirs[at]?.timeMs ?? NaN) - (theirs[at - 1]?.timeMs ?? NaN);
  return next.timeMs - emitted.lastMs <= (1 + JITTER) * pauseMs;
}

/** Checks whether a standby has continued or ended a cohort that the elected replica has dropped without a word. */
export function showsSilence(facts: Facts, offer: Offer): boolean {
  if (facts.elected !== undefined || facts.signs.report === 'removed') return false;
  // An `up` that several scrapes share is uneven, and the standby can have a whole round of them in one pause.
  const enough = facts.emitted.isSteady ? 2 : USUAL_SPREAD + 1;
  return scrapesInside(facts, offer) >= enough || facts.copies.get(offer.replica)?.at(-1)?.kind === 'end';
}

/** Checks whether the elected replica's offer, which does not fit, may be due to a fault of that replica. */
export function isInDoubt({ signs, elected, situation, copies }: Facts): boolean {
  const { report, hasSuccessor } = signs;
  if (elected === undefined || elected.scrape.kind === 'poor') return true;
  if (situation.replicas.every(({ replica }) => isUsualPause(copies, elected, replica))) return false;
  if (report === 'awaited') return situation.nowMs < elected.scrape.arrivedMs + QUEUES_APART_MS;
  // A target that lingers is counted twice beside its successor.
  if (elected.scrape.kind === 'end') return report === 'failing' && !hasSuccessor;
  return report === 'missed' || report === 'failing' || report === 'supplied';
}
