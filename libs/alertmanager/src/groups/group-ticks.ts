import { isFarAhead } from '@tandem/prometheus/series';

/** Determines when a group ticks. Times are log time in Unix ms. */
export interface GroupSchedule {
  /** The arrival time of the group's first alert. */
  readonly openedAtMs: number;
  /** The start time of that alert. */
  readonly firstStartsAtMs: number;
  readonly groupWaitMs: number;
  readonly groupIntervalMs: number;
}

/** The first tick comes after `group_wait`, or immediately if the alert has been firing for longer than that. */
export function firstTickMs({ openedAtMs, firstStartsAtMs, groupWaitMs }: GroupSchedule): number {
  return firstStartsAtMs + groupWaitMs < openedAtMs ? openedAtMs : openedAtMs + groupWaitMs;
}

/** A group that was opened while the clock was ahead does not wait for that time. Its ticks also run before it. */
function isWaiting(schedule: GroupSchedule, timeMs: number): boolean {
  return timeMs < firstTickMs(schedule) && !isFarAhead(schedule.openedAtMs, timeMs);
}

/** Returns the next tick after a time. Ticks are `group_interval` apart, however long a flush takes. */
export function tickAfter(schedule: GroupSchedule, timeMs: number): number {
  const first = firstTickMs(schedule);
  if (isWaiting(schedule, timeMs)) return first;
  return first + (Math.floor((timeMs - first) / schedule.groupIntervalMs) + 1) * schedule.groupIntervalMs;
}

/** Returns the last tick at or before a time, or `undefined` before the first tick. */
export function tickBefore(schedule: GroupSchedule, timeMs: number): number | undefined {
  const first = firstTickMs(schedule);
  if (isWaiting(schedule, timeMs)) return undefined;
  return first + Math.floor((timeMs - first) / schedule.groupIntervalMs) * schedule.groupIntervalMs;
}

/** The minimum flush timeout, even for a shorter interval. */
const MIN_FLUSH_MS = 10_000;

/** A flush may take until the next tick, plus the time it waits for instances at lower positions. */
export function flushTimeoutMs(groupIntervalMs: number, waitMs: number): number {
  return Math.max(groupIntervalMs, MIN_FLUSH_MS) + waitMs;
}
