// Finds the scrape with which each replica could continue a cohort. It is pure.
import { HOLE_INTERVALS, QUEUES_APART_MS } from '@tandem/prometheus/series';

import { hasWaited } from '../deadline.ts';
import { JITTER, shortestStepMs } from '../evidence/pace.ts';
import type { Signs } from '../evidence/signs.ts';
import type { Emitted } from '../output-view.ts';
import type { Copies, Scrape } from '../sent/cohorts.ts';
import { progressOf, type Situation } from '../situation.ts';
import { DELIVERY_MS, SILENCE_MS } from '../waits.ts';

export interface Question {
  readonly emitted: Emitted;
  readonly copies: Copies;
  readonly situation: Situation;
  readonly signs: Signs;
  /** By replica: dedup has already taken or rejected its scrapes up to this time in this tick. */
  readonly refused: ReadonlyMap<string, number>;
}

/** The scrape with which one replica could continue a cohort. */
export interface Offer {
  readonly replica: string;
  readonly scrape: Scrape;
  /** Whether it has data, and leaves no hole. */
  readonly fits: boolean;
}

/** What the rows of the table look at. An offer is absent if its replica has nothing after the last scrape. */
export interface Facts extends Question {
  readonly elected: Offer | undefined;
  readonly source: Offer | undefined;
  /** All offers, the earliest first. */
  readonly offers: readonly Offer[];
  /** Whether a scrape of the elected replica has waited as long as it may, so that nothing else is waited for. */
  readonly isDue: boolean;
}

/** Returns a replica's next scrape. One that fits goes before any other, except the source's end of all series. */
export function offerOf(question: Question, replica: string): Offer | undefined {
  const { emitted, copies, refused, situation, signs } = question;
  const { lastMs, intervalMs, source, series, isRunning } = emitted;
  const afterMs = Math.max(lastMs, refused.get(replica) ?? -Infinity);
  // A pair that returns after an agent has stood in for it leaves no hole.
  const coveredMs = replica === situation.elected ? Math.max(lastMs, signs.unpairedMs) : lastMs;
  const holeMs = coveredMs + (HOLE_INTERVALS + (replica === source ? 0 : JITTER)) * intervalMs;
  const later = copies.get(replica)?.filter(({ timeMs }) => timeMs > afterMs) ?? [];
  const mayUse = (one: Scrape): boolean => isUsable(question, replica, one);
  const fits = ({ kind, timeMs }: Scrape): boolean => kind === 'data' && !(isRunning && timeMs > holeMs);
  const ends = ({ kind, samples }: Scrape): boolean => kind === 'end' && replica === source && samples >= series;
  const first = isRunning ? later.find((one) => (fits(one) || ends(one)) && mayUse(one)) : undefined;
  const scrape = first?.kind === 'data' ? first : later.find(mayUse);
  return scrape && { replica, scrape, fits: fits(scrape) };
}

/** Returns the time of a standby's last contested scrape before the one that it offers (Unix ms), or −∞. */
export function lastContestedMs(question: Question, { replica, scrape }: Pick<Offer, 'replica' | 'scrape'>): number {
  const { emitted, copies, situation, signs } = question;
  if (replica === situation.elected) return -Infinity;
  const isContested = (one: Scrape): boolean =>
    one.timeMs > emitted.lastMs && one.timeMs < scrape.timeMs && signs.isContested(replica, one);
  return copies.get(replica)?.findLast(isContested)?.timeMs ?? -Infinity;
}

function isUsable(question: Question, replica: string, scrape: Scrape): boolean {
  const { emitted, situation, signs } = question;
  if (scrape.kind === 'end') return mayEnd(question, replica, scrape);
  const follows = emitted.isRunning ? mayContinue(question, replica, scrape) : mayStart(question, replica, scrape);
  if (!follows) return false;
  return replica === situation.elected ? !mayBlockItsReplica(question, scrape) : !signs.isContested(replica, scrape);
}

/**
 * Checks whether dedup must hold back a scrape that the elected replica sent while it was still a standby. If the scrape
 * follows a hole, its timestamp may be from a clock that was ahead, and the store would refuse the correct samples after
 * it. Dedup holds it until that replica has sent a later scrape since its election.
 */
function mayBlockItsReplica({ emitted, copies, situation }: Question, { timeMs, arrivedMs }: Scrape): boolean {
  const { elected, electedAtMs } = situation;
  const followsHole = emitted.isRunning && timeMs > emitted.lastMs + (HOLE_INTERVALS + JITTER) * emitted.intervalMs;
  if (arrivedMs >= electedAtMs || !followsHole) return false;
  return copies.get(elected)?.some((later) => later.timeMs > timeMs && later.arrivedMs >= electedAtMs) !== true;
}

function mayEnd(question: Question, replica: string, end: Scrape): boolean {
  const { emitted, situation, signs } = question;
  const isOwn = replica === emitted.source && replica === situation.elected;
  // vmagent ends a target again when it removes one whose last scrape has failed.
  if (!emitted.isRunning) return isOwn;
  if (replica !== situation.elected && isContinuedBeyond(question, end)) return false;
  // A few markers of another replica may be just one queue's part of a scrape with data.
  const isSourceSending = (progressOf(situation, emitted.source)?.silentMs ?? Infinity) < SILENCE_MS;
  if (replica !== emitted.source && end.samples < emitted.series && isSourceSending) return false;
  const isOwed = isOwn && end.arrivedMs >= situation.electedAtMs;
  return (isOwed && signs.report !== 'failing') || !isAheadOfSamples(question, replica, end);
}

/** Checks whether the elected replica goes on after a standby's end, without having ended the cohort itself. */
function isContinuedBeyond({ emitted, copies, situation }: Question, end: Scrape): boolean {
  const decides = ({ kind, timeMs }: Scrape): boolean => timeMs > (kind === 'end' ? emitted.lastMs : end.timeMs);
  const next = copies.get(situation.elected)?.find(decides);
  return next !== undefined && next.kind !== 'end';
}

/** Checks whether a scrape that the elected replica offers, or a later one, has waited as long as it may. */
export function isElectedDue(question: Question, offer = offerOf(question, question.situation.elected)): boolean {
  const { emitted, copies, situation } = question;
  const isDue = ({ timeMs, arrivedMs, kind }: Scrape): boolean =>
    timeMs >= (offer?.scrape.timeMs ?? Infinity) && hasWaited(arrivedMs, kind === 'end', emitted, situation);
  return copies.get(situation.elected)?.some(isDue) === true;
}

/** vmagent stamps the markers of a failed scrape with its time, which would block a delayed target's next samples. */
function isAheadOfSamples({ emitted, copies, situation }: Question, replica: string, end: Scrape): boolean {
  const delayMs = emitted.seenMs - emitted.lastMs;
  if (delayMs <= DELIVERY_MS || end.timeMs - emitted.lastMs <= delayMs / 2) return false;
  const outlives = (other: Scrape): boolean => other.timeMs < end.timeMs && other.arrivedMs > end.arrivedMs;
  return end.timeMs > situation.clockMs - delayMs + DELIVERY_MS || copies.get(replica)?.some(outlives) === true;
}

function mayStart(question: Question, replica: string, { timeMs, arrivedMs }: Scrape): boolean {
  const { emitted, copies, situation, signs } = question;
  const { lastMs, intervalMs, source } = emitted;
  // What a replica sent as a standby may be another version of what the output has of that time.
  const fromMs = situation.electedFromMs - (hasEndedIt(question, replica) ? QUEUES_APART_MS : 0);
  if (replica === situation.elected && arrivedMs < fromMs) return false;
  if (lastMs === -Infinity && timeMs < signs.replacedMs) return false;
  const before = copies.get(source)?.findLast((one) => one.kind === 'data' && one.timeMs <= lastMs);
  return replica === source || !(timeMs < (before?.timeMs ?? -Infinity) + intervalMs / 2);
}

function mayContinue({ emitted, copies, situation }: Question, replica: string, { timeMs }: Scrape): boolean {
  const { lastMs, seenMs, intervalMs, source } = emitted;
  if (replica === source) return true;
  // A clock that steps back makes the output show too short an interval. A standby's own scrapes show the true one.
  const ownMs = replica === situation.elected ? Infinity : shortestStepMs(copies.get(replica) ?? []);
  if (intervalMs > 0) return timeMs >= lastMs + Math.max(intervalMs, ownMs === Infinity ? 0 : ownMs) / 2;
  // While the source was still sending, another replica's scrape is just the twin of the last one.
  const reachedMs = progressOf(situation, source)?.reachedMs ?? -Infinity;
  return replica === situation.elected && timeMs + Math.max(0, seenMs - lastMs) > reachedMs;
}

/**
 * Checks whether dedup has ended these series by forwarding this replica's stale markers. If dedup has taken a failed
 * scrape from a standby, it also takes the recovery. The series would otherwise look absent while a replica had them.
 */
export function hasEndedIt({ emitted, copies }: Pick<Question, 'emitted' | 'copies'>, replica: string): boolean {
  const isLast = ({ kind, timeMs }: Scrape): boolean => kind === 'end' && timeMs === emitted.lastMs;
  return replica === emitted.source && copies.get(replica)?.some(isLast) === true;
}
