import { isFarAhead } from '@tandem/prometheus/series';

import { type ElectedState, failoverTimeoutMs } from './cluster-state.ts';
import type { ObservedRecord, ReplicaLife } from './replica-life.ts';
import { scoresOf } from './score.ts';
import type { ElectionSettings } from './settings.ts';

/** A clock that is at most this far ahead is correct. The gap between the two bounds avoids flapping. */
const ON_TIME_MS = 10_000;
const MAX_LAG_MS = 30_000;

/**
 * Finds the standby that takes over when the elected replica sends timestamps far ahead. That record must not be
 * emitted, because a store that has it rejects everything older. If all replicas are ahead, the log's or a target's
 * clock may be at fault, so no standby takes over.
 */
export function standbyWithRightClock(
  state: ElectedState,
  { timestampMs: nowMs, maxTimestampMs }: ObservedRecord,
  settings: ElectionSettings,
): ReplicaLife | undefined {
  const { enabled, coolDownMs } = settings.handover;
  if (!isFarAhead(maxTimestampMs, nowMs) || !enabled || state.pinned) return undefined;
  if (nowMs - (state.handedOverAtMs ?? -Infinity) < coolDownMs) return undefined;
  const seenSinceMs = nowMs - failoverTimeoutMs(state, settings);
  const lives = state.replicas.all;
  const scores = scoresOf(lives, state.heardAtMs);
  return lives
    .filter(({ replica, lastRecordMs }) => replica !== state.replica && lastRecordMs >= seenSinceMs)
    .filter(({ highMs, lastRecordMs }) => highMs <= lastRecordMs + ON_TIME_MS && highMs >= lastRecordMs - MAX_LAG_MS)
    .sort((a, b) => scores(b.replica).score - scores(a.replica).score)[0];
}
