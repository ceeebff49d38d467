// The rule that picks a cohort's next scrape from the copies of all replicas (SPEC.md, "The table"). It is pure.
import { HOLE_INTERVALS, QUEUES_APART_MS, SHORTEST_INTERVAL_MS } from '@tandem/prometheus/series';
import type { MergeReason } from '@tandem/records';

import type { Signs } from '../evidence/signs.ts';
import { type Emitted, medianOf } from '../output-view.ts';
import { type Copies, type Scrape, settledMs } from '../sent/cohorts.ts';
import { dueMs, isBacklog, overtakenMs, type Progress, progressOf, type Situation } from '../situation.ts';
import { BATCHES_MS, DELIVERY_MS, DISCOVERY_MS, REMOVAL_INTERVALS, SILENCE_MS } from '../waits.ts';

export interface Question {
  readonly emitted: Emitted;
  readonly copies: Copies;
  readonly situation: Situation;
  readonly signs: Signs;
  /** By replica: dedup has already taken or rejected its scrapes up to this time in this tick. */
  readonly refused: ReadonlyMap<string, number>;
}

export interface Choice {
  readonly replica: string;
  readonly scrape: Scrape;
  readonly reason: MergeReason;
}

/**
 * `wait` means that time alone will settle the cohort, and `undefined` that it will not. An `orphan` gets stale markers,
 * because nobody will continue or end it.
 */
export type Next = Choice | 'wait' | 'orphan' | undefined;

/** The scrape with which one replica could continue a cohort. */
interface Offer extends Omit<Choice, 'reason'> {
  /** Whether it has data, and leaves no hole. */
  readonly fits: boolean;
}

/** What the rows of the table look at. An offer is absent if its replica has nothing after the last scrape. */
interface Facts extends Question {
  readonly elected: Offer | undefined;
  readonly source: Offer | undefined;
  /** All offers, the earliest first. */
  readonly offers: readonly Offer[];
}

/** A row gives an offer to take or an outcome. With `undefined` it leaves the decision to the next row. */
type Row = readonly [MergeReason, (facts: Facts) => Offer | 'wait' | 'orphan' | undefined];

/** Another replica's scrape fits even if jitter puts it this share of an interval too late. */
const JITTER = 0.03;
/** cAdvisor's timestamps are up to this many of their usual distances apart. */
const USUAL_SPREAD = 3;

/** The elected replica has the cohort. It loses it only to a standby that proves a miss. */
const WITH_ELECTED: readonly Row[] = [
  ['elected', ({ elected }) => (elected?.fits === true ? elected : undefined)],
  ['missed', (facts) => firstFitting(withProven(facts))],
  ['ended', (facts) => acrossHole(withProven(facts), true)],
  ['hole', (facts) => acrossHole(withProven(facts), false)],
  ['missed', (facts) => (facts.offers.some((offer) => showsSilence(facts, offer)) ? 'wait' : undefined)],
];

/** Another replica has it, and gives it back as soon as it can. */
const WITH_STANDBY: readonly Row[] = [
  ['elected', (facts) => prefer(facts, facts.elected, facts.situation.elected)],
  ['ended', endsOnElected],
  ['orphan', withdraw],
  ['stays', (facts) => prefer(facts, facts.source, facts.emitted.source)],
  ['missed', firstFitting],
  ['ended', (facts) => acrossHole(facts, true)],
  ['hole', (facts) => acrossHole(facts, false)],
  ['orphan', (facts) => (isOrphan(facts) ? 'orphan' : undefined)],
];

/** It is new, or has ended. */
const NOT_RUNNING: readonly Row[] = [
  ['earlier', resumesEarlier],
  ['elected', startsOnElected],
  ['standby-only', startsOnStandby],
];

export function nextScrape(question: Question): Next {
  const { emitted, copies, situation, signs, refused } = question;
  const offers = situation.replicas.map(({ replica }) => offerOf(question, replica)).filter((one) => one !== undefined);
  offers.sort((a, b) => a.scrape.timeMs - b.scrape.timeMs);
  const elected = offers.find(({ replica }) => replica === situation.elected);
  const source = offers.find(({ replica }) => replica === emitted.source);
  const facts = { emitted, copies, situation, signs, refused, offers, elected, source };
  const running = emitted.source === situation.elected ? WITH_ELECTED : WITH_STANDBY;
  for (const [reason, decide] of emitted.isRunning ? running : NOT_RUNNING) {
    const decision = decide(facts);
    if (typeof decision === 'string') return decision;
    if (decision !== undefined) return { replica: decision.replica, scrape: decision.scrape, reason };
  }
  return undefined;
}

/**
 * Checks whether a scrape of a backlog has to wait for requests that it may have overtaken. Only one that is whole and
 * continues its cohort shows that none is missing. The cohort waits as a whole, or it would leave some series behind.
 *
 * @param known the cohort with the interval that the output shows
 */
export function mayHaveOvertaken(
  { copies, situation }: Pick<Question, 'copies' | 'situation'>,
  known: Emitted,
  { replica, scrape }: Omit<Choice, 'reason'>,
): boolean {
  if (!scrape.isOvertaking) return false;
  const scrapes = copies.get(replica) ?? [];
  const next = scrapes.find(({ timeMs }) => timeMs > scrape.timeMs);
  const isWhole = scrape.samples >= Math.max(known.series, next?.samples ?? 0);
  const continues = known.isRunning && scrape.timeMs <= known.lastMs + HOLE_INTERVALS * known.intervalMs;
  return !(continues && isWhole) && scrape.timeMs > settledMs(scrapes, situation);
}

/** Completes what the output shows of a cohort's pace with the replicas' own scrapes, which go further back. */
export function withShownPace(emitted: Emitted, copies: Copies): Emitted {
  const steps = distancesTo('data', copies);
  // Where both replicas keep missing scrapes, most distances are multiples of the interval.
  const shortestMs = steps.reduce((least, stepMs) => Math.min(least, stepMs), Infinity);
  const isMultiple = (stepMs: number): boolean =>
    Math.abs(stepMs / shortestMs - Math.round(stepMs / shortestMs)) < 2 * JITTER;
  const offBeat = steps.filter((stepMs) => !isMultiple(stepMs)).length;
  // A restart or a reload gives a target another phase, which is one odd distance on each replica.
  const isSteady = emitted.isSteady && offBeat <= Math.min(copies.size, steps.length / 3);
  if (emitted.intervalMs > 0) return { ...emitted, isSteady };
  // Prometheus stamps an end with the time of the scrape that would have come next.
  if (steps.length === 0) return { ...emitted, intervalMs: medianOf(distancesTo('end', copies)) };
  return { ...emitted, isSteady, intervalMs: offBeat === 0 ? shortestMs : medianOf(steps) };
}

function distancesTo(kind: 'data' | 'end', copies: Copies): readonly number[] {
  const distances = [...copies.values()].flatMap((scrapes) =>
    scrapes.map((scrape, at) =>
      (scrape.kind === 'end') === (kind === 'end') ? scrape.timeMs - (scrapes[at - 1]?.timeMs ?? NaN) : NaN,
    ),
  );
  return distances.filter((distanceMs) => distanceMs >= SHORTEST_INTERVAL_MS);
}

/** Checks whether a cohort's source may never end it, because it is a standby, or was elected and has died. */
export function mayBeOrphan(emitted: Emitted, { elected }: Situation): boolean {
  const { isRunning, isSteady, source, intervalMs, seenMs, lastMs } = emitted;
  // Prometheus never ends a series with timestamps of its own.
  return isRunning && source !== elected && intervalMs > 0 && isSteady && Math.abs(seenMs - lastMs) <= DELIVERY_MS;
}

/** Returns a replica's next scrape. One that fits goes before any other, except the source's end of all series. */
function offerOf(question: Question, replica: string): Offer | undefined {
  const { emitted, copies, refused } = question;
  const { lastMs, intervalMs, source, series, isRunning } = emitted;
  const afterMs = Math.max(lastMs, refused.get(replica) ?? -Infinity);
  const holeMs = lastMs + (HOLE_INTERVALS + (replica === source ? 0 : JITTER)) * intervalMs;
  const usable = copies.get(replica)?.filter((one) => one.timeMs > afterMs && isUsable(question, replica, one));
  const fits = ({ kind, timeMs }: Scrape): boolean => kind === 'data' && !(isRunning && timeMs > holeMs);
  const ends = ({ kind, samples }: Scrape): boolean => kind === 'end' && replica === source && samples >= series;
  const first = isRunning ? usable?.find((one) => fits(one) || ends(one)) : undefined;
  const scrape = first?.kind === 'data' ? first : usable?.[0];
  return scrape && { replica, scrape, fits: fits(scrape) };
}

function isUsable({ emitted, copies, situation, signs }: Question, replica: string, scrape: Scrape): boolean {
  const { kind, timeMs, samples, arrivedMs } = scrape;
  const { lastMs, seenMs, intervalMs, isRunning, source } = emitted;
  const delayMs = Math.max(0, seenMs - lastMs);
  const { reachedMs = -Infinity, silentMs = Infinity } = progressOf(situation, source) ?? {};
  if (kind === 'end') {
    // vmagent ends a target again when it removes one whose last scrape has failed.
    if (!isRunning) return replica === source && replica === situation.elected;
    // A few markers of another replica may be just one queue's part of a scrape with data.
    if (replica !== source && samples < emitted.series && silentMs < SILENCE_MS) return false;
    if (replica === source && replica === situation.elected && signs.report !== 'failing') return true;
    // vmagent stamps the markers of a failed scrape with its time, which would block a delayed target's next samples.
    const isOutlived = (other: Scrape): boolean => other.timeMs < timeMs && other.arrivedMs > arrivedMs;
    if (delayMs <= DELIVERY_MS || timeMs - lastMs <= delayMs / 2) return true;
    return timeMs <= situation.clockMs - delayMs + DELIVERY_MS && copies.get(replica)?.some(isOutlived) !== true;
  }
  if (replica !== situation.elected && signs.isContested(replica, scrape)) return false;
  if (!isRunning) {
    // What a replica sent as a standby may be another version of what the output has of that time.
    const fromMs = situation.electedFromMs - (hasEndedIt({ emitted, copies }, replica) ? QUEUES_APART_MS : 0);
    if (replica === situation.elected && arrivedMs < fromMs) return false;
    if (lastMs === -Infinity && timeMs < signs.replacedMs) return false;
    const before = copies.get(source)?.findLast((one) => one.kind === 'data' && one.timeMs <= lastMs);
    return replica === source || !(timeMs < (before?.timeMs ?? -Infinity) + intervalMs / 2);
  }
  if (replica === source) return true;
  if (intervalMs > 0) return timeMs >= lastMs + intervalMs / 2;
  // While the source was still sending, another replica's scrape is just the twin of the last one.
  return replica === situation.elected && timeMs + delayMs > reachedMs;
}

/**
 * Checks whether dedup has ended these series by forwarding this replica's stale markers. If dedup has taken a failed
 * scrape from a standby, it also takes the recovery. The series would otherwise look absent while a replica had them.
 */
function hasEndedIt({ emitted, copies }: Pick<Question, 'emitted' | 'copies'>, replica: string): boolean {
  const isLast = ({ kind, timeMs }: Scrape): boolean => kind === 'end' && timeMs === emitted.lastMs;
  return replica === emitted.source && copies.get(replica)?.some(isLast) === true;
}

/** Leaves out the offers of the standbys that do not show that the elected replica lacks anything. */
function withProven(facts: Facts): Facts {
  return { ...facts, offers: facts.offers.filter((offer) => offer === facts.elected || isProven(facts, offer)) };
}

function isProven(facts: Facts, offer: Offer): boolean {
  const { emitted, copies, situation, signs, elected } = facts;
  const { seenMs, intervalMs } = emitted;
  if (elected === undefined) {
    if (signs.isAway && signs.report !== 'removed') return situation.clockMs > seenMs + intervalMs;
    if (signs.report === 'failing') return hasTwoInside(facts, offer);
    // After an outage of Tandem, the standby's backlog may just have come first.
    const { reachedMs = -Infinity, silentMs = 0 } = progressOf(situation, situation.elected) ?? {};
    const isOverdue =
      (silentMs > SILENCE_MS ? situation.clockMs : reachedMs) > dueMs(seenMs, REMOVAL_INTERVALS * intervalMs);
    return (
      intervalMs > 0 &&
      isOverdue &&
      showsSilence(facts, offer) &&
      (offer.scrape.kind === 'end' || signs.rivalOf(offer.replica) === 'none')
    );
  }
  if (isUsualPause(copies, elected, offer.replica) || isAfterLongerPause(facts, elected, offer)) return false;
  if (hasTwoInside(facts, offer)) return true;
  const { kind, timeMs } = elected.scrape;
  const theirs = copies.get(offer.replica) ?? [];
  if (!isInDoubt(facts) || signs.report === 'awaited') return false;
  // A scrape from before the failure may be the last one of a target that has gone.
  if (kind !== 'data') return theirs.find((scrape) => scrape.timeMs >= timeMs)?.kind === 'data';
  // Both replicas may have got a longer interval.
  const isNeighbour = ({ timeMs: otherMs }: Scrape): boolean =>
    otherMs !== offer.scrape.timeMs && Math.abs(otherMs - offer.scrape.timeMs) <= HOLE_INTERVALS * intervalMs;
  return !emitted.isSteady || theirs.some(isNeighbour);
}

/**
 * Replicas with one interval take turns, whatever the timestamps of a series are. So a standby that has two scrapes
 * between two of the elected replica's shows that this one has left out at least one.
 */
function hasTwoInside(facts: Facts, offer: Offer): boolean {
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
function showsSilence(facts: Facts, offer: Offer): boolean {
  if (facts.elected !== undefined || facts.signs.report === 'removed') return false;
  // An `up` that several scrapes share is uneven, and the standby can have a whole round of them in one pause.
  const enough = facts.emitted.isSteady ? 2 : USUAL_SPREAD + 1;
  return scrapesInside(facts, offer) >= enough || facts.copies.get(offer.replica)?.at(-1)?.kind === 'end';
}

/** Checks whether the elected replica's offer, which does not fit, may be due to a fault of that replica. */
function isInDoubt({ signs, elected, situation, copies }: Facts): boolean {
  const { report, hasSuccessor } = signs;
  if (elected === undefined || elected.scrape.kind === 'poor') return true;
  if (situation.replicas.every(({ replica }) => isUsualPause(copies, elected, replica))) return false;
  if (report === 'awaited') return situation.nowMs < elected.scrape.arrivedMs + QUEUES_APART_MS;
  // A target that lingers is counted twice beside its successor.
  if (elected.scrape.kind === 'end') return report === 'failing' && !hasSuccessor;
  return report === 'missed' || report === 'failing' || report === 'supplied';
}

/** Returns the first offer that fits, unless the source has data that is no later. Moving would gain nothing then. */
function firstFitting({ offers, source }: Facts): Offer | undefined {
  const ownMs = source?.scrape.kind === 'data' ? source.scrape.timeMs : Infinity;
  return offers.find(({ fits, scrape }) => fits && scrape.timeMs < ownMs);
}

/** Takes a replica's offer if it fits, or waits for one. */
function prefer(facts: Facts, offer: Offer | undefined, replica: string): Offer | 'wait' | undefined {
  if (offer?.fits === true) return offer;
  return isExpected(facts, replica) ? 'wait' : undefined;
}

/** Checks whether a replica had the cohort a moment ago, and its next scrape may still come. */
function isExpected({ emitted, copies, offers, situation, signs }: Facts, replica: string): boolean {
  const offer = offers.find((other) => other.replica === replica);
  if (offer !== undefined) {
    // Stale markers may be the first piece of a scrape that has data too.
    const { kind, samples, arrivedMs } = offer.scrape;
    const isPartial = replica === emitted.source && kind !== 'data' && samples < emitted.series;
    return isPartial && situation.nowMs < arrivedMs + BATCHES_MS;
  }
  if (replica === situation.elected && signs.isAway) return false;
  const newest = copies.get(replica)?.at(-1);
  const hasIt = newest?.kind === 'data' && newest.timeMs > emitted.lastMs - emitted.intervalMs / 2;
  return (hasIt || replica === emitted.source) && situation.clockMs <= dueMs(emitted.seenMs, emitted.intervalMs);
}

/** Takes the earliest offer once every replica has had its chance to fill the hole before it. */
function acrossHole(facts: Facts, isEnd: boolean): Offer | 'wait' | undefined {
  const { offers, source, elected, emitted, situation } = facts;
  const [earliest] = offers;
  if (earliest === undefined || (earliest.scrape.kind === 'end') !== isEnd) return undefined;
  const { kind, timeMs } = earliest.scrape;
  const isAsGood = (offer: Offer | undefined): boolean =>
    offer?.scrape.kind === kind && offer.scrape.timeMs < timeMs + emitted.intervalMs / (kind === 'data' ? 2 : 1);
  const choice = (isEnd ? [source, elected] : [elected, source]).find(isAsGood) ?? earliest;
  const isOwn = emitted.source === situation.elected;
  if (isOwn && choice === elected && !isInDoubt(facts)) return choice;
  if (isOwn && choice === elected && facts.signs.report === 'awaited') return 'wait';
  return situation.replicas.every((other) => hasHadItsChance(facts, other, choice)) ? choice : 'wait';
}

function hasHadItsChance({ emitted, copies, situation }: Facts, other: Progress, choice: Offer): boolean {
  const { lastMs, seenMs, intervalMs } = emitted;
  const { timeMs, kind, arrivedMs } = choice.scrape;
  const waitedMs = situation.nowMs - arrivedMs;
  if (Number.isNaN(intervalMs)) return true;
  // Timestamps of a series' own are often this far apart when nothing is missing.
  const isUsual = !emitted.isSteady && kind === 'data' && timeMs - lastMs <= USUAL_SPREAD * intervalMs;
  if (isUsual && !(other.replica === situation.elected && isBacklog(other.reachedMs, other.heardAtMs))) return true;
  const holeMs = lastMs + HOLE_INTERVALS * intervalMs;
  if (other.isUnordered && timeMs > holeMs && waitedMs < overtakenMs(situation)) return false;
  // A replica sends a series in order, so only its next scrape is still to come once most queues are past the hole.
  const untilMs = Math.max(timeMs - intervalMs / 2, kind === 'data' ? -Infinity : holeMs);
  const isPast = (scrape: Scrape): boolean =>
    scrape.timeMs + (1 - JITTER) * intervalMs > untilMs && (kind === 'data' || scrape.timeMs >= timeMs);
  const newest = copies.get(other.replica)?.at(-1);
  const past = copies.get(other.replica)?.find(isPast);
  if (past && (2 * past.samples > emitted.series || situation.nowMs >= past.arrivedMs + BATCHES_MS)) return true;
  if (kind === 'end' && newest?.kind === 'end' && newest.timeMs > lastMs - intervalMs / 2) return true;
  const delayMs = Math.max(0, seenMs - lastMs);
  if (newest === undefined && emitted.source === situation.elected && other.reachedMs >= untilMs + delayMs) return true;
  const isFinal = kind === 'end' && copies.get(choice.replica)?.at(-1)?.kind === 'end';
  const hasGoneOn =
    other.reachedMs >= Math.max(untilMs, kind === 'data' ? 0 : timeMs + intervalMs) + delayMs + QUEUES_APART_MS;
  const hasEnded =
    newest === undefined || (newest.kind !== 'data' && situation.nowMs >= newest.arrivedMs + QUEUES_APART_MS);
  const lacksIt = isFinal ? hasGoneOn || other.silentMs >= SILENCE_MS : hasGoneOn && hasEnded;
  const wasSilent = other.heardAtMs < seenMs - intervalMs - SILENCE_MS;
  // The proof that a failure was the elected replica's alone can be a whole interval away.
  const longestMs = kind === 'data' ? situation.windowMs : Math.max(situation.windowMs, intervalMs + BATCHES_MS);
  return waitedMs >= Math.min(longestMs, wasSilent ? BATCHES_MS : lacksIt ? QUEUES_APART_MS : Infinity);
}

/** Returns the markers with which the elected replica has removed a target just after the last scrape. */
function endsOnElected({ emitted, elected, signs }: Facts): Offer | undefined {
  if (elected?.scrape.kind !== 'end' || signs.report !== 'removed') return undefined;
  return elected.scrape.timeMs <= emitted.lastMs + HOLE_INTERVALS * emitted.intervalMs ? elected : undefined;
}

/** Takes a cohort from a standby if the elected replica has removed it, or may have it under other labels. */
function withdraw({ emitted, copies, offers, situation, signs }: Facts): 'wait' | 'orphan' | undefined {
  const { lastMs, seenMs, intervalMs, source } = emitted;
  const newest = copies.get(situation.elected)?.at(-1);
  const hasIt =
    newest !== undefined && newest.kind !== 'end' && !(newest.timeMs < lastMs - HOLE_INTERVALS * intervalMs);
  const hasEarlier = offers.some(({ scrape }) => scrape.arrivedMs <= situation.electedFromMs);
  if (hasIt || hasEarlier || signs.report === 'failing') return undefined;
  const end = mayBeOrphan(emitted, situation) ? 'orphan' : 'wait';
  if (signs.report === 'removed') return end;
  const rival = signs.isAway ? 'none' : signs.rivalOf(source);
  if (rival === 'none') return undefined;
  // After a restart, the elected replica has its first scrapes one by one.
  const reachedMs = progressOf(situation, situation.elected)?.reachedMs ?? -Infinity;
  if (rival === 'lasting') return reachedMs > dueMs(seenMs, intervalMs) ? end : 'wait';
  return reachedMs > dueMs(seenMs, 2 * intervalMs) ? undefined : 'wait';
}

/** Checks whether a cohort for which nobody has a scrape needs stale markers. A backlog may still come for a window. */
function isOrphan({ emitted, situation }: Facts): boolean {
  const pastMs = dueMs(emitted.seenMs, 2 * emitted.intervalMs);
  const { elected, windowMs } = situation;
  const hasPassed = ({ replica, reachedMs, silentMs }: Progress): boolean =>
    reachedMs >= pastMs + (replica === emitted.source ? windowMs : 0) ||
    (replica !== elected && silentMs >= HOLE_INTERVALS * emitted.intervalMs + windowMs);
  return mayBeOrphan(emitted, situation) && situation.replicas.every(hasPassed);
}

/** Returns the offer of a standby that had a scraped cohort again at least one scrape before the elected replica. */
function resumesEarlier(facts: Facts): Offer | undefined {
  const { emitted, offers, elected, signs } = facts;
  if (elected === undefined) return undefined;
  // A new cohort starts with the elected replica. But after a long outage, an old one looks new once the backlogs have come.
  const isBehind = ({ scrape }: Offer): boolean =>
    scrape.arrivedMs >= elected.scrape.arrivedMs && isBacklog(scrape.timeMs, scrape.arrivedMs);
  if (emitted.lastMs === -Infinity)
    return offers.find((offer) => offer.fits && isBehind(offer) && hasTwoInside(facts, offer));
  const recovery = offers.find((offer) => offer.fits && hasEndedIt(facts, offer.replica));
  if (recovery !== undefined && recovery.scrape.timeMs < elected.scrape.timeMs) return recovery;
  if (signs.report === 'none') return undefined;
  // A series that comes and goes can be in two scrapes of the standby, and not in the elected replica's between them.
  const hadGone = signs.report === 'well' && emitted.source === elected.replica;
  if (elected.scrape.kind === 'data' && (signs.report === 'removed' || hadGone)) return undefined;
  const isEarlier = (offer: Offer): boolean =>
    elected.scrape.kind === 'data' ? hasTwoInside(facts, offer) : offer.scrape.timeMs <= elected.scrape.timeMs;
  return offers.find((offer) => offer !== elected && offer.fits && isEarlier(offer));
}

/** After a miss, new series wait for the rest of their scrape. They would otherwise run ahead of it and hide its hole. */
function startsOnElected({ emitted, elected, signs, situation }: Facts): Offer | 'wait' | undefined {
  const mayBePart = emitted.lastMs === -Infinity && (signs.report === 'awaited' || signs.report === 'missed');
  return elected !== undefined && mayBePart && situation.nowMs < elected.scrape.arrivedMs + BATCHES_MS
    ? 'wait'
    : elected;
}

/**
 * One scrape alone may be the twin of the elected replica's next one. That replica has had its chance once the second
 * has been in the log for a while.
 */
function startsOnStandby(facts: Facts): Offer | 'wait' | undefined {
  const { offers, copies, situation, signs, emitted } = facts;
  const dueAtMs = ({ replica, scrape }: Offer): number => {
    const theirs = copies.get(replica) ?? [];
    const heardAtMs = progressOf(situation, situation.elected)?.heardAtMs ?? -Infinity;
    const isUnknown = emitted.source === replica || (theirs[0]?.arrivedMs ?? 0) > heardAtMs;
    if (signs.report === 'supplied' || signs.visitors.includes(replica) || (signs.isAway && isUnknown))
      return -Infinity;
    const second = theirs.find(({ timeMs, kind }) => timeMs > scrape.timeMs && kind !== 'end');
    if (signs.report === 'failing') return (second?.arrivedMs ?? Infinity) + BATCHES_MS;
    return signs.adding.includes(replica) ? (second?.arrivedMs ?? Infinity) + DISCOVERY_MS : Infinity;
  };
  const usable = offers.filter(({ fits, scrape }) => fits || (scrape.kind === 'poor' && signs.report === 'none'));
  const settled = usable.find((offer) => situation.nowMs > dueAtMs(offer));
  return settled ?? (usable.some((offer) => dueAtMs(offer) !== Infinity) ? 'wait' : undefined);
}
