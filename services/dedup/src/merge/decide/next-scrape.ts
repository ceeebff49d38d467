// The rule that picks a cohort's next scrape from the copies of all replicas (SPEC.md, "The table"). It is pure.
import { HOLE_INTERVALS, QUEUES_APART_MS } from '@tandem/prometheus/series';
import type { MergeReason } from '@tandem/records';

import { hasWaited, isWaitedFor } from '../deadline.ts';
import { JITTER, USUAL_SPREAD } from '../evidence/pace.ts';
import type { Emitted } from '../output-view.ts';
import { type Scrape, settledMs } from '../sent/cohorts.ts';
import {
  mayReorder,
  dueMs,
  electedClockMs,
  isBacklog,
  overtakenMs,
  type Progress,
  progressOf,
  type Situation,
} from '../situation.ts';
import { BATCHES_MS, DELIVERY_MS, DISCOVERY_MS, SILENCE_MS } from '../waits.ts';
import { type Facts, hasEndedIt, isElectedDue, type Offer, offerOf, type Question } from './offers.ts';
import { hasTwoInside, isInDoubt, showsSilence, withProven } from './proofs.ts';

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

/** A row gives an offer to take or an outcome. With `undefined` it leaves the decision to the next row. */
type Row = readonly [MergeReason, (facts: Facts) => Offer | 'wait' | 'orphan' | undefined];

/** The elected replica has the cohort. It loses it only to a standby that proves a miss. */
const WITH_ELECTED: readonly Row[] = [
  ['elected', ({ elected }) => (elected?.fits === true ? elected : undefined)],
  ['missed', (facts) => firstFitting(withProven(facts))],
  ['ended', (facts) => acrossHole(withProven(facts), true)],
  ['hole', (facts) => acrossHole(withProven(facts), false)],
  ['orphan', followsUp],
  ['missed', (facts) => (facts.offers.some((offer) => showsSilence(facts, offer)) ? 'wait' : undefined)],
];

/** Another replica has it, and gives it back as soon as it can. */
const WITH_STANDBY: readonly Row[] = [
  ['elected', (facts) => prefer(facts, facts.elected, facts.situation.elected)],
  ['elected', (facts) => (awaitsFirstTurn(facts) ? 'wait' : undefined)],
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
  const isDue = elected !== undefined && isElectedDue(question, elected);
  const facts = { emitted, copies, situation, signs, refused, offers, elected, source, isDue };
  const running = emitted.source === situation.elected ? WITH_ELECTED : WITH_STANDBY;
  for (const [reason, decide] of emitted.isRunning ? running : NOT_RUNNING) {
    const decision = decide(facts);
    if (decision === 'wait' && isDue) continue;
    if (typeof decision === 'string') return decision;
    if (decision !== undefined) return { replica: decision.replica, scrape: decision.scrape, reason };
  }
  return undefined;
}

/**
 * Checks whether a scrape of a backlog has to wait for requests that it may have overtaken. Only one that is whole and
 * continues its cohort shows that none is missing. The cohort waits as a whole, or it would leave some series behind.
 * One that is new or uneven cannot show a hole, and neither can a series that begins, so those go by the other cohorts
 * of the stream.
 *
 * @param known the cohort with the interval that the output shows
 */
export function mayHaveOvertaken(
  { copies, situation }: Pick<Question, 'copies' | 'situation'>,
  known: Emitted,
  { replica, scrape }: Omit<Choice, 'reason'>,
): boolean {
  if (!scrape.isBacklog || !mayReorder(situation, replica)) return false;
  const continues =
    known.isRunning &&
    scrape.timeMs <= known.lastMs + HOLE_INTERVALS * known.intervalMs &&
    scrape.samples >= known.series;
  const showsHole = !continues && known.isRunning && known.isSteady && known.intervalMs > 0;
  if (!showsHole && !situation.mayLackRequest && situation.nowMs >= scrape.arrivedMs + BATCHES_MS) return false;
  const scrapes = copies.get(replica) ?? [];
  const next = scrapes.find(({ timeMs }) => timeMs > scrape.timeMs);
  const mayLackNewSeries = scrape.samples < (next?.samples ?? 0);
  return (!continues || mayLackNewSeries) && scrape.timeMs > settledMs(scrapes, situation);
}

/** Checks whether a cohort's source may never end it, because it is a standby, or was elected and has died. */
export function mayBeOrphan(emitted: Emitted, { elected }: Situation): boolean {
  return emitted.source !== elected && isDueMarkers(emitted);
}

/** Checks whether a cohort would get stale markers when it ends. Prometheus never ends timestamps of a series' own. */
function isDueMarkers({ isRunning, isSteady, intervalMs, seenMs, lastMs }: Emitted): boolean {
  return isRunning && intervalMs > 0 && isSteady && Math.abs(seenMs - lastMs) <= DELIVERY_MS;
}

/**
 * Ends a cohort together with its `up`. While the elected replica restarts with a new name for a target, a standby may
 * fill only the `up`. When dedup withdraws that, the rest of the scrape must not stay beside its new version.
 */
function followsUp({ emitted, elected, offers, situation, signs }: Facts): 'orphan' | undefined {
  if (elected !== undefined || !signs.hasLostUp || !isDueMarkers(emitted)) return undefined;
  const isOverdue = electedClockMs(situation) > dueMs(emitted.seenMs, emitted.intervalMs);
  return isOverdue && offers.some(({ replica }) => signs.rivalOf(replica) === 'lasting') ? 'orphan' : undefined;
}

/** Returns the first offer that fits, unless the source has data that is no later. Moving would gain nothing then. */
function firstFitting({ offers, source, copies }: Facts): Offer | undefined {
  const isNextData = ({ kind, timeMs }: Scrape): boolean => kind === 'data' && timeMs >= (source?.scrape.timeMs ?? NaN);
  const ownMs = copies.get(source?.replica ?? '')?.find(isNextData)?.timeMs ?? Infinity;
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

/** Checks whether a newly elected replica has yet to scrape. Until then, dedup takes no more from the one it replaced. */
function awaitsFirstTurn({ emitted, situation }: Facts): boolean {
  const { seenMs, intervalMs } = emitted;
  const { reachedMs = -Infinity, silentMs = 0 } = progressOf(situation, situation.elected) ?? {};
  // An operator can pin a replica that is dead.
  return seenMs < situation.electedAtMs && silentMs <= situation.windowMs && reachedMs < seenMs + intervalMs;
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
  if (facts.isDue || (isOwn && choice === elected && !isInDoubt(facts))) return choice;
  if (isOwn && choice === elected && facts.signs.report === 'awaited') return 'wait';
  return situation.replicas.every((other) => hasHadItsChance(facts, other, choice)) ? choice : 'wait';
}

function hasHadItsChance({ emitted, copies, situation, signs }: Facts, other: Progress, choice: Offer): boolean {
  const { lastMs, seenMs, intervalMs } = emitted;
  const { timeMs, kind, arrivedMs } = choice.scrape;
  const isElected = other.replica === situation.elected;
  const waitedMs = situation.nowMs - arrivedMs;
  if (Number.isNaN(intervalMs)) return true;
  if (!isElected && !isWaitedFor(other, emitted, situation) && (!situation.awaitsBacklogs || waitedMs >= BATCHES_MS))
    return true;
  // Timestamps of a series' own are often this far apart when nothing is missing.
  const isUsual = !emitted.isSteady && kind === 'data' && timeMs - lastMs <= USUAL_SPREAD * intervalMs;
  const mayHaveBacklog = (): boolean =>
    isBacklog(other.reachedMs, other.heardAtMs) ||
    mayReorder(situation, choice.replica) ||
    signs.scrapedUntilMs() < situation.clockMs - QUEUES_APART_MS - SILENCE_MS;
  // An operator can pin a replica that is dead.
  const mayReturn = other.silentMs <= situation.windowMs;
  if (isUsual && !(isElected && mayReturn && mayHaveBacklog())) return true;
  const holeMs = lastMs + HOLE_INTERVALS * intervalMs;
  const isBacklogWhole = situation.awaitsBacklogs && !situation.mayLackRequest;
  const mayBeOvertaken = other.mayOvertake && !isBacklogWhole && timeMs > holeMs;
  if (mayBeOvertaken && waitedMs < overtakenMs(situation)) return false;
  // A replica sends a series in order, so only its next scrape is still to come once most queues are past the hole.
  const untilMs = Math.max(timeMs - intervalMs / 2, kind === 'data' ? -Infinity : holeMs);
  const isPast = (scrape: Scrape): boolean =>
    scrape.timeMs + (1 - JITTER) * intervalMs > untilMs && (kind === 'data' || scrape.timeMs >= timeMs);
  const newest = copies.get(other.replica)?.at(-1);
  const past = copies.get(other.replica)?.find(isPast);
  if (past && (2 * past.samples > emitted.series || situation.nowMs >= past.arrivedMs + BATCHES_MS)) return true;
  // The elected replica may have recovered with a scrape that is still on its way.
  const endedFromMs = isElected ? timeMs - intervalMs : lastMs - intervalMs / 2;
  if (kind === 'end' && newest?.kind === 'end' && newest.timeMs > endedFromMs) return true;
  const delayMs = Math.max(0, seenMs - lastMs);
  const lacksIt = !isElected && newest === undefined && emitted.source === situation.elected;
  if (lacksIt && other.reachedMs >= untilMs + delayMs) return true;
  const nextTurnMs = Math.max(untilMs, kind === 'data' ? 0 : timeMs + intervalMs);
  const hasGoneOn = other.reachedMs >= nextTurnMs + delayMs + QUEUES_APART_MS;
  // No wait for the elected replica runs out. What it sends later for that time would be lost behind a standby's scrape.
  if (isElected) return hasGoneOn && !other.mayOvertake && signs.scrapedUntilMs() >= nextTurnMs + delayMs;
  const isFinal = kind === 'end' && copies.get(choice.replica)?.at(-1)?.kind === 'end';
  const lacksMore = isFinal ? hasGoneOn || other.silentMs >= SILENCE_MS : hasGoneOn && newest?.kind !== 'data';
  if (lacksMore && waitedMs >= QUEUES_APART_MS) return true;
  return hasWaited(arrivedMs, kind === 'end', emitted, situation);
}

/** Returns the markers with which the elected replica has removed a target just after the last scrape. */
function endsOnElected({ emitted, elected, signs }: Facts): Offer | undefined {
  if (elected?.scrape.kind !== 'end' || signs.report !== 'removed') return undefined;
  return elected.scrape.timeMs <= emitted.lastMs + HOLE_INTERVALS * emitted.intervalMs ? elected : undefined;
}

/** Takes a cohort from a standby if the elected replica has removed it, or may have it under other labels. */
function withdraw({ emitted, copies, offers, elected, situation, signs }: Facts): 'wait' | 'orphan' | undefined {
  const { lastMs, seenMs, intervalMs, source } = emitted;
  const newest = copies.get(situation.elected)?.at(-1);
  const hasIt =
    newest !== undefined && newest.kind !== 'end' && !(newest.timeMs < lastMs - HOLE_INTERVALS * intervalMs);
  const hasEarlier = offers.some(({ scrape }) => scrape.arrivedMs <= situation.electedFromMs);
  // In a backlog, the elected replica may have scraped the cohort again, and removed it only afterwards.
  const hadItAgain = elected?.scrape.kind === 'data';
  if (hasIt || hadItAgain || hasEarlier || signs.report === 'failing') return undefined;
  const end = mayBeOrphan(emitted, situation) ? 'orphan' : 'wait';
  if (signs.report === 'removed') return end;
  const rival = signs.isAway ? 'none' : signs.rivalOf(source);
  if (rival === 'none') return undefined;
  // After a restart, the elected replica has its first scrapes one by one.
  const reachedMs = progressOf(situation, situation.elected)?.reachedMs ?? -Infinity;
  if (rival === 'lasting')
    return reachedMs > dueMs(seenMs, intervalMs) && signs.scrapedUntilMs() > seenMs ? end : 'wait';
  return reachedMs > dueMs(seenMs, 2 * intervalMs) ? undefined : 'wait';
}

/** Checks whether a cohort for which nobody has a scrape needs stale markers. A backlog may still come for a window. */
function isOrphan({ emitted, situation, signs }: Facts): boolean {
  const pastMs = dueMs(emitted.seenMs, 2 * emitted.intervalMs);
  const { elected, windowMs } = situation;
  const hasPassed = ({ replica, reachedMs, silentMs }: Progress): boolean =>
    reachedMs >= pastMs + (replica === emitted.source ? windowMs : 0) ||
    (replica !== elected && silentMs >= HOLE_INTERVALS * emitted.intervalMs + windowMs);
  return (
    mayBeOrphan(emitted, situation) && situation.replicas.every(hasPassed) && signs.scrapedUntilMs() > emitted.seenMs
  );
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
function startsOnElected({ emitted, elected, signs, situation, isDue }: Facts): Offer | 'wait' | undefined {
  const mayBePart = emitted.lastMs === -Infinity && (signs.report === 'awaited' || signs.report === 'missed');
  return elected !== undefined && mayBePart && !isDue && situation.nowMs < elected.scrape.arrivedMs + BATCHES_MS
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
    // If the elected replica cannot reach Tandem, its backlog may have earlier scrapes of the target than the standby.
    // The store would refuse those after a fill, so dedup does not resume the series yet.
    if (signs.report === 'failing' && signs.scrapedUntilMs() < scrape.timeMs - QUEUES_APART_MS) return Infinity;
    if (signs.report === 'failing') return (second?.arrivedMs ?? Infinity) + BATCHES_MS;
    return signs.adding.includes(replica) ? (second?.arrivedMs ?? Infinity) + DISCOVERY_MS : Infinity;
  };
  const usable = offers.filter(({ fits, scrape }) => fits || (scrape.kind === 'poor' && signs.report === 'none'));
  const settled = usable.find((offer) => situation.nowMs > dueAtMs(offer));
  return settled ?? (usable.some((offer) => dueAtMs(offer) !== Infinity) ? 'wait' : undefined);
}
