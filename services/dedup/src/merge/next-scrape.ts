// The rule that picks a target's next scrape from the copies of all replicas (SPEC.md, "Merge"). It is pure.
import { HOLE_INTERVALS, SHORTEST_INTERVAL_MS } from '@tandem/prometheus/series';
import type { MergeReason } from '@tandem/records';

import type { ReplicaLife } from '../election/replica-life.ts';
import { medianOf } from '../output/emitted-targets.ts';
import {
  type Copies,
  dueMs,
  GRACE_MS,
  isBacklog,
  overtakenMs,
  type Scrape,
  type Situation,
  type Target,
} from './situation.ts';

/** The scrape with which one replica could continue a target. */
interface Offer {
  readonly replica: string;
  readonly scrape: Scrape;
  /** Whether it has data, and leaves no hole. */
  readonly fits: boolean;
}

export interface Choice extends Omit<Offer, 'fits'> {
  readonly reason: MergeReason;
}

/** `wait` means that time alone will settle the target, and `undefined` that it will not. */
export type Next = Choice | 'wait' | undefined;

export interface Question {
  readonly target: Target;
  readonly copies: Copies;
  readonly situation: Situation;
  /** By replica: dedup has already taken or rejected its scrapes up to this time in this tick. */
  readonly refused: ReadonlyMap<string, number>;
}

/** Two batch deadlines: the time for the rest of a scrape, or for a replica that was silent before a hole began. */
const BATCHES_MS = 10_000;
/** Another replica's scrape fits even if jitter puts it this share of an interval too late. */
const JITTER = 0.03;

/** What the rows of the table look at. An offer is absent if its replica has nothing after the last scrape. */
interface Facts extends Question {
  readonly elected: Offer | undefined;
  readonly source: Offer | undefined;
  /** All offers, the earliest first. */
  readonly offers: readonly Offer[];
  readonly hasData: boolean;
}

/** A row gives an offer to take, `wait`, or `undefined` to leave the decision to the next row. */
type Row = readonly [MergeReason, (facts: Facts) => Offer | 'wait' | undefined];

/** Decides on a target that the output has. The first row that applies wins. */
const KNOWN: readonly Row[] = [
  ['elected', (facts) => prefer(facts, facts.elected, facts.situation.elected)],
  ['stays', (facts) => prefer(facts, facts.source, facts.target.source)],
  ['missed', firstFitting],
  ['elected', ({ target, hasData, elected }) => (target.isRunning || hasData ? undefined : elected)],
  ['ended', (facts) => acrossHole(facts, true)],
  ['hole', (facts) => acrossHole(facts, false)],
];

/** Decides on a target that is new to the output. */
const NEW: readonly Row[] = [
  ['earlier', earlierOnStandby],
  ['elected', ({ elected }) => elected],
  ['standby-only', onlyOnStandby],
];

export function nextScrape(question: Question): Next {
  const { target, copies, situation, refused } = question;
  const offers = situation.replicas.map(({ replica }) => offerOf(question, replica)).filter((one) => one !== undefined);
  if (offers.length === 0) return undefined;
  offers.sort((a, b) => a.scrape.timeMs - b.scrape.timeMs);
  const elected = offers.find(({ replica }) => replica === situation.elected);
  const source = offers.find(({ replica }) => replica === target.source);
  const hasData = offers.some(({ scrape }) => scrape.kind === 'data');
  const facts = { target, copies, situation, refused, offers, hasData, elected, source };
  for (const [reason, decide] of target.lastMs === -Infinity ? NEW : KNOWN) {
    const decision = decide(facts);
    if (decision === 'wait') return decision;
    if (decision !== undefined) return { replica: decision.replica, scrape: decision.scrape, reason };
  }
  return undefined;
}

/**
 * Checks whether a scrape of a backlog has to wait for requests that it may have overtaken. Only one that is whole and
 * continues its target shows that none is missing. The target waits as a whole, or it would leave some series behind.
 *
 * @param known the target with the interval that the output shows
 */
export function mayHaveOvertaken(
  { copies, situation }: Pick<Question, 'copies' | 'situation'>,
  known: Target,
  { replica, scrape }: Pick<Choice, 'replica' | 'scrape'>,
): boolean {
  if (!isBacklog(scrape.timeMs, scrape.arrivedMs)) return false;
  if (situation.replicas.find((one) => one.replica === replica)?.isUnordered !== true) return false;
  const scrapes = copies.get(replica) ?? [];
  const next = scrapes.find(({ timeMs }) => timeMs > scrape.timeMs);
  const isWhole = scrape.samples >= Math.max(known.series, next?.samples ?? 0);
  return !(known.isRunning && known.intervalMs > 0 && isWhole) && scrape.timeMs > settledMs(scrapes, situation);
}

/** Returns the newest of a replica's scrapes that has waited long enough for all the requests before it. */
export function settledMs(scrapes: readonly Scrape[], situation: Situation): number {
  const sinceMs = situation.nowMs - overtakenMs(situation);
  return scrapes.findLast(({ arrivedMs }) => arrivedMs <= sinceMs)?.timeMs ?? -Infinity;
}

/** Returns the interval that the replicas' own scrapes show, or NaN. */
export function shownIntervalMs(copies: Copies): number {
  const distances = [...copies.values()].flatMap((scrapes) =>
    scrapes.map(({ timeMs }, at) => timeMs - (scrapes[at - 1]?.timeMs ?? NaN)),
  );
  return medianOf(distances.filter((distanceMs) => distanceMs >= SHORTEST_INTERVAL_MS));
}

/** Checks whether a target's source may never end it, because it is a standby, or was elected and has died. */
export function mayBeOrphan(target: Target, { elected }: Situation): boolean {
  const { isRunning, source, intervalMs, seenMs, lastMs } = target;
  // Prometheus never ends a series with timestamps of its own.
  return isRunning && source !== elected && intervalMs > 0 && Math.abs(seenMs - lastMs) <= GRACE_MS;
}

/** Checks whether a target for which nobody has a scrape needs stale markers. A backlog may still come for a window. */
export function isOrphan(target: Target, situation: Situation): boolean {
  const pastMs = dueMs(target.seenMs, 2 * target.intervalMs);
  const { elected, windowMs } = situation;
  const hasPassed = ({ replica, reachedMs, silentMs }: ReplicaLife): boolean =>
    reachedMs >= pastMs + (replica === target.source ? windowMs : 0) ||
    (replica !== elected && silentMs >= HOLE_INTERVALS * target.intervalMs + windowMs);
  return mayBeOrphan(target, situation) && situation.replicas.every(hasPassed);
}

/** Returns a replica's next scrape. One that fits goes before any other, except the source's end of all series. */
function offerOf(question: Question, replica: string): Offer | undefined {
  const { target, copies, refused } = question;
  const { lastMs, intervalMs, source, series } = target;
  const afterMs = Math.max(lastMs, refused.get(replica) ?? -Infinity);
  const holeMs = lastMs + (HOLE_INTERVALS + (replica === source ? 0 : JITTER)) * intervalMs;
  const usable = copies.get(replica)?.filter((one) => one.timeMs > afterMs && isUsable(question, replica, one));
  const fits = ({ kind, timeMs }: Scrape): boolean => kind === 'data' && (lastMs === -Infinity || !(timeMs > holeMs));
  const ends = ({ kind, samples }: Scrape): boolean => kind === 'end' && replica === source && samples >= series;
  const first = usable?.find((one) => fits(one) || ends(one));
  const scrape = first?.kind === 'data' ? first : usable?.[0];
  return scrape && { replica, scrape, fits: fits(scrape) };
}

function isUsable({ target, copies, situation }: Question, replica: string, scrape: Scrape): boolean {
  const { kind, timeMs, samples } = scrape;
  const { lastMs, seenMs, intervalMs, isRunning, source } = target;
  const delayMs = Math.max(0, seenMs - lastMs);
  const { reachedMs = -Infinity, silentMs = Infinity } = situation.replicas.find((one) => one.replica === source) ?? {};
  if (kind === 'end') {
    // A few markers of another replica may be just one queue's part of a scrape with data.
    if (replica !== source && samples < target.series && silentMs < GRACE_MS) return false;
    // vmagent stamps the end of a delayed target with the time of the scrape, which would block its next samples.
    return isRunning && timeMs <= situation.clockMs - delayMs + GRACE_MS;
  }
  if (replica === source) return true;
  if (!isRunning) {
    const before = copies.get(source)?.findLast((one) => one.kind === 'data' && one.timeMs <= lastMs);
    return !(timeMs < (before?.timeMs ?? -Infinity) + intervalMs / 2);
  }
  if (intervalMs > 0) return timeMs >= lastMs + intervalMs / 2;
  // While the source was still sending, another replica's scrape is just the twin of the last one.
  return replica === situation.elected && timeMs + delayMs > reachedMs;
}

/** Returns the first offer that fits, unless the source has data that is no later. Moving would gain nothing then. */
function firstFitting({ offers, source }: Facts): Offer | undefined {
  const ownMs = source?.scrape.kind === 'data' ? source.scrape.timeMs : Infinity;
  return offers.find(({ fits, scrape }) => fits && scrape.timeMs < ownMs);
}

/** Takes a replica's offer if it fits, or waits for one. */
function prefer(facts: Facts, offer: Offer | undefined, replica: string): Offer | 'wait' | undefined {
  if (offer?.fits === true) return offer;
  return facts.target.isRunning && isExpected(facts, replica) ? 'wait' : undefined;
}

/** Checks whether a replica had the target a moment ago, and its next scrape may still come. */
function isExpected({ target, copies, offers, situation }: Facts, replica: string): boolean {
  const offer = offers.find((other) => other.replica === replica);
  if (offer !== undefined) {
    // Stale markers may be the first piece of a scrape that has data too.
    const { kind, samples, arrivedMs } = offer.scrape;
    const isPartial = replica === target.source && kind !== 'data' && samples < target.series;
    return isPartial && situation.nowMs < arrivedMs + BATCHES_MS;
  }
  const newest = copies.get(replica)?.at(-1);
  const hasIt = newest?.kind === 'data' && newest.timeMs > target.lastMs - target.intervalMs / 2;
  return (hasIt || replica === target.source) && situation.clockMs <= dueMs(target.seenMs, target.intervalMs);
}

/** Takes the earliest offer once every replica has had its chance to fill the hole before it. */
function acrossHole(facts: Facts, isEnd: boolean): Offer | 'wait' | undefined {
  const { offers, source, elected, target, situation } = facts;
  const [earliest] = offers;
  if (earliest === undefined || (earliest.scrape.kind === 'end') !== isEnd) return undefined;
  const { kind, timeMs } = earliest.scrape;
  const isAsGood = (offer: Offer | undefined): boolean =>
    offer?.scrape.kind === kind && offer.scrape.timeMs < timeMs + target.intervalMs / (kind === 'data' ? 2 : 1);
  const choice = (isEnd ? [source, elected] : [elected, source]).find(isAsGood) ?? earliest;
  return situation.replicas.every((other) => hasHadItsChance(facts, other, choice)) ? choice : 'wait';
}

function hasHadItsChance({ target, copies, situation }: Facts, other: ReplicaLife, choice: Offer): boolean {
  const { lastMs, seenMs, intervalMs } = target;
  const { timeMs, kind, arrivedMs } = choice.scrape;
  const waitedMs = situation.nowMs - arrivedMs;
  if (Number.isNaN(intervalMs)) return true;
  const holeMs = lastMs + HOLE_INTERVALS * intervalMs;
  if (other.isUnordered && target.isRunning && timeMs > holeMs && waitedMs < overtakenMs(situation)) return false;
  // A replica sends a series in order, so only its next scrape is still to come once most queues are past the hole.
  const untilMs = Math.max(timeMs - intervalMs / 2, kind === 'data' ? -Infinity : holeMs);
  const newest = copies.get(other.replica)?.at(-1);
  const past = copies.get(other.replica)?.find((scrape) => scrape.timeMs + (1 - JITTER) * intervalMs > untilMs);
  if (past && (2 * past.samples > target.series || situation.nowMs >= past.arrivedMs + BATCHES_MS)) return true;
  // A target that lingers is counted twice beside its successor, so a last end waits for little.
  if (kind === 'end' && newest?.kind === 'end' && newest.timeMs > lastMs - intervalMs / 2) return true;
  const isFinal = kind === 'end' && copies.get(choice.replica)?.at(-1)?.kind === 'end';
  const hasGoneOn = other.reachedMs >= untilMs + Math.max(0, seenMs - lastMs) + GRACE_MS;
  const hasEnded = newest === undefined || (newest.kind !== 'data' && situation.nowMs >= newest.arrivedMs + GRACE_MS);
  const lacksIt = isFinal ? hasGoneOn || other.silentMs >= GRACE_MS : hasGoneOn && hasEnded;
  const isGone = !target.isRunning && other.silentMs >= situation.windowMs;
  const wasSilent = isGone || other.heardAtMs < seenMs - intervalMs - GRACE_MS;
  return waitedMs >= Math.min(situation.windowMs, wasSilent ? BATCHES_MS : lacksIt ? GRACE_MS : Infinity);
}

/** One scrape alone may be the twin of the elected replica's, so it takes two to show that this one is missing any. */
function earlierOnStandby(facts: Facts): Offer | 'wait' | undefined {
  const { offers, elected, situation } = facts;
  if (elected === undefined) return undefined;
  const { timeMs, arrivedMs } = elected.scrape;
  const earlier = offers.find((offer) => offer.fits && (scrapeAfter(facts, offer)?.timeMs ?? Infinity) < timeMs);
  // The copies are compared first, which takes the rest of the elected replica's scrape.
  return earlier !== undefined && situation.nowMs < arrivedMs + BATCHES_MS ? 'wait' : earlier;
}

/** The elected replica has had its chance once a standby's second scrape has been in the log for the grace period. */
function onlyOnStandby(facts: Facts): Offer | 'wait' | undefined {
  const { offers, situation } = facts;
  const usable = offers.filter(({ fits }) => fits);
  const dueAtMs = (offer: Offer): number => (scrapeAfter(facts, offer)?.arrivedMs ?? Infinity) + GRACE_MS;
  const settled = usable.find((offer) => situation.nowMs > dueAtMs(offer));
  return settled ?? (usable.some((offer) => dueAtMs(offer) !== Infinity) ? 'wait' : undefined);
}

function scrapeAfter({ copies }: Facts, { replica, scrape }: Offer): Scrape | undefined {
  return copies.get(replica)?.find(({ timeMs, kind }) => timeMs > scrape.timeMs && kind !== 'end');
}
