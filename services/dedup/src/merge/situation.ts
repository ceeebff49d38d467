// What the merge knows about a stream and one of its targets at a moment. Times are Unix ms.
import { HOLE_INTERVALS, LONGEST_INTERVAL_MS } from '@tandem/prometheus/series';

import type { ReplicaLife } from '../election/replica-life.ts';
import type { Replicas } from '../election/replicas.ts';

/** The queues of one sender may be this far apart, and so may a correct clock and the log's. */
export const GRACE_MS = 30_000;
/** A queue of vmagent waits up to a minute and a tenth before it tries again, while the others send newer samples. */
export const OVERTAKEN_MS = 70_000;
/** A target whose interval is unknown is followed back this far, which holds two scrapes of the slowest. */
const START_MS = 360_000;

export interface MergeSettings {
  readonly windowMs: number;
  /** Whether the standbys' samples may be used, and whether their `up` of 1 replaces a 0. */
  readonly fills: boolean;
  readonly fillsUp: boolean;
}

/** The state of a stream at a log time. */
export interface Situation extends MergeSettings {
  readonly nowMs: number;
  readonly elected: string;
  /** The replicas whose samples may be used, sorted by name. */
  readonly replicas: readonly ReplicaLife[];
  /** The time that the fastest replica has reached. It runs on for the grace period while none is sending. */
  readonly clockMs: number;
  /** The targets that were last seen before this time start anew. */
  readonly liveSinceMs: number;
}

/** A target as the output has left it. */
export interface Target {
  /** The time of its newest sample. It is `-Infinity` for a target that is new, or starts anew. */
  readonly lastMs: number;
  /** The replica that sent that sample, and the time that it had reached by then. */
  readonly source: string;
  readonly seenMs: number;
  /** Whether its last scrape had data. */
  readonly isRunning: boolean;
  /** This is NaN while the output does not show it. */
  readonly intervalMs: number;
  /** The number of its series that have not ended. */
  readonly series: number;
}

export const NEW_TARGET: Target = {
  lastMs: -Infinity,
  source: '',
  seenMs: -Infinity,
  isRunning: false,
  intervalMs: NaN,
  series: 0,
};

/** A replica's samples of one target with one time. */
export interface Scrape {
  readonly timeMs: number;
  /** An `end` has only stale markers. A `poor` scrape has timestamps far ahead, or an `up` of 0 that may be replaced. */
  readonly kind: 'data' | 'poor' | 'end';
  /** When the first of its samples arrived, and how many have. */
  readonly arrivedMs: number;
  readonly samples: number;
}

/** Each replica's recent scrapes of one target, oldest first. */
export type Copies = ReadonlyMap<string, readonly Scrape[]>;

export function situationOf(known: Replicas, elected: string, settings: MergeSettings, nowMs: number): Situation {
  const { windowMs, fills, fillsUp } = settings;
  const replicas = known.present.filter(({ replica }) => fills || replica === elected);
  let fastestMs = -Infinity;
  let slowestMs = Infinity;
  for (const { reachedMs, silentMs } of replicas) {
    fastestMs = Math.max(fastestMs, reachedMs);
    if (silentMs <= windowMs) slowestMs = Math.min(slowestMs, reachedMs);
  }
  const clockMs = fastestMs + Math.min(GRACE_MS, Math.max(0, nowMs - known.heardAtMs));
  const liveSinceMs = Math.min(slowestMs, fastestMs) - LONGEST_INTERVAL_MS - GRACE_MS;
  return { nowMs, elected, replicas, clockMs, liveSinceMs, windowMs, fills, fillsUp };
}

/** Returns the time after which a target that has not continued is overdue. */
export function dueMs(seenMs: number, intervalMs: number): number {
  return seenMs + (intervalMs || 0) + GRACE_MS;
}

/** Returns how long a sample after a hole waits for a request that it may have overtaken. */
export function overtakenMs({ windowMs }: Pick<Situation, 'windowMs'>): number {
  return Math.min(windowMs, OVERTAKEN_MS);
}

/** Checks whether a sample is so old at its arrival that its request has probably waited beside others. */
export function isBacklog(timestampMs: number, arrivedMs: number): boolean {
  return arrivedMs - timestampMs > GRACE_MS;
}

/** Checks whether decisions are due. They are taken after the partition's first record in each second of log time. */
export function ticksBetween(beforeMs: number, nowMs: number): boolean {
  return Math.floor(nowMs / 1000) > Math.floor(beforeMs / 1000);
}

/** Returns the log time from which the records of all replicas count for a target. */
export function reachMs({ lastMs, seenMs, intervalMs }: Target, situation: Situation): number {
  const { nowMs, windowMs, replicas } = situation;
  if (lastMs === -Infinity) return nowMs - Math.max(START_MS, windowMs + GRACE_MS);
  // No sample arrives before its own time. The second bound spares an hour of reading for timestamps an hour old.
  const sentMs = Math.max(Math.min(lastMs, seenMs), seenMs - windowMs);
  const heldMs = replicas.some(({ isUnordered }) => isUnordered) ? overtakenMs(situation) : 0;
  return sentMs - (HOLE_INTERVALS * intervalMs + GRACE_MS || START_MS) - heldMs;
}
