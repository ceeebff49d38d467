import type { ElectedState } from './cluster-state.ts';
import { LONGEST_GAP_MS, pauseOf } from './pauses.ts';
import type { ObservedRecord, ReplicaLife } from './replica-life.ts';

/** A slow replica has missed its turn once it is late by this share of the failover timeout. */
const MISSED_SHARE = 0.25;
/** A standby shows that its pair is not slow once it has been sending for this many failover timeouts. */
const SHOWN_TIMEOUTS = 2;
/** A punctual record may be early by a sender's batch deadline, but hardly late. */
const EARLY_MS = 6000;
const LATE_MS = 1000;

/**
 * Returns the elected replica's silence after a standby's record (README.md, "Silence").
 *
 * @param state the state before the record
 */
export function silenceAfter(state: ElectedState, record: ObservedRecord, timeoutMs: number): number {
  const { timestampMs } = record;
  const longestPauseMs = Math.floor(timeoutMs / 2);
  const countedSince = (sinceMs: number): number => Math.min(Math.max(0, timestampMs - sinceMs), longestPauseMs);
  const standby = state.replicas.get(record.replica);
  const waitMs = allowedPauseMs(state.replicas.get(state.replica), standby, record, timeoutMs);
  if (waitMs === 0 || state.silentMs >= timeoutMs) return state.silentMs + countedSince(state.heardAtMs);
  const dueMs = state.receivedAtMs + waitMs;
  const silentMs = state.heardAtMs <= dueMs ? countedSince(dueMs) : state.silentMs + countedSince(state.heardAtMs);
  // The standby's next record may be minutes away, so this one decides unless an outage could explain the delay.
  const isReliable = record.isResumed !== true && standby !== undefined && isPunctual(record, standby, waitMs);
  const hasMissed = isReliable && timestampMs - dueMs >= MISSED_SHARE * timeoutMs;
  return hasMissed ? Math.max(silentMs, timeoutMs) : silentMs;
}

/**
 * Returns the elected replica's usual pause if both replicas send less often than the timeout, and otherwise 0. An
 * elected replica that has sent only once is expected to keep the standby's pace.
 */
function allowedPauseMs(
  elected: ReplicaLife | undefined,
  standby: ReplicaLife | undefined,
  record: ObservedRecord,
  timeoutMs: number,
): number {
  if (elected === undefined) return 0;
  const ownMs = elected.pausesMs.length === 0 ? pauseOfStandby(standby, record) : elected.expectedPauseMs;
  if (ownMs < timeoutMs || ownMs > LONGEST_GAP_MS) return 0;
  const hasShown = standby !== undefined && record.timestampMs - standby.firstMs >= SHOWN_TIMEOUTS * timeoutMs;
  return hasShown && pauseOfStandby(standby, record) < timeoutMs ? 0 : ownMs;
}

/** Returns a standby's usual pause, or the one before its record if that is longer. */
function pauseOfStandby(standby: ReplicaLife | undefined, record: ObservedRecord): number {
  const arrival = standby?.arrivalOf(record);
  return Math.max(standby?.expectedPauseMs ?? 0, arrival === undefined ? 0 : pauseOf(arrival));
}

/**
 * Checks whether a record follows its replica's previous one within the usual pause, and as closely in log time as in
 * sample time. The records of a backlog do not: the first is late and the others are early.
 */
function isPunctual(record: ObservedRecord, { highMs, lastRecordMs }: ReplicaLife, usualPauseMs: number): boolean {
  const stepMs = (record.minTimestampMs ?? -Infinity) - highMs;
  const lateMs = record.timestampMs - lastRecordMs - stepMs;
  return stepMs > EARLY_MS && stepMs <= usualPauseMs + EARLY_MS && lateMs >= -EARLY_MS && lateMs <= LATE_MS;
}
