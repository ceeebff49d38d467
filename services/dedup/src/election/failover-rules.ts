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
  if (!enabled || standby.better < evaluations || state.replicas.get(state.replica) === undefined) return undefined;
  if (nowMs - (state.handedOverAtMs ?? -Infinity) < coolDownMs || isOutdone(state, standby, settings)) return undefined;
  const scores = scoresOf(state.replicas.all, state.heardAtMs);
  const worse = scores(state.replica);
  const better = scores(standby.replica);
  // The lead from the past windows must still hold at this record.
  return better.score < worse.score + margin ? undefined : { reason: 'score', detail: detailOf(worse, better) };
}

/** Checks whether another live standby outscores the one that has just sent by the margin, and is worth waiting for. */
function isOutdone(state: ElectedState, standby: ReplicaLife, settings: ElectionSettings): boolean {
  const lives = state.replicas.all;
  const scores = scoresOf(lives, state.heardAtMs);
  const minScore = scores(standby.replica).score + settings.handover.margin;
  const sinceMs = standby.lastRecordMs - Math.floor(failoverTimeoutMs(state, settings) / 2);
  const others = lives.filter((life) => life !== standby && life.replica !== state.replica);
  return others.some(({ replica, lastRecordMs }) => lastRecordMs >= sinceMs && scores(replica).score >= minScore);
}
