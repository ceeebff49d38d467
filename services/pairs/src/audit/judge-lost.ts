// Finds samples that should have come out: those of the elected replica, and a standby's at a failover. Any other hole
// is what a plain HA tracker leaves too, and no fault.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import {
  BREAK_MS,
  type Evidence,
  type Fault,
  isOfElected,
  isUsable,
  originOf,
  patienceMs,
  type Stretch,
} from './evidence.ts';
import { JITTER, type Point, WIDEST_STEP } from './point-list.ts';

/** After a fill, dedup drops values that would make a counter fall for this long. */
const FALL_MS = 30_000;
/** Dedup knows a series' interval from so many of its samples. */
const KNOWN_AFTER = 3;

export function judgeLost(stretch: Stretch, evidence: Evidence): Fault | undefined {
  const { before, after } = stretch;
  const proof = lostOfElected(stretch, evidence) ?? lostAtFailover(stretch, evidence);
  if (proof === undefined) return undefined;
  const kind = proof.isStale ? 'late-end' : after === undefined ? 'stopped' : 'gap';
  return { kind, fromMs: before.timeMs, toMs: after?.timeMs ?? null, proof };
}

/** Finds a sample of the elected replica that arrived before a later one came out, and has no stand-in. */
function lostOfElected({ before, after }: Stretch, evidence: Evidence): Point | undefined {
  const { sent, replicas, decidedMs, intervalMs } = evidence;
  const knownMs = intervalMs === Infinity ? 0 : intervalMs;
  const placeMs = (1 + JITTER) * intervalMs;
  const origin = originOf(before, evidence);
  const hasPassed = origin !== undefined && isOfElected(origin, evidence);
  const isLost = (point: Point): boolean => {
    const { timeMs, atMs, replica, isStale } = point;
    if (timeMs <= before.timeMs || timeMs >= (after?.timeMs ?? Infinity) || (isStale && before.isStale)) return false;
    if (atMs >= (after?.atMs ?? decidedMs - patienceMs(knownMs))) return false;
    // The output shows an election only at the new replica's next sample.
    const staysElected = replicas.termAt(atMs) === replicas.termAt(atMs + 1.5 * knownMs + QUEUES_APART_MS);
    if (!isOfElected(point, evidence) || !staysElected || !isUsable(point, evidence)) return false;
    const followsOwn = hasPassed && before.replica === replica;
    if (!followsOwn && timeMs <= before.timeMs + placeMs + FALL_MS) return false;
    return after === undefined || after.replica === replica || after.timeMs - timeMs > placeMs;
  };
  return sent.flat().find(isLost);
}

/**
 * Finds a standby's sample in the hole that the elected replica left when it was replaced, or fell silent for good.
 * Both must have scraped steadily until then, and every series of the target must go on from one to the other.
 */
function lostAtFailover({ before, after }: Stretch, evidence: Evidence): Point | undefined {
  const { sent, replicas, decidedMs, intervalMs, group } = evidence;
  const widthMs = (after?.timeMs ?? before.timeMs + BREAK_MS) - before.timeMs;
  if (before.isStale || after?.isStale === true || widthMs <= WIDEST_STEP * intervalMs || widthMs > BREAK_MS)
    return undefined;
  if (!isSteadyUpTo(before, evidence)) return undefined;
  const marginMs = ((1 + JITTER) * intervalMs) / 2;
  const isInHole = ({ timeMs }: Point): boolean =>
    timeMs > before.timeMs + marginMs &&
    timeMs <= before.timeMs + 1.5 * intervalMs &&
    timeMs < (after?.timeMs ?? Infinity) - marginMs;
  const hasTakenOver = ({ replica, atMs }: Point): boolean => {
    const term = after && replicas.winnerAt(after.atMs);
    return term?.replica === replica && after?.replica === replica && atMs < term.fromMs;
  };
  const isAlone = ({ replica, atMs }: Point): boolean =>
    after === undefined &&
    atMs <= decidedMs - patienceMs(intervalMs) &&
    isOfElected({ ...before, atMs: decidedMs }, evidence) &&
    !replicas.wasHeard(before.replica, before.atMs + QUEUES_APART_MS, decidedMs) &&
    replicas.wasHeard(replica, atMs + patienceMs(0), Infinity);
  return sent
    .flat()
    .filter((point) => isInHole(point) && (hasTakenOver(point) || isAlone(point)))
    .find(
      (point) =>
        !isOfElected(point, evidence) &&
        point.timeMs <= point.atMs &&
        isUsable(point, evidence) &&
        isSteadyUpTo(point, evidence) &&
        group.continues(before, point, intervalMs),
    );
}

/** Whether a replica's last few samples up to one of them are values, each an interval after the other. */
function isSteadyUpTo({ replica, timeMs }: Point, { sent, intervalMs }: Evidence): boolean {
  const run = sent[replica]?.filter((point) => point.timeMs <= timeMs).slice(-KNOWN_AFTER) ?? [];
  const isOnBeat = (point: Point, at: number): boolean =>
    Math.abs(timeMs - point.timeMs - (run.length - 1 - at) * intervalMs) <= JITTER * intervalMs;
  return run.length === KNOWN_AFTER && run.every((point, at) => !point.isStale && isOnBeat(point, at));
}

/**
 * Judges a series without any output. That is a fault if the elected replica sends it, or if nothing at all has come out.
 * One replica alone may only be repeating old samples, unless it has gone on for long, which `hasLasted` says.
 */
export function judgeAbsence(hasLasted: boolean, evidence: Evidence): Fault | undefined {
  const dueMs = evidence.decidedMs - patienceMs(evidence.shortestMs);
  const due = evidence.sent.map((own) =>
    own.slice(2).filter((point) => point.atMs <= dueMs && !point.isStale && isUsable(point, evidence)),
  );
  const isOfSeveral = due.filter((own) => own.length > 0).length > 1;
  if (!hasLasted && !isOfSeveral) return undefined;
  const isAllLost = !evidence.replicas.hasOutput && (isOfSeveral || !evidence.isShard);
  const proof = due.flat().find((point) => isAllLost || isOfElected(point, evidence));
  return proof && { kind: 'missing', fromMs: null, toMs: null, proof };
}
