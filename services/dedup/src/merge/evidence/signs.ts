import type { Scrape } from '../sent/cohorts.ts';

/** What the elected replica's `up` says of a cohort's scrapes. */
export type Report =
  /** The cohort has no `up`, as the result of a rule. */
  | 'none'
  | 'well'
  /** The `up` that would tell has yet to arrive. */
  | 'awaited'
  /** The elected replica has left out a scrape. */
  | 'missed'
  | 'failing'
  /** The `up` comes from a standby. */
  | 'supplied'
  | 'removed';

/** Whether the elected replica has a target that a standby lacks, which may be this one under other labels. */
export type Rival = 'none' | 'possible' | 'lasting';

/** What is known of a cohort from outside its own samples. */
export interface Signs {
  readonly report: Report;
  /** Whether the elected replica as a whole has stopped, or is far behind. */
  readonly isAway: boolean;
  /** Whether the output shows the cohort's interval, and not only a standby's scrapes. */
  readonly showsInterval: boolean;
  /**
   * Whether the series is an `up` or a `scrape_*` of which dedup has emitted fewer than four samples. Several scrape jobs
   * with the same labels may have written one each, so their distances need not be the scrape interval.
   */
  readonly isFirstRound: boolean;
  /** Whether the elected replica has just begun another target of the same job. */
  readonly hasSuccessor: boolean;
  /** Whether the `up` of its scrape has ended since its last scrape, although the elected replica has not removed it. */
  readonly hasLostUp: boolean;
  /** The standbys that may start the cohort although the elected replica shows nothing of its target. */
  readonly adding: readonly string[];
  /** Those of them that belong to another pair and send only guests, so that the elected replica will never follow. */
  readonly visitors: readonly string[];
  /** Before this time the output has other series of its target, which ended when they moved to another replica. */
  readonly replacedMs: number;
  /** The time of its newest sample without a replica label, or −∞. */
  readonly unpairedMs: number;
  /** Returns the time up to which all queues of the elected replica should have come. */
  scrapedUntilMs(): number;
  rivalOf(standby: string): Rival;
  /** Checks whether a standby's scrape is from a time at which the cohort had a rival. */
  isContested(standby: string, scrape: Scrape): boolean;
}
