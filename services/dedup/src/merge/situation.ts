// What the merge knows about a stream at a moment. Times are Unix ms.
import { HOLE_INTERVALS, QUEUES_APART_MS } from '@tandem/prometheus/series';

import { isCatchingUp, mayOvertake } from '../election/catch-up.ts';
import type { ReplicaLife } from '../election/replica-life.ts';
import type { Replicas } from '../election/replicas.ts';
import { BATCHES_MS, BEAT_MS, DELIVERY_MS, OVERTAKEN_MS, RECENT_MS, REMOVAL_INTERVALS, SILENCE_MS } from './waits.ts';

export interface MergeSettings {
  readonly windowMs: number;
  /** Whether the operator has chosen the window, and so wants to wait that long for a standby. */
  readonly isWindowChosen: boolean;
  /** Whether the standbys' samples may be used, and whether their `up` of 1 replaces a 0. */
  readonly fills: boolean;
  readonly fillsUp: boolean;
  /** Whether the operator has said that the replicas read the same counters, so that a standby may add targets. */
  readonly fillsNewTargets: boolean;
}

/** How far a replica has come. */
export interface Progress extends Pick<ReplicaLife, 'replica' | 'reachedMs' | 'heardAtMs' | 'silentMs'> {
  /** Whether it may be sending what it has kept during a pause, in requests that overtake each other. */
  readonly mayOvertake: boolean;
  /** For how long it had sent nothing new before its newest sample. */
  readonly pauseMs?: number | undefined;
}

/** The state of a stream at a log time. */
export interface Situation extends Omit<MergeSettings, 'isWindowChosen'> {
  readonly nowMs: number;
  readonly elected: string;
  /** The log time from which the elected replica's records may start a series. */
  readonly electedFromMs: number;
  readonly electedAtMs: number;
  /** Whether the guard has made it plain, so that nothing is filled and nothing waits. */
  readonly isPlain: boolean;
  /** How long a sample of the elected replica may wait. */
  readonly waitMs: number;
  /** Whether a standby is also waited for while it is silent or behind. */
  readonly awaitsBacklogs: boolean;
  /** Whether a backlog may lack a request. Only a tick looks for its holes, and can rule that out. */
  readonly mayLackRequest: boolean;
  /** The replicas whose samples may be used, sorted by name. */
  readonly replicas: readonly Progress[];
  /** The time that the fastest replica has reached. It runs on for the grace period while none is sending. */
  readonly clockMs: number;
  /** The time that the slowest replica has reached, apart from those that have been silent for the window. */
  readonly slowestMs: number;
}

/** What a situation needs of a stream's state. */
export interface Followed {
  readonly replicas: Replicas;
  readonly electedFromMs: number;
  readonly electedAtMs: number;
  readonly plainUntilMs: number;
}

/** Returns the log time, but never a time before the stream's election, which dedup may date a millisecond ahead. */
export function clockOf({ electedAtMs }: Pick<Followed, 'electedAtMs'>, logMs: number): number {
  return Math.max(logMs, electedAtMs);
}

export function situationOf(state: Followed, elected: string, settings: MergeSettings, logMs: number): Situation {
  const nowMs = clockOf(state, logMs);
  const { windowMs, isWindowChosen, fillsNewTargets } = settings;
  const { replicas: known, electedFromMs, electedAtMs } = state;
  const isPlain = nowMs < state.plainUntilMs;
  const fills = settings.fills && !isPlain;
  const fillsUp = settings.fillsUp && !isPlain;
  const replicas = known.present
    .filter(({ replica }) => fills || replica === elected)
    .map(({ replica, reachedMs, heardAtMs, silentMs, catchUp }): Progress => {
      const isOvertaking = !isPlain && mayOvertake(catchUp, nowMs);
      return { replica, reachedMs, heardAtMs, silentMs, pauseMs: catchUp?.pauseMs, mayOvertake: isOvertaking };
    });
  const isElectedCatchingUp = isCatchingUp(known.get(elected)?.catchUp, nowMs);
  const awaitsBacklogs = isWindowChosen || isElectedCatchingUp;
  const usualWaitMs = isElectedCatchingUp ? OVERTAKEN_MS : BATCHES_MS;
  const waitMs = isPlain ? 0 : isWindowChosen ? windowMs : usualWaitMs;
  let fastestMs = -Infinity;
  let slowestMs = Infinity;
  for (const { reachedMs, silentMs } of replicas) {
    fastestMs = Math.max(fastestMs, reachedMs);
    if (silentMs <= windowMs) slowestMs = Math.min(slowestMs, reachedMs);
  }
  const clockMs = fastestMs + Math.min(SILENCE_MS, Math.max(0, nowMs - known.heardAtMs));
  slowestMs = Math.min(slowestMs, fastestMs);
  return {
    nowMs,
    elected,
    electedFromMs,
    electedAtMs,
    isPlain,
    waitMs,
    awaitsBacklogs,
    mayLackRequest: true,
    replicas,
    clockMs,
    slowestMs,
    windowMs,
    fills,
    fillsUp,
    fillsNewTargets,
  };
}

/** Some samples of a replica, and the log time at which they came. */
export interface Arrival {
  readonly replica: string;
  readonly arrivedMs: number;
}

/** Checks whether a plain tracker has forwarded some samples, because their replica was elected when they came. */
export function isOwed({ elected, electedAtMs }: Situation, { replica, arrivedMs }: Arrival): boolean {
  return replica === elected && arrivedMs >= electedAtMs;
}

export function progressOf({ replicas }: Situation, name: string): Progress | undefined {
  return replicas.find(({ replica }) => replica === name);
}

export function mayReorder(situation: Situation, replica: string): boolean {
  return progressOf(situation, replica)?.mayOvertake === true;
}

/**
 * Returns the time by which the elected replica's series are judged: its own, unless it is silent. After an outage of
 * Tandem, a standby's backlog may just have come first.
 */
export function electedClockMs(situation: Situation): number {
  const { reachedMs = -Infinity, silentMs = 0 } = progressOf(situation, situation.elected) ?? {};
  return silentMs > SILENCE_MS ? situation.clockMs : reachedMs;
}

/** Returns the time after which a series that has not continued is overdue. */
export function dueMs(seenMs: number, intervalMs: number): number {
  return seenMs + (intervalMs || 0) + QUEUES_APART_MS;
}

/** Returns the time by which Prometheus would have sent a series' stale marker, had it removed the target. */
export function removalDueMs(seenMs: number, intervalMs: number): number {
  return dueMs(seenMs, REMOVAL_INTERVALS * intervalMs);
}

/** Checks whether the elected replica has sent a sample that is later than `removalDueMs`. */
export function isPastRemoval(situation: Situation, seenMs: number, intervalMs: number): boolean {
  return (progressOf(situation, situation.elected)?.reachedMs ?? -Infinity) > removalDueMs(seenMs, intervalMs);
}

/** Returns for how long after its last sample a series may still be filled or ended. */
export function patienceMs(intervalMs: number, { windowMs }: Situation): number {
  return (3 * intervalMs || RECENT_MS) + windowMs + 2 * QUEUES_APART_MS;
}

/** Returns how long a sample after a hole waits for a request that it may have overtaken. */
export function overtakenMs({ windowMs }: Pick<Situation, 'windowMs'>): number {
  return Math.min(windowMs, OVERTAKEN_MS);
}

/** Checks whether a sample is so old at its arrival that its request has probably waited beside others. */
export function isBacklog(timestampMs: number, arrivedMs: number): boolean {
  return arrivedMs - timestampMs > DELIVERY_MS;
}

/** Checks whether a request is a backlog that may have overtaken others. */
export function isOvertaking(
  sent: { readonly replica: string; readonly newestMs: number; readonly arrivedMs: number },
  situation: Situation,
): boolean {
  return isBacklog(sent.newestMs, sent.arrivedMs) && mayReorder(situation, sent.replica);
}

/**
 * Checks whether a stale marker belongs to the scrape of a timestamp. Prometheus gives both the same time. vmagent
 * aligns the timestamps of samples but not those of markers, so they can differ by a millisecond.
 */
export function isOfScrape(markerMs: number, scrapeMs: number): boolean {
  return Math.abs(markerMs - scrapeMs) < BEAT_MS;
}

/** Checks whether decisions are due. They are taken after the partition's first record in each second of log time. */
export function ticksBetween(beforeMs: number, nowMs: number): boolean {
  return Math.floor(nowMs / 1000) > Math.floor(beforeMs / 1000);
}

/** Returns the log time from which the records of all replicas count for a series. */
export function reachMs(lastMs: number, seenMs: number, intervalMs: number, situation: Situation): number {
  const { windowMs } = situation;
  // No sample arrives before its own time. The second bound spares an hour of reading for timestamps an hour old.
  const sentMs = Math.max(Math.min(lastMs, seenMs), seenMs - windowMs);
  return sentMs - (HOLE_INTERVALS * intervalMs + QUEUES_APART_MS || RECENT_MS);
}

/** Returns the log time from which the records count for a target that is new to the output. */
export function newReachMs({ nowMs, windowMs }: Pick<Situation, 'nowMs' | 'windowMs'>): number {
  return nowMs - Math.max(RECENT_MS, windowMs + QUEUES_APART_MS);
}

/** Returns the log time before which no sample arrived that still waits for a decision, apart from stale markers. */
export function heldFromMs({ nowMs, windowMs }: Pick<Situation, 'nowMs' | 'windowMs'>): number {
  return nowMs - windowMs - 2 * QUEUES_APART_MS;
}

/** Returns the log time from which the elected replica's records may have samples that wait. */
export function electedHeldFromMs(situation: Situation): number {
  return Math.max(heldFromMs(situation), situation.electedFromMs);
}
