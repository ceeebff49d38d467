// What the judges know about a series, and what they can find.
import { FAR_AHEAD_MS, QUEUES_APART_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';

import type { Point } from './point-list.ts';
import type { Replicas } from './replicas.ts';

export const FAULT_KINDS = [
  'gap',
  'stopped',
  'missing',
  'late-end',
  'false-end',
  'double',
  'invented',
  'false-reset',
  'spliced',
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

export interface Fault {
  readonly kind: FaultKind;
  /** The timestamps of the output before and after the fault. */
  readonly fromMs: number | null;
  readonly toMs: number | null;
  /** The sample that should have come out, or the one that should not have. */
  readonly proof: Point;
}

/** What the series with the same `job` and `instance` show together. */
export interface GroupFacts {
  /** Whether the replicas scrape different things under these labels. */
  readonly differs: boolean;
  /** Whether each of them would go on, and each counter rise, if the output went from one replica's scrape to another's. */
  continues(from: Point, to: Point, intervalMs: number): boolean;
}

/** What a sweep knows of the whole stream. */
export interface Terms {
  readonly replicas: Replicas;
  /** Whether the stream is a shard, which may have nothing but targets of a standby. */
  readonly isShard: boolean;
  /** The log time up to which dedup has processed the input. */
  readonly decidedMs: number;
  /** Only samples that arrived in this range of log time can prove a fault. */
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Evidence extends Terms {
  readonly group: GroupFacts;
  /** What each replica sent, in ascending order and without repeats. */
  readonly sent: readonly (readonly Point[])[];
  readonly isCounter: boolean;
  /** The longest of the replicas' usual steps, and the shortest step of any. Both are Infinity if none is known. */
  readonly intervalMs: number;
  readonly shortestMs: number;
}

/** Two neighbouring samples or stale markers of the output. */
export interface Stretch {
  readonly before: Point;
  /** Undefined after the last one. */
  readonly after: Point | undefined;
}

/** Dedup holds a sample for up to this long while its sender catches up. */
export const HELD_MS = 70_000;
/** A series that pauses for longer than two of the longest intervals begins anew. */
export const BREAK_MS = 2 * SLOWEST_SCRAPE_MS;
/** So many steps before a gap are kept, to show the interval. */
export const STEPS = 8;

/** Returns how long a sample may take to come out, including the time by which a sender's queues may differ. */
export function patienceMs(intervalMs: number): number {
  return HELD_MS + 1.5 * intervalMs + 2 * QUEUES_APART_MS;
}

export function isInRange({ atMs }: Point, { fromMs, toMs }: Pick<Terms, 'fromMs' | 'toMs'>): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/** Whether a sample can prove a fault. One from a clock that is far ahead cannot. */
export function isUsable(point: Point, terms: Terms): boolean {
  return point.timeMs <= point.atMs + FAR_AHEAD_MS && isInRange(point, terms);
}

/** Returns the input that an output was made from, unless dedup made it. */
export function originOf({ replica, timeMs, isStale }: Point, { sent }: Evidence): Point | undefined {
  return sent[replica]?.find((point) => point.timeMs === timeMs && point.isStale === isStale);
}

/** Whether a sample's replica was elected when it arrived, as far as the output shows. */
export function isOfElected({ replica, atMs }: Point, { replicas }: Terms): boolean {
  return replicas.termAt(atMs)?.replica === replica;
}
