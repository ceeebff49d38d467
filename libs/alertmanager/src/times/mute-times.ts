import { containsTime, type NamedTimeIntervals, type TimeInterval } from './time-interval.ts';
import { TimeZone } from './time-zone.ts';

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
  readonly #utc: TimeZone;

  constructor(named: readonly NamedTimeIntervals[]) {
    this.#byName = new Map(named.map(({ name, intervals }) => [name, intervals]));
    const utc = TimeZone.of('UTC');
    if (utc === undefined) throw new Error('cannot find the time zone UTC');
    this.#utc = utc;
  }

  /** Returns why a route is muted at a time (Unix ms), if it is. Active intervals are checked first. */
  mutedBy({ muteTimeIntervals, activeTimeIntervals }: RouteTimes, timeMs: number): MutedBy | undefined {
    if (activeTimeIntervals.length > 0 && !activeTimeIntervals.some((name) => this.contains(name, timeMs))) {
      return { reason: 'not-active-time', names: activeTimeIntervals };
    }
    const names = muteTimeIntervals.filter((name) => this.contains(name, timeMs));
    return names.length > 0 ? { reason: 'mute-time', names } : undefined;
  }

  /** Checks whether a time (Unix ms) is inside a named interval. An unknown name never matches. */
  contains(name: string, timeMs: number): boolean {
    return this.#byName.get(name)?.some((interval) => containsTime(interval, timeMs, this.#utc)) ?? false;
  }
}
