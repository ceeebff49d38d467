// Decides how long an interval of an aggregate waits for its samples.
import { BATCH_DEADLINE_MS } from '@tandem/prometheus/series';

import type { MetricKind } from '../entries/index.ts';
import { LATE_MS } from '../forms/form.ts';
import type { Cluster } from './cluster.ts';
import type { Series } from './series.ts';
import type { Slot } from './slot.ts';

/** Times are Unix ms. */
export interface Present {
  /** Log time. */
  readonly nowMs: number;
  readonly cluster: Cluster;
  /** When series may last have gone raw, or will. */
  readonly changeMs: number;
  /** Whether the metric is going raw for lack of memory. */
  readonly isCrowdedOut: boolean;
}

interface WaitingAggregate {
  readonly kind: MetricKind | undefined;
  readonly intervalMs: number;
  readonly isStale: boolean;
  /** The date of its last sample. */
  readonly timeMs: number;
  readonly members: readonly Series[];
}

/** A sample is here within its sender's batch deadline, and a second. */
export const DELIVERY_MS = BATCH_DEADLINE_MS + 1000;
/** A fill comes within this time, and a request on a dead connection times out after it. */
const BACKLOG_MS = 30_000;
/** The last samples of a cluster that stays silent are sent before a store finds them too old. */
const SILENT_MS = 1_800_000;

/** An interval waits for its own series alone, and for none that has missed the one before. */
export function isReady(
  aggregate: WaitingAggregate,
  { timeMs, cutMs = 0, openedMs, lateMs }: Slot,
  { nowMs, cluster, changeMs }: Present,
): boolean {
  const { kind, intervalMs, isStale, members } = aggregate;
  // Series that it has never heard of may be on their way.
  if (nowMs < cutMs + (isStale ? DELIVERY_MS : 0)) return false;
  // A series that goes raw before the sample's date must not be in it.
  const isNearChange = timeMs >= changeMs - DELIVERY_MS && cutMs <= changeMs + intervalMs;
  if (kind === 'gauge' && isNearChange && nowMs < timeMs + DELIVERY_MS && isInStore(aggregate)) return false;
  const fromMs = cutMs - intervalMs;
  if (!members.some(({ dueMs }) => dueMs <= cutMs && dueMs > fromMs)) return true;
  if (nowMs >= openedMs + SILENT_MS) return true;
  // If all its series are missing, dedup may be about to fill them in, and an answer now would gain nothing.
  const hasAny = members.some(({ dueMs }) => dueMs > cutMs && dueMs < Infinity);
  const deadlineMs = Math.max(
    cutMs + (hasAny ? DELIVERY_MS : BACKLOG_MS),
    lateMs + (lateMs > cutMs + LATE_MS ? BACKLOG_MS : DELIVERY_MS),
    cluster.endOfBacklog(cutMs),
  );
  return cluster.newestMs > cutMs && nowMs >= deadlineMs;
}

/**
 * Checks whether forward already sends a gauge's series as part of some aggregate. If a user removes a label from
 * `without`, the series move to a new aggregate. Forward then holds its first sample back for as long as the old one's
 * stale marker, because a query for the present would otherwise find both aggregates.
 */
function isInStore({ isStale, timeMs, members }: WaitingAggregate): boolean {
  return !isStale || members.some(({ state, heldMs }) => state === 'taken' && heldMs > timeMs);
}
