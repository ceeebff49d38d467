// Finds output that should not be there. Where the samples leave room for doubt it finds nothing, because a false alarm
// would teach people to ignore the true ones.
import {
  BREAK_MS,
  type Evidence,
  type Fault,
  type FaultKind,
  isInRange,
  isOfElected,
  isUsable,
  originOf,
  type Stretch,
} from './evidence.ts';
import { JITTER, type Point, WIDEST_STEP } from './point-list.ts';

/** Two batch deadlines. The requests of a sender that is not held up are late by no more than this. */
const BATCHES_MS = 10_000;

/** `isApart` says whether the replicas' copies of the series read different counters. */
export function judgeAdded({ before, after }: Stretch, isApart: () => boolean, evidence: Evidence): Fault | undefined {
  if (after === undefined || after.replica < 0 || !isInRange(after, evidence)) return undefined;
  if (after.isStale) return judgeMarker(before, after, evidence);
  if (isInvented(after, evidence)) return { kind: 'invented', fromMs: after.timeMs, toMs: after.timeMs, proof: after };
  const kind = faultOfFill(before, after, isApart, evidence);
  return kind && { kind, fromMs: before.timeMs, toMs: after.timeMs, proof: after };
}

/** A sample from before the second that is known of its replica may have come earlier, also with another value. */
function isInvented({ replica, timeMs, value }: Point, { sent }: Evidence): boolean {
  if (timeMs < (sent[replica]?.[1]?.timeMs ?? Infinity)) return false;
  const isSame = (point: Point): boolean => point.timeMs === timeMs && (point.isStale || Object.is(point.value, value));
  return !sent.some((own) => own.some(isSame));
}

/** Finds a marker that the elected replica did not send, between two of its punctual samples that are a step apart. */
function judgeMarker(before: Point, marker: Point, evidence: Evidence): Fault | undefined {
  const last = before.isStale ? undefined : originOf(before, evidence);
  const next = evidence.sent[before.replica]?.find(({ timeMs }) => timeMs > before.timeMs);
  if (last === undefined || next?.isStale !== false || next.timeMs <= marker.timeMs) return undefined;
  const { replicas, intervalMs } = evidence;
  const widestMs = WIDEST_STEP * intervalMs;
  const goesOn = next.timeMs - last.timeMs <= widestMs && next.atMs - last.atMs <= widestMs + BATCHES_MS;
  const staysElected = isOfElected(last, evidence) && replicas.termAt(last.atMs) === replicas.termAt(next.atMs);
  if (intervalMs === Infinity || !goesOn || !staysElected) return undefined;
  return { kind: 'false-end', fromMs: before.timeMs, toMs: next.timeMs, proof: next };
}

/** Judges a standby's value that follows one of another replica. What an election alone brings about is no fault. */
function faultOfFill(before: Point, after: Point, isApart: () => boolean, evidence: Evidence): FaultKind | undefined {
  const { sent, replicas, shortestMs, isCounter, group } = evidence;
  const origin = originOf(after, evidence);
  const isFill = origin !== undefined && (replicas.termAt(origin.atMs)?.replica ?? after.replica) !== after.replica;
  const stepMs = after.timeMs - before.timeMs;
  const isChange = !before.isStale && before.replica >= 0 && before.replica !== after.replica && stepMs <= BREAK_MS;
  if (!isFill || !isChange || !isUsable(after, evidence)) return undefined;
  if (shortestMs < Infinity && stepMs < ((1 - JITTER) * shortestMs) / 2) return 'double';
  // The counters of a newly elected replica take over in any case, as they do behind a plain tracker.
  if ((replicas.winnerAt(after.atMs)?.replica ?? after.replica) === after.replica) return undefined;
  if (group.differs && isApart()) return 'spliced';
  const own = sent[after.replica]?.filter(({ isStale }) => !isStale) ?? [];
  const wasCounting = own.some(({ timeMs }) => timeMs <= before.timeMs);
  const hasReset = own.some(({ value }, at) => value < (own[at - 1]?.value ?? 0));
  return isCounter && after.value < before.value && wasCounting && !hasReset ? 'false-reset' : undefined;
}
