import { sightOf, type ElectedState, type ReplicaSight, type Sighting } from './cluster-state.ts';
import { lagOf, newestStepOf, NO_HEALTH, stepTo, usualStepOf } from './replica-health.ts';
import { scoresOf } from './score.ts';
import { type ElectionSettings } from './settings.ts';

/** A step between samples is a hole if it is at least this multiple of the widest usual step. */
const USUAL_STEPS = 1.5;
/** Shorter steps are only scrape jitter. */
const LEAST_HOLE_MS = 1500;

/**
 * Finds a successor for an elected replica that lost scrapes in an outage shorter than the failover timeout, such as a
 * restart. The standby must have samples for that time and must not score worse. Among several, the one with the least
 * lag wins (SPEC.md, "Lost scrapes").
 *
 * @param state the state before the elected replica's record, with `next` the state after it
 */
export function coveringStandby(
  { state, next }: { readonly state: ElectedState; readonly next: ElectedState },
  record: Sighting,
  { handover }: ElectionSettings,
): ReplicaSight | undefined {
  const highMs = sightOf(state, state.replica)?.highTimestampMs;
  if (!handover.enabled || state.pinned || highMs === undefined) return undefined;
  const holeMs = stepTo(record, highMs);
  // Nearly all records return here, which avoids computing the usual step.
  if (holeMs < LEAST_HOLE_MS) return undefined;
  const usualMs = usualStepOf(sightOf(next, state.replica)?.health ?? NO_HEALTH);
  if (usualMs === undefined || holeMs < leastHoleMs(usualMs)) return undefined;
  const hole = { fromMs: highMs + usualMs / 2, holeMs };
  return healthyStandbys(state, handover.margin)
    .filter((sight) => covers(sight, hole))
    .reduce<ReplicaSight | undefined>(closer, undefined);
}

/** Returns the standbys seen since the elected replica's last record that do not trail its score by the margin. */
function healthyStandbys(state: ElectedState, margin: number): readonly ReplicaSight[] {
  const scores = scoresOf(state.replicas, state.heardAtMs);
  const scoreOf = (replica: string): number => scores.get(replica)?.score ?? 0;
  const leastScore = scoreOf(state.replica) - margin;
  return state.replicas
    .filter(({ replica, lastRecordMs }) => replica !== state.replica && lastRecordMs >= state.receivedAtMs)
    .filter(({ replica }) => scoreOf(replica) > leastScore);
}

/** Returns the smallest step that counts as a hole. */
export function leastHoleMs(usualMs: number): number {
  return Math.max(LEAST_HOLE_MS, USUAL_STEPS * usualMs);
}

/**
 * Checks whether a standby has samples in a hole, after correcting for its clock. It has none if it has a hole itself,
 * or if its steps grew equally because the scrape interval was raised on both replicas.
 */
function covers(
  { highTimestampMs = -Infinity, health }: ReplicaSight,
  { fromMs, holeMs }: { readonly fromMs: number; readonly holeMs: number },
): boolean {
  const aheadMs = Math.max(0, -(lagOf(health) ?? 0));
  const newestMs = newestStepOf(health);
  const isRegular = newestMs < leastHoleMs(usualStepOf(health) ?? Infinity) && newestMs * USUAL_STEPS < holeMs;
  return isRegular && highTimestampMs - aheadMs >= fromMs;
}

/** Picks the replica with the smaller absolute lag. Ties go by name. */
function closer(best: ReplicaSight | undefined, next: ReplicaSight): ReplicaSight {
  if (best === undefined) return next;
  const nearer = distanceOf(best) - distanceOf(next);
  return nearer > 0 || (nearer === 0 && next.replica < best.replica) ? next : best;
}

function distanceOf({ health }: ReplicaSight): number {
  return Math.abs(lagOf(health) ?? Infinity);
}
