import { type ElectedState, failoverTimeoutMs } from './cluster-state.ts';
import type { ObservedRecord, ReplicaLife } from './replica-life.ts';
import { detailOf, type ScoreDetail, scoresOf } from './score.ts';
import type { ElectionSettings } from './settings.ts';

/** Why a standby is elected. */
type Succession =
  | { readonly reason: 'failover' }
  /** The elected replica is alive but scores worse. */
  | { readonly reason: 'score'; readonly detail: ScoreDetail };

/** After this many failover timeouts, any standby is elected even if a better one exists. */
const MAX_TIMEOUTS = 2;

/**
 * Returns the reason why a standby's record gets it elected, or `undefined` if it does not.
 *
 * @param state the state that already includes the record
 */
export function successionOf(
  state: ElectedState,
  { replica, timestampMs, minTimestampMs }: ObservedRecord,
  settings: ElectionSettings,
): Succession | undefined {
  const standby = state.replicas.open(replica);
  if (state.pinned || minTimestampMs === undefined || standby.isLapsed) return undefined;
  const timeoutMs = failoverTimeoutMs(state, settings);
  if (state.silentMs < timeoutMs) return handoverTo(state, standby, timestampMs, settings);
  const { failoverSampleTimeoutMs: aheadMs } = settings;
  if (aheadMs > 0 && minTimestampMs - state.receivedAtMs < aheadMs) return undefined;
  const waits = state.silentMs < MAX_TIMEOUTS * timeoutMs && isOutdone(state, standby, settings);
  return waits ? undefined : { reason: 'failover' };
}

function handoverTo(
  state: ElectedState,
  standby: ReplicaLife,
  nowMs: number,
  settings: ElectionSettings,
): Succession | undefined {
  const { enabled, evaluations, coolDownMs, margin } = settings.handover;
  if (!enabled || standby.better < evaluations || state.replicas.inSlot(state.replica) === undefined) return undefined;
  if (nowMs - (state.handedOverAtMs ?? -Infinity) < coolDownMs || isOutdone(state, standby, settings)) return undefined;
  const scores = scoresOf(state.replicas.slotted, state.heardAtMs);
  const worse = scores(state.replica);
  const better = scores(standby.replica);
  // The lead from the past windows must still hold at this record.
  return better.score < worse.score + margin ? undefined : { reason: 'score', detail: detailOf(worse, better) };
}

/** Checks whether another live standby outscores the one that has just sent by the margin, and is worth waiting for. */
function isOutdone(state: ElectedState, standby: ReplicaLife, settings: ElectionSettings): boolean {
  const { slotted } = state.replicas;
  const scores = scoresOf(slotted, state.heardAtMs);
  const minScore = scores(standby.replica).score + settings.handover.margin;
  const sinceMs = standby.lastRecordMs - Math.floor(failoverTimeoutMs(state, settings) / 2);
  const rivals = slotted.filter((life) => life !== standby && life.replica !== state.replica);
  return rivals.some(({ replica, lastRecordMs }) => lastRecordMs >= sinceMs && scores(replica).score >= minScore);
}

/** A step between samples is a hole if it is at least this multiple of the widest usual step. */
const USUAL_STEPS = 1.5;
/** Shorter steps are only scrape jitter. */
const MIN_HOLE_MS = 1500;

/**
 * Finds a successor for an elected replica that lost scrapes in an outage shorter than the failover timeout, such as a
 * restart. The standby must have samples for that time and must not score worse. Among several, the one with the least
 * lag wins (SPEC.md, "Lost scrapes").
 *
 * @param state the state before the elected replica's record
 */
export function coveringStandby(
  state: ElectedState,
  record: ObservedRecord,
  { handover }: ElectionSettings,
): ReplicaLife | undefined {
  const elected = state.replicas.inSlot(state.replica);
  if (!handover.enabled || state.pinned || elected === undefined) return undefined;
  const holeMs = elected.stepTo(record);
  // Nearly all records return here, which avoids computing the usual step.
  if (holeMs < MIN_HOLE_MS) return undefined;
  const usualMs = elected.usualStepMs;
  if (usualMs === undefined || holeMs < leastHoleMs(usualMs)) return undefined;
  // A replica that kept sending has lost nothing. A faster queue or a stray has overtaken the samples in the hole.
  const pauseMs = Math.max(record.timestampMs - elected.lastRecordMs, elected.openGapMs);
  if (pauseMs < leastHoleMs(elected.usualGapMs ?? 0)) return undefined;
  const { slotted } = state.replicas;
  const scores = scoresOf(slotted, state.heardAtMs);
  const minScore = scores(state.replica).score - handover.margin;
  const distanceOf = ({ delayMs = Infinity }: ReplicaLife): number => Math.abs(delayMs);
  return slotted
    .filter((life) => life !== elected && life.lastRecordMs >= state.receivedAtMs)
    .filter((life) => scores(life.replica).score > minScore && covers(life, elected.highMs + usualMs / 2, holeMs))
    .sort((a, b) => distanceOf(a) - distanceOf(b))[0];
}

/** Returns the smallest step that counts as a hole. */
function leastHoleMs(usualMs: number): number {
  return Math.max(MIN_HOLE_MS, USUAL_STEPS * usualMs);
}

/**
 * Checks whether a standby has samples in a hole, after correcting for its clock. It has none if it has a hole itself,
 * or if its steps grew equally because the scrape interval was raised on both replicas.
 */
function covers(standby: ReplicaLife, fromMs: number, holeMs: number): boolean {
  const aheadMs = Math.max(0, -(standby.delayMs ?? 0));
  const newestMs = Math.max(standby.openStepMs, standby.stepsMs.at(-1) ?? 0);
  const isRegular = newestMs < leastHoleMs(standby.usualStepMs ?? Infinity) && newestMs * USUAL_STEPS < holeMs;
  return isRegular && standby.highMs - aheadMs >= fromMs;
}
