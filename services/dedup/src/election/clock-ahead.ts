import { type ElectedState, failoverTimeoutMs, type ObservedRecord, type ReplicaState } from './cluster-state.ts';
import { scoresOf } from './score.ts';
import type { ElectionSettings } from './settings.ts';

/** A timestamp more than this after its arrival is "far ahead", which means that its clock is wrong. */
export const FAR_AHEAD_MS = 30_000;
/** A clock that is at most this far ahead is correct. The gap between the two bounds avoids flapping. */
const ON_TIME_MS = 10_000;
const MAX_LAG_MS = 30_000;

export function isFarAhead(timestampMs: number | undefined, arrivedAtMs: number): boolean {
  return timestampMs !== undefined && timestampMs > arrivedAtMs + FAR_AHEAD_MS;
}

/**
 * Finds the standby that takes over when the elected replica sends timestamps far ahead. That record must not be
 * emitted, because a store that has it rejects everything older. If all replicas are ahead, the log's or a target's
 * clock may be at fault, so no standby takes over.
 */
export function standbyWithRightClock(
  state: ElectedState,
  { timestampMs: nowMs, maxTimestampMs }: ObservedRecord,
  settings: ElectionSettings,
): ReplicaState | undefined {
  const { enabled, coolDownMs } = settings.handover;
  if (!isFarAhead(maxTimestampMs, nowMs) || !enabled || state.pinned) return undefined;
  if (nowMs - (state.handedOverAtMs ?? -Infinity) < coolDownMs) return undefined;
  const seenSinceMs = nowMs - failoverTimeoutMs(state, settings);
  const scores = scoresOf(state.replicas, state.heardAtMs);
  const scoreOf = ({ replica }: ReplicaState): number => scores.get(replica)?.score ?? 0;
  return state.replicas
    .filter(({ replica, lastRecordMs }) => replica !== state.replica && lastRecordMs >= seenSinceMs)
    .filter(
      ({ highTimestampMs = -Infinity, lastRecordMs }) =>
        highTimestampMs <= lastRecordMs + ON_TIME_MS && highTimestampMs >= lastRecordMs - MAX_LAG_MS,
    )
    .toSorted((a, b) => scoreOf(b) - scoreOf(a) || (a.replica < b.replica ? -1 : 1))[0];
}
