// The promise of no gap, stated without any of dedup's rules. It holds for targets, and is checked in each of their
// series. Where the samples leave room for doubt, the judge finds nothing, because a false alarm would teach people to
// ignore the true ones.
import { CLOCKS_APART_MS, FAR_AHEAD_MS, QUEUES_APART_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import type { Scrapes } from './scrapes.ts';

/** A sample or stale marker that a replica sent, or that came out. Times are Unix ms. */
export interface Point {
  readonly timeMs: number;
  /** A float's value or a native histogram's count. */
  readonly value: number;
  readonly isStale: boolean;
  /** A number for the replica, or -1 if it is unknown. */
  readonly replica: number;
  /** The log time at which it arrived, or that dedup had reached when it emitted it. */
  readonly atMs: number;
}

export const FAULT_KINDS = [
  ...(['gap', 'stopped', 'false-end', 'missing', 'double', 'false-reset', 'invented'] as const),
  ...(['mixed', 'two-spellings', 'spliced', 'late-end'] as const),
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

export interface Fault {
  readonly kind: FaultKind;
  /** The timestamps of the output before and after the fault. */
  readonly fromMs: number | null;
  readonly toMs: number | null;
  /** The sample that should have come out, or the one that should not have. */
  readonly proof: Point;
}

/** Shares of the counters that would change if a target moved from one replica's scrape to another's. */
export interface Falls {
  readonly lower: number;
  /** Those that are out of order by more than a scrape, in either direction. */
  readonly farOff: number;
}

/** What the series of one target show together. */
export interface TargetFacts {
  readonly scrapes: Scrapes;
  /** Whether the replicas scrape different things under its labels, and whether any counter suggests so. */
  readonly differs: boolean;
  readonly mayDiffer: boolean;
  falls(from: Point, to: Point): Falls;
  /** Whether a replica sends a series that another one does not. */
  hasMore(replica: number, than: number): boolean;
}

export interface Evidence {
  readonly target: TargetFacts;
  /** What each replica sent, in ascending order and without repeats. */
  readonly sent: readonly (readonly Point[])[];
  readonly isCounter: boolean;
  /** By the number of the replica, the log times of some of its requests, whichever series they had. */
  readonly heardMs: readonly (readonly number[])[];
  /** The log time up to which dedup has processed the input. */
  readonly decidedMs: number;
  readonly seamWindowMs: number;
  /** Only samples that arrived in this range of log time can prove a fault. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** The output from one real sample to the next. */
export interface Stretch {
  readonly before: Point;
  readonly marker: Point | undefined;
  /** Undefined after the last sample. */
  readonly after: Point | undefined;
  /** Whether the output has not shown an interval since the series began, or began anew. */
  readonly isNew: boolean;
}

const JITTER = 0.05;
export const WIDEST_STEP = 1.5 * (1 + JITTER);
/** A replica that had been silent is waited for this long. */
const GRACE_MS = 10_000;
/** A series that pauses for longer than two of the longest intervals begins anew. */
export const BREAK_MS = 2 * SLOWEST_SCRAPE_MS;
/** So many steps on each side of a gap show the interval. */
export const STEPS = 8;

/** Returns how long dedup may hold a sample back, including the time that it allows a sender's queues to differ. */
export function patienceMs(seamWindowMs: number, intervalMs: number): number {
  return seamWindowMs + 1.5 * intervalMs + 2 * QUEUES_APART_MS;
}

/** Judges the output between two samples, or after the last one. `shortestMs` is the series' shortest step. */
export function judgeStretch(stretch: Stretch, shortestMs: number, evidence: Evidence): Fault | undefined {
  const { before, marker, after, isNew } = stretch;
  if (after === undefined || marker !== undefined) return judgeHole(stretch, shortestMs, evidence);
  const stepMs = after.timeMs - before.timeMs;
  const isHandover = before.replica !== after.replica && Math.min(before.replica, after.replica) >= 0;
  if (isHandover && !isNew && isUsable(after, evidence)) {
    const place = { fromMs: before.timeMs, toMs: after.timeMs, proof: after };
    if (shortestMs < Infinity && stepMs < ((1 - JITTER) * shortestMs) / 2) return { kind: 'double', ...place };
    if (isFalseReset(before, after, evidence)) return { kind: 'false-reset', ...place };
  }
  return stepMs > WIDEST_STEP * shortestMs ? judgeHole(stretch, shortestMs, evidence) : undefined;
}

/**
 * A fall is false if no replica saw a reset, and the new source was only behind by what clocks can differ. Then nearly
 * all counters of the target fall with it.
 */
function isFalseReset(before: Point, after: Point, { isCounter, sent, target }: Evidence): boolean {
  if (!isCounter || after.value >= before.value || target.mayDiffer || target.falls(before, after).lower <= 0.75)
    return false;
  const own = sent[after.replica] ?? [];
  const hasReset = sent.some((points) =>
    points.some(({ value }, index) => !(value >= (points[index - 1]?.value ?? 0))),
  );
  const caughtUp = own.find(({ value }) => value >= before.value);
  const wasCounting = own.some(({ timeMs }) => timeMs <= before.timeMs);
  return !hasReset && wasCounting && caughtUp !== undefined && caughtUp.timeMs - before.timeMs < CLOCKS_APART_MS;
}

function judgeHole(stretch: Stretch, shortestMs: number, evidence: Evidence): Fault | undefined {
  const { before, marker, after, isNew } = stretch;
  const { scrapes } = evidence.target;
  const { intervalMs, isIrregular } = intervalAround(stretch, evidence.sent);
  if (intervalMs === 0) return undefined;
  const marginMs = ((1 + JITTER) * intervalMs) / 2;
  const isStamped = scrapes.areStamped(shortestMs);
  // A series with timestamps of its own may miss one scrape, and the others of its target are a little off.
  const widestMs = (WIDEST_STEP + Number(isStamped || isIrregular)) * intervalMs;
  const offMs = isStamped ? marginMs : 0;
  const isOfTarget = (scrapes.lastBefore((after?.timeMs ?? Infinity) - offMs) ?? Infinity) <= before.timeMs + offMs;
  const isOwed = (point: Point): boolean =>
    isOfTarget
      ? couldMoveTo(point, before, evidence.target)
      : !isStamped &&
        isOfSource(point, shortestMs, scrapes) &&
        point.atMs < (after ? arrivalOf(after, evidence) : Infinity);
  const dueMs = evidence.decidedMs - patienceMs(evidence.seamWindowMs, intervalMs);
  const offers = evidence.sent
    .flat()
    .filter(({ timeMs }) => timeMs >= before.timeMs + marginMs && timeMs <= (after?.timeMs ?? Infinity))
    .filter((point) => isOwed(point) && couldFollow(point, stretch, evidence));
  const toMs = after?.timeMs ?? null;
  if (marker !== undefined && !isNew) {
    // Before dedup makes up a marker, it has to wait until the series is overdue.
    const endedMs = originOf(marker, evidence.sent)?.atMs ?? arrivalOf(before, evidence) + 1.5 * shortestMs;
    const latestMs = before.timeMs + 1.5 * (1 - JITTER) * shortestMs;
    const proof = offers.find(
      (candidate) =>
        candidate.timeMs <= latestMs &&
        candidate.atMs < endedMs + QUEUES_APART_MS &&
        isInTime(candidate, before, endedMs, intervalMs, evidence),
    );
    if (proof !== undefined) return { kind: 'false-end', fromMs: before.timeMs, toMs, proof };
  }
  const from = marker ?? before;
  // Where the series stops for long, only a sample that is itself a gap away shows that it went on.
  const end = after !== undefined && after.timeMs - from.timeMs <= BREAK_MS ? after : undefined;
  const proof = offers.find((candidate) => {
    if (candidate.timeMs < from.timeMs + marginMs || candidate.timeMs > (toMs ?? Infinity) - marginMs) return false;
    if ((end ?? candidate).timeMs - from.timeMs <= widestMs) return false;
    // A target that has ended resumes without waiting for anyone.
    if (marker !== undefined && after !== undefined && candidate.atMs >= arrivalOf(after, evidence)) return false;
    const isDue =
      after === undefined
        ? candidate.atMs <= dueMs
        : isInTime(candidate, from, arrivalOf(after, evidence), intervalMs, evidence);
    const hasPaused = Math.max(candidate.timeMs - from.timeMs, candidate.atMs - arrivalOf(from, evidence)) > BREAK_MS;
    return isDue && (!(isNew || hasPaused || marker !== undefined) || isThirdAfter(from, candidate, evidence));
  });
  return proof && { kind: after === undefined ? 'stopped' : 'gap', fromMs: from.timeMs, toMs, proof };
}

/** A target need not move to a replica whose counters do not continue its own. */
function couldMoveTo(candidate: Point, before: Point, target: TargetFacts): boolean {
  if (candidate.replica === before.replica) return true;
  if (target.mayDiffer) return false;
  const { lower, farOff } = target.falls(before, candidate);
  return lower <= 0.25 && farOff <= 0.05;
}

/** Returns whether the rest of a sample's scrape came out, and the target was still with its replica when it arrived. */
function isOfSource(point: Point, shortestMs: number, scrapes: Scrapes): boolean {
  const isOwn = ({ replica, atMs }: Pick<Point, 'replica' | 'atMs'>): boolean =>
    replica === point.replica || atMs > point.atMs + QUEUES_APART_MS;
  return (
    scrapes.of(point) !== undefined && scrapes.between(point.timeMs - WIDEST_STEP * shortestMs, Infinity).every(isOwn)
  );
}

function isThirdAfter(start: Point, { replica, timeMs }: Point, { sent }: Evidence): boolean {
  const own = sent[replica]?.filter((point) => point.timeMs > start.timeMs && point.timeMs < timeMs) ?? [];
  const [first, second] = own.slice(-2);
  if (first?.isStale !== false || second?.isStale !== false) return false;
  return Math.max(second.timeMs - first.timeMs, timeMs - second.timeMs) <= BREAK_MS;
}

/** Returns whether a sample could follow the start of a stretch, as far as its clock and its value go. */
function couldFollow(point: Point, { before, after }: Stretch, evidence: Evidence): boolean {
  const { timeMs, value, atMs, replica } = point;
  const own = evidence.sent[replica] ?? [];
  const hasJumped = timeMs > atMs && own.some((earlier) => earlier.timeMs <= Math.min(timeMs, earlier.atMs));
  if (!isUsable(point, evidence) || hasJumped) return false;
  if (!evidence.isCounter) return true;
  // Within the distance of two clocks, a real reset cannot be told from a sample that was read earlier.
  const isNear = (other: Point): boolean =>
    other.replica !== replica && Math.abs(other.timeMs - timeMs) <= CLOCKS_APART_MS;
  const hasReset = (): boolean => own.some((earlier) => earlier.timeMs < timeMs && earlier.value > value);
  if (value < before.value && (isNear(before) || !hasReset())) return false;
  return !(after !== undefined && value > after.value && (isNear(after) || after.value >= before.value));
}

function isUsable(point: Point, evidence: Evidence): boolean {
  return !point.isStale && point.timeMs <= point.atMs + FAR_AHEAD_MS && isInRange(point, evidence);
}

export function isInRange({ atMs }: Point, { fromMs, toMs }: Pick<Evidence, 'fromMs' | 'toMs'>): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/** `endedMs` is the arrival of what ended the gap. */
function isInTime(candidate: Point, before: Point, endedMs: number, intervalMs: number, evidence: Evidence): boolean {
  const lateMs = candidate.atMs - endedMs;
  if (lateMs <= GRACE_MS || lateMs > evidence.seamWindowMs) return lateMs <= GRACE_MS;
  const beganMs = arrivalOf(before, evidence);
  const isWithin = (spanMs: number, atMs: number): boolean => atMs <= beganMs && atMs >= beganMs - spanMs;
  // The requests alone prove nothing, because stray series of another pair may come under the same name.
  const hadSeries = evidence.sent[candidate.replica]?.some(
    ({ atMs, isStale }) => !isStale && isWithin(intervalMs + QUEUES_APART_MS, atMs),
  );
  return (
    hadSeries === true && evidence.heardMs[candidate.replica]?.some((atMs) => isWithin(QUEUES_APART_MS, atMs)) === true
  );
}

/** A sample from a wrong clock cannot end a gap before its time has come. */
function arrivalOf(output: Point, { sent }: Evidence): number {
  return Math.max((originOf(output, sent) ?? output).atMs, output.timeMs - FAR_AHEAD_MS);
}

function originOf({ replica, timeMs }: Point, sent: Evidence['sent']): Point | undefined {
  return sent[replica]?.find((point) => point.timeMs === timeMs);
}

/** Finds an output sample that no replica sent. One from before the earliest known input may have come earlier. */
export function judgeOrigin(output: Point, evidence: Evidence): Fault | undefined {
  const { timeMs, replica } = output;
  if (timeMs < (evidence.sent[replica]?.[0]?.timeMs ?? Infinity) || !isInRange(output, evidence)) return undefined;
  const wasSent = evidence.sent.some((own) => own.some((point) => point.timeMs === timeMs));
  return wasSent ? undefined : { kind: 'invented', fromMs: timeMs, toMs: timeMs, proof: output };
}

/**
 * Judges a series without any output. It is owed if its target's source has it, or if the target has no output either.
 * One replica alone may only be repeating old samples, unless it has gone on for long, which `hasLasted` says.
 */
export function judgeAbsence(hasLasted: boolean, shortestMs: number, evidence: Evidence): Fault | undefined {
  const { scrapes, mayDiffer } = evidence.target;
  const dueMs = evidence.decidedMs - patienceMs(evidence.seamWindowMs, shortestMs);
  const due = evidence.sent.map((own) =>
    own.slice(2).filter((point) => point.atMs <= dueMs && isUsable(point, evidence)),
  );
  const silentFromMs = (scrapes.lastBefore(Infinity) ?? -Infinity) + CLOCKS_APART_MS + 3 * shortestMs;
  const unanswered = mayDiffer ? [] : due.flatMap((own) => own.find(({ timeMs }) => timeMs > silentFromMs) ?? []);
  const proof =
    (unanswered.length > 1 || hasLasted ? unanswered[0] : undefined) ??
    (scrapes.areStamped(shortestMs) ? undefined : due.flat().find((point) => isOfSource(point, shortestMs, scrapes)));
  return proof && { kind: 'missing', fromMs: null, toMs: null, proof };
}

/** Returns the distances between one replica's neighbouring samples. */
function stepsOf(own: readonly Point[]): number[] {
  const steps: number[] = [];
  let previous: Point | undefined;
  for (const point of own) {
    if (previous?.isStale === false && !point.isStale) steps.push(point.timeMs - previous.timeMs);
    previous = point;
  }
  return steps;
}

/**
 * A scraper's steps are multiples of its interval. Of these the longest counts that any replica shows on either side,
 * so that a changed interval is no gap. An exporter's own timestamps are irregular, and get half as much again as their
 * mean step, so that a point which falls between two scrapes is no gap either.
 */
function intervalAround(
  { before, after }: Stretch,
  sent: Evidence['sent'],
): { readonly intervalMs: number; readonly isIrregular: boolean } {
  const sides = sent.flatMap((own) => [
    stepsOf(own.filter(({ timeMs }) => timeMs <= before.timeMs)).slice(-STEPS),
    stepsOf(own.filter(({ timeMs }) => timeMs >= (after ?? before).timeMs)).slice(0, STEPS),
  ]);
  // A single step may be a hole itself.
  const long = sides.filter((steps) => steps.length > 1);
  const known = long.length > 0 ? long : [sent.flatMap(stepsOf)];
  const intervalMs = Math.max(...known.map(median));
  const offBeat = known.flatMap((steps) => {
    const beatMs = median(steps);
    return steps.filter((step) => Math.abs(step / beatMs - Math.round(step / beatMs)) > JITTER);
  });
  if (offBeat.length * 5 <= known.flat().length) return { intervalMs, isIrregular: false };
  const usual = known.flat().filter((step) => step <= 2.5 * intervalMs);
  const meanMs = usual.reduce((sum, step) => sum + step, 0) / usual.length;
  return { intervalMs: Math.max(intervalMs, 1.5 * meanMs), isIrregular: true };
}

function median(steps: readonly number[]): number {
  return steps.toSorted((a, b) => a - b)[(steps.length - 1) >> 1] ?? 0;
}
