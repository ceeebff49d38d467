import {
  type ElectedState,
  failoverTimeoutMs,
  longestPauseMs,
  type ObservedRecord,
  type ReplicaState,
} from './cluster-state.ts';
import { healthAfter, healthAtMark, NO_HEALTH, windowOf } from './replica-health.ts';
import { COMPARED_WITHIN_MS, scoresOf } from './score.ts';
import type { ElectionSettings } from './settings.ts';

/** A pause of all replicas counts for at most this much of a gap between one replica's records. */
const LONGEST_ACTIVE_PAUSE_MS = 15_000;

/**
 * Updates the state with a record without deciding anything. Returns `undefined` if the cluster has no slot for the
 * replica. The result depends only on the stored state and the records since, so a new owner can rebuild it.
 */
export function observeRecord(
  state: ElectedState,
  record: ObservedRecord,
  settings: ElectionSettings,
): ElectedState | undefined {
  const { timestampMs, replica } = record;
  const isPast = windowOf(timestampMs) > windowOf(state.heardAtMs);
  const evaluated = isPast ? { ...state, replicas: evaluate(state, settings) } : state;
  const activeMs = state.activeMs + Math.min(pauseBefore(state, timestampMs), LONGEST_ACTIVE_PAUSE_MS);
  const replicas = replicasAfter(evaluated, { activeMs, ...record }, settings);
  if (replicas === undefined) return undefined;
  const fromElected = replica === state.replica;
  const countedMs = Math.min(pauseBefore(state, timestampMs), longestPauseMs(evaluated, settings));
  return {
    kind: 'elected',
    epoch: state.epoch,
    replica: state.replica,
    electedAtMs: state.electedAtMs,
    receivedAtMs: fromElected ? Math.max(state.receivedAtMs, timestampMs) : state.receivedAtMs,
    heardAtMs: Math.max(state.heardAtMs, timestampMs),
    silentMs: fromElected ? 0 : state.silentMs + countedMs,
    activeMs,
    handedOverAtMs: state.handedOverAtMs,
    pinned: state.pinned,
    announcedAtMs: state.announcedAtMs,
    fromTimestampMs: state.fromTimestampMs,
    replicas,
  };
}

export function newReplicaState(record: ObservedRecord, activeMs: number): ReplicaState {
  return merge(undefined, { activeMs, ...record });
}

function pauseBefore({ heardAtMs }: ElectedState, timestampMs: number): number {
  return Math.max(0, timestampMs - heardAtMs);
}

/** Closes every replica's window and counts for how long each has outscored the elected replica. */
function evaluate(state: ElectedState, { handover }: ElectionSettings): readonly ReplicaState[] {
  const replicas = state.replicas.map((member) => ({
    ...member,
    health: healthAtMark(member.health, member),
  }));
  const scores = scoresOf(replicas, state.heardAtMs);
  const threshold = (scores.get(state.replica)?.score ?? 0) + handover.margin;
  return replicas.map((member) => {
    const isAlive = state.heardAtMs - member.lastRecordMs <= COMPARED_WITHIN_MS;
    const isBetter = isAlive && (scores.get(member.replica)?.score ?? 0) >= threshold;
    const better = isBetter ? Math.min(member.health.better + 1, handover.evaluations) : 0;
    return { ...member, health: { ...member.health, better } };
  });
}

type TimedRecord = ObservedRecord & { readonly activeMs: number };

/**
 * Returns the replicas after a record, or `undefined` if there is no slot for a new replica. The longest-silent
 * standby loses its slot once it has been silent for the failover timeout. It loses it at once to an unseen replica
 * that an operator has elected.
 */
function replicasAfter(
  state: ElectedState,
  record: TimedRecord,
  settings: ElectionSettings,
): readonly ReplicaState[] | undefined {
  const { replicas, replica: elected } = state;
  const index = replicas.findIndex(({ replica }) => replica === record.replica);
  if (index >= 0) return replicas.with(index, merge(replicas[index], record));
  const member = merge(undefined, record);
  // The elected replica keeps its slot unless that is the only one, in which case it could never be replaced.
  const standbys = replicas.filter(({ replica }) => replica !== elected || settings.maxReplicas === 1);
  const excess = replicas.length + 1 - settings.maxReplicas;
  if (excess <= 0) return [...replicas, member];
  const leaving = standbys.toSorted((a, b) => a.lastRecordMs - b.lastRecordMs).slice(0, excess);
  const untilMs = record.timestampMs - failoverTimeoutMs(state, settings);
  const isFree = leaving.length === excess && leaving.every(({ lastRecordMs }) => lastRecordMs <= untilMs);
  if (!isFree && record.replica !== elected) return undefined;
  return [...replicas.filter((candidate) => !leaving.includes(candidate)), member];
}

function merge(existing: ReplicaState | undefined, record: TimedRecord): ReplicaState {
  const { activeMs, replica, timestampMs, maxTimestampMs = -Infinity } = record;
  const high = Math.max(existing?.highTimestampMs ?? -Infinity, maxTimestampMs);
  return {
    replica,
    lastRecordMs: timestampMs,
    health: healthAfter(
      existing?.health ?? NO_HEALTH,
      record,
      activeMs,
      existing === undefined,
      existing?.highTimestampMs,
    ),
    ...(high === -Infinity ? {} : { highTimestampMs: high }),
  };
}
