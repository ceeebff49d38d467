import { lagOf } from './replica-health.ts';
import { sightOf, type ElectedState } from './cluster-state.ts';
import { failoverTimeoutMs, longestPauseMs } from './failover-timeout.ts';
import { detailOf, scoresOf, type ReplicaScore, type ScoreDetail } from './score.ts';
import { type ElectionSettings } from './settings.ts';

/** A standby's record, which may get it elected. */
export interface Candidate {
  readonly replica: string;
  /** Log time, Unix ms. */
  readonly timestampMs: number;
  /** Its oldest sample, Unix ms; absent where it has none. */
  readonly minTimestampMs?: number;
}

/** Why a standby is elected. */
export type Succession =
  | { readonly reason: 'failover' }
  /** The elected replica is alive but scores worse. */
  | { readonly reason: 'score'; readonly detail: ScoreDetail };

/** After this many failover timeouts, any standby is elected even if a better one exists. */
const PATIENCE = 2;

/**
 * Returns the reason why a standby's record gets it elected, or `undefined` if it does not.
 *
 * @param state the state that already includes the record
 */
export function successionOf(
  state: ElectedState,
  candidate: Candidate,
  settings: ElectionSettings,
): Succession | undefined {
  if (state.pinned || candidate.minTimestampMs === undefined) return undefined;
  if (state.silentMs >= failoverTimeoutMs(state, settings)) {
    return maySucceedSilent(state, candidate, settings) ? { reason: 'failover' } : undefined;
  }
  return handoverTo(state, candidate, settings);
}

function maySucceedSilent(state: ElectedState, candidate: Candidate, settings: ElectionSettings): boolean {
  const { failoverSampleTimeoutMs: aheadMs } = settings;
  const { minTimestampMs = -Infinity } = candidate;
  if (aheadMs > 0 && minTimestampMs - state.receivedAtMs < aheadMs) return false;
  if (state.silentMs >= PATIENCE * failoverTimeoutMs(state, settings)) return true;
  return !isOutdone(state, candidate, { scores: scoresOf(state.replicas, state.heardAtMs), settings });
}

function handoverTo(state: ElectedState, candidate: Candidate, settings: ElectionSettings): Succession | undefined {
  const { enabled, evaluations, coolDownMs } = settings.handover;
  const sight = sightOf(state, candidate.replica);
  if (!enabled || sight === undefined || sight.health.better < evaluations) return undefined;
  if (candidate.timestampMs - (state.handedOverAtMs ?? -Infinity) < coolDownMs) return undefined;
  const scores = scoresOf(state.replicas, state.heardAtMs);
  const worse = scores.get(state.replica);
  const better = scores.get(candidate.replica);
  if (worse === undefined || better === undefined || isOutdone(state, candidate, { scores, settings }))
    return undefined;
  // The lead from the past windows must still hold at this record.
  if (better.score < worse.score + settings.handover.margin) return undefined;
  return { reason: 'score', detail: detailOf(worse, better) };
}

/** Checks whether another live standby outscores the candidate by the margin and is worth waiting for. */
function isOutdone(
  state: ElectedState,
  { replica: asking, timestampMs }: Candidate,
  { scores, settings }: { readonly scores: ReadonlyMap<string, ReplicaScore>; readonly settings: ElectionSettings },
): boolean {
  const least = (scores.get(asking)?.score ?? 0) + settings.handover.margin;
  const withinMs = longestPauseMs(state, settings);
  return state.replicas.some(
    ({ replica, lastRecordMs }) =>
      replica !== asking &&
      replica !== state.replica &&
      timestampMs - lastRecordMs <= withinMs &&
      (scores.get(replica)?.score ?? 0) >= least,
  );
}

/**
 * Returns the elected replica's newest sample, Unix ms, if it sent any. The result is capped by its recent lag, so an
 * old stray timestamp does not count.
 */
export function newestSampleMs(state: ElectedState): number | undefined {
  const sight = sightOf(state, state.replica);
  const lagMs = sight === undefined ? undefined : lagOf(sight.health);
  if (sight?.highTimestampMs === undefined || lagMs === undefined) return sight?.highTimestampMs;
  return Math.min(sight.highTimestampMs, state.receivedAtMs - lagMs);
}
