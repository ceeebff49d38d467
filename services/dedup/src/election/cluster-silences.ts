import { ActiveTime, isFarAhead, vouchedAtMs } from '@tandem/prometheus/series';

import type { AgentState } from './agent-state.ts';
import type { ClusterState } from './cluster-state.ts';
import { aliveAtMs } from './guests.ts';
import { expectedPauseMs } from './pauses.ts';

/** Clusters are looked at no more often than this. */
export const LOOK_MS = 2000;
/** A silence is stored again once it has grown by this share. A day of it then takes some 150 records. */
const GROWTH = 0.05;
/** Prometheus' default scrape interval, which a sender may have until it has shown its own pace. */
const DEFAULT_INTERVAL_MS = 60_000;

export type Watched = ClusterState | AgentState;

/** A cluster's senders, and for how long they have been silent if they are. */
export interface ClusterSilence {
  readonly tenant: string;
  readonly cluster: string;
  readonly unheardMs: number | undefined;
}

interface Silence {
  /** Log time of the cluster's last sign of life, Unix ms. */
  readonly aliveAtMs: number;
  /** The same moment in active time. */
  readonly fromMs: number;
  /** The length that was last stored, if the cluster is silent. */
  readonly storedMs: number | undefined;
  /** Whether it began under an earlier owner, which had not yet stored it. */
  readonly isInherited: boolean;
}

/**
 * Returns the pause after which a cluster is silent: it has missed two requests, and an announcement.
 *
 * @param announceMs the longest time between two announcements of a live cluster
 */
export function silentAfterMs(pauseMs: number, announceMs: number): number {
  return announceMs + 2 * pauseMs;
}

/** Returns the usual time between two requests of a cluster's own senders. */
export function pauseOfSenders(state: Watched): number {
  if (state.kind === 'agent') return expectedPauseMs(state.pausesMs);
  const { replicas, own } = state;
  return Math.max(expectedPauseMs(own?.pausesMs ?? []), ...replicas.all.map((life) => life.expectedPauseMs));
}

/**
 * Returns the pause after which a cluster begins to count as silent. New senders may also pause for the rest of their
 * first minute. After scrapes at 12:00:00 and 12:00:10 that is 50 s, although their only pause so far is 10 s.
 */
function patienceMs(state: Watched, announceMs: number): number {
  const firstMs = state.kind === 'agent' ? state.sinceMs : Math.min(...state.replicas.all.map((life) => life.firstMs));
  const restMs = firstMs === Infinity ? 0 : firstMs + DEFAULT_INTERVAL_MS - aliveAtOf(state);
  return Math.max(silentAfterMs(pauseOfSenders(state), announceMs), announceMs + restMs);
}

/**
 * Decides which clusters of a partition are silent, and for how long (senders/README.md). Its time passes only as far
 * as dedup has read, and only while Tandem can receive.
 */
export class ClusterSilences {
  readonly #time = new ActiveTime();
  readonly #byId = new Map<string, Silence>();
  #nowMs = -Infinity;
  #lookedAtMs = -Infinity;
  /** The log time at which active time began, Unix ms. */
  #beganAtMs: number | undefined;

  /** The log time up to which everything has been read, Unix ms. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Continues a silence that an earlier owner has stored. */
  restore(clusterId: string, state: Watched, storedMs: number | undefined): void {
    this.#byId.set(clusterId, {
      aliveAtMs: aliveAtOf(state),
      fromMs: -(storedMs ?? 0),
      storedMs,
      isInherited: storedMs === undefined,
    });
  }

  forget(clusterId: string): void {
    this.#byId.delete(clusterId);
  }

  /** Returns for how long a cluster has been silent, or `undefined` if it is not. */
  of(clusterId: string, state: Watched): number | undefined {
    const known = this.#byId.get(clusterId);
    return known !== undefined && !hasSpoken(state, known) ? known.storedMs : undefined;
  }

  /** Moves to a log time up to which everything has been read. Returns whether it is time to `look`. */
  advance(nowMs: number): boolean {
    if (isFarAhead(this.#nowMs, nowMs)) this.#nowMs = this.#lookedAtMs = -Infinity;
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    this.#beganAtMs ??= nowMs;
    this.#time.advance(this.#nowMs);
    if (this.#nowMs < this.#lookedAtMs + LOOK_MS) return false;
    this.#lookedAtMs = this.#nowMs;
    return true;
  }

  /** Judges a cluster, and returns whether it has to be stored again. */
  look(clusterId: string, state: Watched, announceMs: number): boolean {
    const known = this.#byId.get(clusterId);
    const { elapsedMs } = this.#time;
    if (known === undefined || hasSpoken(state, known)) {
      const atMs = aliveAtOf(state);
      const fromMs = elapsedMs - ActiveTime.counted(this.#nowMs - atMs);
      this.#byId.set(clusterId, { aliveAtMs: atMs, fromMs, storedMs: undefined, isInherited: fromMs < 0 });
      return known?.storedMs !== undefined;
    }
    const silentMs = Math.floor(elapsedMs - known.fromMs);
    const { storedMs } = known;
    const dueMs = storedMs === undefined ? patienceMs(state, announceMs) : storedMs * (1 + GROWTH);
    const fromMs = known.isInherited ? this.#inheritedFromMs(known, dueMs) : known.fromMs;
    // A new owner must itself have missed two requests, and an announcement. Both can be in the same time.
    const ownMs = known.isInherited ? Math.max(announceMs, dueMs - announceMs) : dueMs;
    if (silentMs <= ownMs || Math.floor(elapsedMs - fromMs) <= dueMs) return false;
    this.#byId.set(clusterId, { ...known, fromMs, storedMs: Math.floor(elapsedMs - fromMs), isInherited: false });
    return true;
  }

  /**
   * Dates a silence back to before the takeover. If clusters are silent after 45 s, the earlier owner has listened for
   * at most that long. A gap of over 90 s was therefore mostly an outage of Tandem, and does not count.
   */
  #inheritedFromMs({ aliveAtMs: atMs, fromMs }: Silence, pauseMs: number): number {
    const gapMs = (this.#beganAtMs ?? atMs) - atMs;
    return gapMs > 2 * pauseMs ? fromMs : Math.min(fromMs, -Math.min(gapMs, pauseMs));
  }
}

function hasSpoken(state: Watched, since: Silence): boolean {
  return state.kind !== 'vacant' && aliveAtOf(state) !== since.aliveAtMs;
}

/** Guests are no sign of life, unless the cluster has nothing else. */
export function aliveAtOf(state: Watched): number {
  return state.kind === 'agent' ? state.heardAtMs : vouchedAtMs(ownRecordAtOf(state), state.upAtMs);
}

function ownRecordAtOf(state: ClusterState): number {
  if (state.own) return state.own.heardAtMs;
  return state.kind === 'elected' ? aliveAtMs(state.receivedAtMs, state.replicas.all) : state.heardAtMs;
}
