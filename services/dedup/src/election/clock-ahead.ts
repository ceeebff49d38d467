import { type ElectedState, type ReplicaSight, type Sighting } from './cluster-state.ts';
import { failoverTimeoutMs } from './failover-timeout.ts';
import { scoresOf } from './score.ts';
import { type ElectionSettings } from './settings.ts';

/** A stamp that lies more than this after its arrival is far ahead: the clock that made it is wrong. */
export const FAR_AHEAD_MS = 30_000;
/** Stamps no further ahead than this come from a clock that is right. The gap to the other bound avoids flapping. */
export const ON_TIME_MS = 10_000;
const MOST_LAG_MS = 30_000;

/** Whether a stamp lies far ahead of the time at which it arrived. */
export function isFarAhead(timestampMs: number | undefined, arrivedAtMs: number): boolean {
  return timestampMs !== undefined && timestampMs > arrivedAtMs + FAR_AHEAD_MS;
}

/**
 * Finds the standby that takes over at a record of the elected replica that is stamped far ahead. The record must not go
 * on: a store that has it refuses everything older. Where all replicas are ahead, the log's clock or a target's may be
 * the wrong one, and nobody takes over.
 */
export function standbyWithRightClock(
  state: ElectedState,
  { timestampMs: nowMs, maxTimestampMs }: Sighting,
  settings: ElectionSettings,
): ReplicaSight | undefined {
  const { enabled, coolDownMs } = settings.handover;
  if (!isFarAhead(maxTimestampMs, nowMs) || !enabled || state.pinned) return undefined;
  if (nowMs - (state.handedOverAtMs ?? -Infinity) < coolDownMs) return undefined;
  const heardSinceMs = nowMs - failoverTimeoutMs(state, settings);
  const scores = scoresOf(state.replicas, state.heardAtMs);
  const scoreOf = ({ replica }: ReplicaSight): number => scores.get(replica)?.score ?? 0;
  return state.replicas
    .filter(({ replica, lastRecordMs }) => replica !== state.replica && lastRecordMs >= heardSinceMs)
    .filter(
      ({ highTimestampMs = -Infinity, lastRecordMs }) =>
        highTimestampMs <= lastRecordMs + ON_TIME_MS && highTimestampMs >= lastRecordMs - MOST_LAG_MS,
    )
    .toSorted((a, b) => scoreOf(b) - scoreOf(a) || (a.replica < b.replica ? -1 : 1))[0];
}
