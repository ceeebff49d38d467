import type { Place } from '../../output/turns.ts';
import type { LastSample } from './rules.ts';

/** A sample in a standby's record. Times are Unix ms. */
export interface OfferedSample extends Place {
  readonly timestampMs: number;
  /** A float's value or a native histogram's count. */
  readonly value: number;
  readonly isStale: boolean;
  readonly arrivedMs: number;
}

/** What the output and a standby have of one series. */
export interface OfferedSeries {
  /** Oldest first. */
  readonly samples: readonly OfferedSample[];
  readonly last: LastSample | undefined;
  /** Its interval or that of its `up`, or `NaN`. */
  readonly intervalMs: number;
  /** The oldest of the elected replica's samples that wait for an overtaken request, or `Infinity`. */
  readonly waitingMs: number;
  /** It may take a further walk over a body, so it is asked only where the answer matters. */
  isCounter(): boolean;
}

/** What the output and a standby have of one target. */
export interface OfferedTarget {
  readonly series: readonly OfferedSeries[];
  readonly isUp: boolean;
  /** The newest timestamp that the output has of it from other replicas. */
  readonly othersMs: number;
  /** Whether the standby has nothing of some series of that scrape. */
  readonly isIncomplete: boolean;
  /** The timestamp since which its series have come from the standby, or may begin if it has none. Else `Infinity`. */
  readonly suppliedMs: number;
  /** The timestamps of the standby's successful scrapes, ascending. It is asked only for a series that takes a long step. */
  readonly scrapesMs: () => readonly number[];
}
