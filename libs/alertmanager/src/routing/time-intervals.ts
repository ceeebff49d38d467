import type { TimeZone } from '@tandem/go/time';

/** The reason a route is muted. */
export type MutedBy =
  /** The time is inside these mute intervals. */
  | { readonly reason: 'mute-time'; readonly names: readonly string[] }
  /** The time is outside all of the route's active intervals. */
  | { readonly reason: 'not-active-time'; readonly names: readonly string[] };

export interface RouteTimes {
  readonly muteTimeIntervals: readonly string[];
  readonly activeTimeIntervals: readonly string[];
}

/** The time intervals of a configuration, by name. */
export class TimeIntervals {
  readonly #byName: ReadonlyMap<string, readonly TimeInterval[]>;

  constructor(named: readonly NamedTimeIntervals[]) {
    this.#byName = new Map(named.map(({ name, intervals }) => [name, intervals]));
  }

  /** Returns why a route is muted at a time (Unix ms), if it is. Active intervals are checked first. */
  mutedBy({ muteTimeIntervals, activeTimeIntervals }: RouteTimes, timeMs: number): MutedBy | undefined {
    if (activeTimeIntervals.length > 0 && !activeTimeIntervals.some((name) => this.contains(name, timeMs))) {
      return { reason: 'not-active-time', names: activeTimeIntervals };
    }
    const names = muteTimeIntervals.filter((name) => this.contains(name, timeMs));
    return names.length > 0 ? { reason: 'mute-time', names } : undefined;
  }

  /** Returns the names of all intervals that mute a route at a time (Unix ms), the active intervals first. */
  mutingNames({ muteTimeIntervals, activeTimeIntervals }: RouteTimes, timeMs: number): readonly string[] {
    const isActive = activeTimeIntervals.some((name) => this.contains(name, timeMs));
    return [
      ...(isActive ? [] : activeTimeIntervals),
      ...muteTimeIntervals.filter((name) => this.contains(name, timeMs)),
    ];
  }

  /** Checks whether a time (Unix ms) is inside a named interval. An unknown name never matches. */
  contains(name: string, timeMs: number): boolean {
    return this.#byName.get(name)?.some((interval) => containsTime(interval, timeMs)) ?? false;
  }
}

export interface InclusiveRange {
  readonly begin: number;
  readonly end: number;
}

/** Minutes since midnight. The end is exclusive, and 1440 is 24:00. */
export interface TimeRange {
  readonly startMinute: number;
  readonly endMinute: number;
}

/**
 * A wall-clock time matches if it is inside at least one range of every field that is set. An empty list never
 * matches.
 */
export interface TimeInterval {
  readonly times?: readonly TimeRange[] | undefined;
  /** 0 is Sunday. */
  readonly weekdays?: readonly InclusiveRange[] | undefined;
  /** Days start at 1. Negative days count from the end of the month, so -1 is the last day. */
  readonly daysOfMonth?: readonly InclusiveRange[] | undefined;
  readonly months?: readonly InclusiveRange[] | undefined;
  readonly years?: readonly InclusiveRange[] | undefined;
  /** The default is UTC. */
  readonly location?: TimeZone | undefined;
}

/** A named union of intervals that routes can refer to. */
export interface NamedTimeIntervals {
  readonly name: string;
  readonly intervals: readonly TimeInterval[];
}

function containsTime(interval: TimeInterval, timeMs: number): boolean {
  // Its UTC fields hold the date and time at the location.
  const wall = new Date(timeMs + 1000 * (interval.location?.offsetSeconds(timeMs) ?? 0));
  const minute = wall.getUTCHours() * 60 + wall.getUTCMinutes();
  return (
    holds(interval.times, (range) => minute >= range.startMinute && minute < range.endMinute) &&
    holds(interval.daysOfMonth, (range) => containsDay(range, wall)) &&
    holds(interval.months, (range) => within(range, wall.getUTCMonth() + 1)) &&
    holds(interval.weekdays, (range) => containsWeekday(range, wall.getUTCDay())) &&
    holds(interval.years, (range) => within(range, wall.getUTCFullYear()))
  );
}

function holds<Range>(ranges: readonly Range[] | undefined, contains: (range: Range) => boolean): boolean {
  return ranges === undefined || ranges.some(contains);
}

function within({ begin, end }: InclusiveRange, value: number): boolean {
  return value >= begin && value <= end;
}

function containsWeekday(range: InclusiveRange, weekday: number): boolean {
  return range.begin <= range.end ? within(range, weekday) : weekday >= range.begin || weekday <= range.end;
}

/** A range that starts after the month's last day is empty. An end after the last day is clamped. */
function containsDay(range: InclusiveRange, wall: Date): boolean {
  const days = new Date(Date.UTC(wall.getUTCFullYear(), wall.getUTCMonth() + 1, 0)).getUTCDate();
  const begin = range.begin < 0 ? days + range.begin + 1 : range.begin;
  const end = range.end < 0 ? days + range.end + 1 : range.end;
  return within({ begin, end }, wall.getUTCDate());
}
