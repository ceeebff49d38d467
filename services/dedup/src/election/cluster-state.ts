import { Buffer } from 'node:buffer';

import { usualPauseMs } from './pauses.ts';
import type { Replicas } from './replicas.ts';
import type { ElectionSettings } from './settings.ts';

/** This is kept from a cluster's first guest on, because its replicas' lives then no longer tell. */
export interface OwnSenders {
  /** Log time of their newest record, Unix ms. */
  readonly heardAtMs: number;
  /** The pause before their first record in each of the last windows that had one, newest last. */
  readonly pausesMs: readonly number[];
}

/** The fields of a cluster's state that say who sends under its name. */
export interface Hosting {
  /** This is absent if there has been no guest, and `null` if the cluster has nothing but guests. */
  readonly own?: OwnSenders | null;
  /** While the cluster has sent no `up`, a target of its newest own record. Ingest may yet find that to be a guest. */
  readonly lastTarget?: number;
  /** The log time of its own senders' last `up`, Unix ms. */
  readonly upAtMs?: number;
}

/** Returns those of a state's fields, so that another state can take them over. */
export function hostingOf({
  own,
  lastTarget,
  upAtMs,
}: { readonly [Key in keyof Hosting]: Hosting[Key] | undefined }): Hosting {
  return {
    ...(own !== undefined && { own }),
    ...(lastTarget !== undefined && { lastTarget }),
    ...(upAtMs !== undefined && { upAtMs }),
  };
}

/** A cluster with an elected replica. */
export interface ElectedState extends Hosting {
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
  /** The time the elected replica has been silent while others were sending (README.md, "Silence"). */
  readonly silentMs: number;
  /** The time during which any replica was sending. A pause counts for 15 s at most. */
  readonly activeMs: number;
  /** Log time of the last handover by score or by an operator, Unix ms, or `null` if there was none. */
  readonly handedOverAtMs: number | null;
  /** An operator has pinned the replica, so no other is elected until it is released. */
  readonly pinned: boolean;
  /** Log time of the last announcement, Unix ms. It lags by at most the update timeout plus jitter. */
  readonly announcedAtMs: number;
  /** The start of the epoch in sample time, Unix ms. It is `null` for the first epoch, which has no lower bound. */
  readonly fromTimestampMs: number | null;
  /** Records change this in place. All states of a cluster share it. */
  readonly replicas: Replicas;
}

/** A cluster that went idle and released its slot. Its epoch is kept so that no epoch is reused. */
export interface VacantState
  extends Hosting, Pick<ElectedState, 'epoch' | 'heardAtMs' | 'fromTimestampMs' | 'replicas'> {
  readonly kind: 'vacant';
}

/** Functions that take a state use `undefined` for an unknown cluster. */
export type ClusterState = ElectedState | VacantState;

/** Returns a cluster as a vacant one, in which no replica has a slot. */
export function vacate(state: ClusterState): VacantState {
  const { epoch, fromTimestampMs, heardAtMs, replicas } = state;
  replicas.release();
  return { kind: 'vacant', epoch, fromTimestampMs, heardAtMs, replicas, ...hostingOf(state) };
}

/** Returns a cluster that keeps its election, but has to learn anew of its replicas from an earlier log time on. */
export function restarted(state: ClusterState, nowMs: number): ClusterState {
  const capped = (timeMs: number): number => Math.min(timeMs, nowMs);
  state.replicas.release();
  const own = state.own && { own: { ...state.own, heardAtMs: capped(state.own.heardAtMs) } };
  if (state.kind === 'vacant') return { ...state, ...own, heardAtMs: capped(state.heardAtMs) };
  const { heardAtMs, electedAtMs, receivedAtMs, handedOverAtMs } = state;
  return {
    ...state,
    ...own,
    heardAtMs: capped(heardAtMs),
    announcedAtMs: capped(heardAtMs),
    electedAtMs: capped(electedAtMs),
    receivedAtMs: capped(receivedAtMs),
    handedOverAtMs: handedOverAtMs === null ? null : capped(handedOverAtMs),
  };
}

/** The learned timeout is this multiple of the replica's usual pause. */
const PAUSES = 2;

/**
 * Returns how long the elected replica may be silent. A learned timeout is twice its usual pause, within the
 * bounds. The configured value applies until that is known.
 */
export function failoverTimeoutMs(
  state: ElectedState,
  { failoverTimeoutMs: chosenMs, learned }: ElectionSettings,
): number {
  if (learned === null) return chosenMs;
  const pauseMs = usualPauseMs(state.replicas.get(state.replica)?.pausesMs ?? []);
  return Math.min(Math.max(pauseMs === undefined ? chosenMs : PAUSES * pauseMs, learned.leastMs), learned.mostMs);
}

/** Longest replica name that is deduplicated, bytes of UTF-8 (the HA tracker's default for label values). */
const MAX_REPLICA_BYTES = 2048;

/** Checks whether a replica's name is short enough. Records with a longer name pass through unchanged. */
export function isElectable(replica: string): boolean {
  return replica.length * 3 <= MAX_REPLICA_BYTES || Buffer.byteLength(replica) <= MAX_REPLICA_BYTES;
}

/** Checks whether a name has an election and senders of its own. Only such a name counts towards `max_clusters`. */
export function isCluster(state: ClusterState | undefined): boolean {
  return state?.kind === 'elected' && state.own !== null;
}
