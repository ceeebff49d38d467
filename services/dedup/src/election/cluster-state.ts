import { failoverTimeoutMs, longestPauseMs } from './failover-timeout.ts';
import {
  healthAfter,
  healthAtMark,
  NO_HEALTH,
  windowOf,
  type HealthRecord,
  type ReplicaHealth,
} from './replica-health.ts';
import { COMPARED_WITHIN_MS, scoresOf } from './score.ts';
import { type ElectionSettings } from './settings.ts';

export interface ReplicaSight {
  readonly replica: string;
  /** Log time of its newest record, Unix ms. */
  readonly lastRecordMs: number;
  /** Its newest sample so far, Unix ms; absent until it sent one. */
  readonly highTimestampMs?: number;
  readonly health: ReplicaHealth;
}

/** A cluster with an elected replica. */
export interface ElectedState {
  readonly kind: 'elected';
  /** The election number, which starts at 1 and grows with each election. */
  readonly epoch: number;
  readonly replica: string;
  /** Log time of the election, Unix ms. */
  readonly electedAtMs: number;
  /** Log time of the elected replica's newest record, Unix ms. */
  readonly receivedAtMs: number;
  /** Log time of the newest record of any of its replicas, Unix ms. */
  readonly heardAtMs: number;
  /** The time the elected replica has been silent while others were sending (SPEC.md, "Silence"). */
  readonly silentMs: number;
  /** The time during which any replica was sending. A pause counts for {@link LONGEST_ACTIVE_PAUSE_MS} at most. */
  readonly activeMs: number;
  /** Log time of the last handover by score or by an operator, Unix ms, or `null` if there was none. */
  readonly handedOverAtMs: number | null;
  /** An operator has pinned the replica, so no other is elected until it is released. */
  readonly pinned: boolean;
  /** Log time of the last announcement, Unix ms. It lags by at most the update timeout plus jitter. */
  readonly announcedAtMs: number;
  /** The start of the epoch in sample time, Unix ms. It is `null` for the first epoch, which has no lower bound. */
  readonly fromTimestampMs: number | null;
  /** The known replicas, in no particular order. */
  readonly replicas: readonly ReplicaSight[];
}

/** A cluster that went idle and released its slot. Its epoch is kept so that no epoch is reused. */
export interface VacantState {
  readonly kind: 'vacant';
  readonly epoch: number;
  /** Log time of the last record before the cluster became vacant, Unix ms, or 0 if unknown. */
  readonly heardAtMs: number;
  readonly fromTimestampMs: number | null;
}

/** Functions that take a state use `undefined` for an unknown cluster. */
export type ClusterState = ElectedState | VacantState;

/** The fields of a record that update its replica's state. */
export interface Sighting extends HealthRecord {
  readonly replica: string;
}

/** A pause of all replicas counts for at most this much of a gap between one replica's records. */
export const LONGEST_ACTIVE_PAUSE_MS = 15_000;

/**
 * Updates the state with a record without deciding anything. Returns `undefined` if the cluster has no slot for the
 * replica. The result depends only on the stored state and the records since, so a new owner can rebuild it.
 */
export function heard(state: ElectedState, record: Sighting, settings: ElectionSettings): ElectedState | undefined {
  const { timestampMs, replica } = record;
  const isPast = windowOf(timestampMs) > windowOf(state.heardAtMs);
  const evaluated = isPast ? { ...state, replicas: evaluate(state, settings) } : state;
  const activeMs = state.activeMs + Math.min(pauseBefore(state, timestampMs), LONGEST_ACTIVE_PAUSE_MS);
  const replicas = sighted(evaluated, { activeMs, ...record }, settings);
  if (replicas === undefined) return undefined;
  const ofElected = replica === state.replica;
  const countedMs = Math.min(pauseBefore(state, timestampMs), longestPauseMs(evaluated, settings));
  return {
    kind: 'elected',
    epoch: state.epoch,
    replica: state.replica,
    electedAtMs: state.electedAtMs,
    receivedAtMs: ofElected ? Math.max(state.receivedAtMs, timestampMs) : state.receivedAtMs,
    heardAtMs: Math.max(state.heardAtMs, timestampMs),
    silentMs: ofElected ? 0 : state.silentMs + countedMs,
    activeMs,
    handedOverAtMs: state.handedOverAtMs,
    pinned: state.pinned,
    announcedAtMs: state.announcedAtMs,
    fromTimestampMs: state.fromTimestampMs,
    replicas,
  };
}

export function firstSight(record: Sighting, activeMs: number): ReplicaSight {
  return merge(undefined, { activeMs, ...record });
}

export function sightOf({ replicas }: Pick<ElectedState, 'replicas'>, replica: string): ReplicaSight | undefined {
  return replicas.find((sight) => sight.replica === replica);
}

function pauseBefore({ heardAtMs }: ElectedState, timestampMs: number): number {
  return Math.max(0, timestampMs - heardAtMs);
}

/** Closes every replica's window and counts for how long each has outscored the elected replica. */
function evaluate(state: ElectedState, { handover }: ElectionSettings): readonly ReplicaSight[] {
  const replicas = state.replicas.map((sight) => ({
    ...sight,
    health: healthAtMark(sight.health, sight),
  }));
  const scores = scoresOf(replicas, state.heardAtMs);
  const most = (scores.get(state.replica)?.score ?? 0) + handover.margin;
  return replicas.map((sight) => {
    const isHeard = state.heardAtMs - sight.lastRecordMs <= COMPARED_WITHIN_MS;
    const isBetter = isHeard && (scores.get(sight.replica)?.score ?? 0) >= most;
    const better = isBetter ? Math.min(sight.health.better + 1, handover.evaluations) : 0;
    return { ...sight, health: { ...sight.health, better } };
  });
}

type ActiveSighting = Sighting & { readonly activeMs: number };

/**
 * Returns the replicas after a record, or `undefined` if there is no slot for a new replica. The longest-silent
 * standby loses its slot once it has been silent for the failover timeout. It loses it at once to an unseen replica
 * that an operator has elected.
 */
function sighted(
  state: ElectedState,
  record: ActiveSighting,
  settings: ElectionSettings,
): readonly ReplicaSight[] | undefined {
  const { replicas, replica: elected } = state;
  const index = replicas.findIndex(({ replica }) => replica === record.replica);
  if (index >= 0) return replicas.with(index, merge(replicas[index], record));
  const sight = merge(undefined, record);
  // The elected replica keeps its slot unless that is the only one, in which case it could never be replaced.
  const standbys = replicas.filter(({ replica }) => replica !== elected || settings.maxReplicas === 1);
  const excess = replicas.length + 1 - settings.maxReplicas;
  if (excess <= 0) return [...replicas, sight];
  const leaving = standbys.toSorted((a, b) => a.lastRecordMs - b.lastRecordMs).slice(0, excess);
  const untilMs = record.timestampMs - failoverTimeoutMs(state, settings);
  const isFree = leaving.length === excess && leaving.every(({ lastRecordMs }) => lastRecordMs <= untilMs);
  if (!isFree && record.replica !== elected) return undefined;
  return [...replicas.filter((each) => !leaving.includes(each)), sight];
}

function merge(known: ReplicaSight | undefined, record: ActiveSighting): ReplicaSight {
  const { activeMs, replica, timestampMs, maxTimestampMs = -Infinity } = record;
  const high = Math.max(known?.highTimestampMs ?? -Infinity, maxTimestampMs);
  const before = { activeMs, isFirst: known === undefined, highTimestampMs: known?.highTimestampMs };
  return {
    replica,
    lastRecordMs: timestampMs,
    health: healthAfter(known?.health ?? NO_HEALTH, record, before),
    ...(high === -Infinity ? {} : { highTimestampMs: high }),
  };
}
