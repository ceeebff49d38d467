import type { ElectedState } from './cluster-state.ts';
import { LONGEST_GAP_MS, type ObservedRecord, quietMs, type ReplicaLife } from './replica-life.ts';

/** A slow replica has missed its turn once it is late by this share of the failover timeout. */
const MISSED_SHARE = 0.25;
/** A punctual record may be early by a sender's batch deadline, but hardly late. */
const EARLY_MS = 6000;
const LATE_MS = 1000;

/**
 * Returns the elected replica's silence after a standby's record (SPEC.md, "Silence").
 *
 * @param state the state before the record
 */
export function silenceAfter(state: ElectedState, record: ObservedRecord, timeoutMs: number): number {
  const { timestampMs } = record;
  const longestPauseMs = Math.floor(timeoutMs / 2);
  const countedSince = (sinceMs: number): number => Math.min(Math.max(0, timestampMs - sinceMs), longestPauseMs);
  const standby = state.replicas.inSlot(record.replica);
  const waitMs = quietMs(expectedGapMs(state.replicas.inSlot(state.replica), standby?.stepTo(record)), timeoutMs);
  if (waitMs === 0 || state.silentMs >= timeoutMs) return state.silentMs + countedSince(state.heardAtMs);
  const dueMs = state.receivedAtMs + waitMs;
  const silentMs = state.heardAtMs <= dueMs ? countedSince(dueMs) : state.silentMs + countedSince(state.heardAtMs);
  // The standby's next record may be minutes away, so this one decides unless an outage could explain the delay.
  const isReliable = record.isResumed !== true && standby !== undefined && isPunctual(record, standby, waitMs);
  const hasMissed = isReliable && timestampMs - dueMs >= MISSED_SHARE * timeoutMs;
  return hasMissed ? Math.max(silentMs, timeoutMs) : silentMs;
}

/**
 * Measures the gap in sample time, where an outage of Tandem leaves no trace. Until the usual step is known, the widest
 * one stands in for it. An elected replica that has sent only once is expected to keep the standby's pace.
 */
function expectedGapMs(elected: ReplicaLife | undefined, standbyStepMs = 0): number {
  if (elected === undefined) return 0;
  const ownMs = elected.usualStepMs ?? Math.max(elected.openStepMs, ...elected.stepsMs);
  const stepMs = ownMs === 0 && elected.firstMs === elected.lastMs ? standbyStepMs : ownMs;
  return stepMs <= LONGEST_GAP_MS ? stepMs : 0;
}

/**
 * Checks whether a record follows its replica's previous one within the usual gap, and as closely in log time as in
 * sample time. The records of a backlog do not: the first is late and the others are early.
 */
function isPunctual(record: ObservedRecord, life: ReplicaLife, usualGapMs: number): boolean {
  const stepMs = life.stepTo(record);
  const lateMs = record.timestampMs - life.lastRecordMs - stepMs;
  return stepMs > EARLY_MS && stepMs <= usualGapMs + EARLY_MS && lateMs >= -EARLY_MS && lateMs <= LATE_MS;
}
