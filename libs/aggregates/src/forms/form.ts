import type { MetricKind } from '../entries/index.ts';

/** The type of a metric, and whether anything but its name has shown it. */
export interface Typed {
  readonly kind: MetricKind;
  readonly isCertain: boolean;
}

export interface Aggregated extends Typed {
  /** The time between two samples of a raw series. */
  readonly scrapeMs: number;
  /** The time between two samples of an aggregate, which is a multiple of that. */
  readonly intervalMs: number;
}

/** Why a metric that an entry matches cannot be aggregated rightly, and what the operator can do about it. */
export const MISFITS = {
  untyped: {
    problem: 'neither metadata nor its name and values show whether it is a counter or a gauge',
    remedy: 'Let the senders send metadata, or put an entry for it first, with type: counter or type: gauge.',
  },
  contradicted: {
    problem: 'it has no metadata, and its values contradict its name',
    remedy: 'Let the senders send metadata, or put an entry for it first, with type: counter or type: gauge.',
  },
  old: {
    problem: 'its samples are over a minute older than the others of their cluster',
    remedy: 'Set honor_timestamps: false in its scrape config, or leave it out of the entry.',
  },
  slow: {
    problem: 'it has samples less often than every two minutes',
    remedy: 'Scrape it more often, or leave it out of the entry.',
  },
  uneven: {
    problem: 'its samples come at intervals too uneven for the rate of a total',
    remedy:
      'Set honor_timestamps: false in its scrape config, or set an aggregate_interval that spans several scrapes.',
  },
  mixed: {
    problem: 'it mixes floats, exponential histograms or custom buckets, which cannot be added up',
    remedy: 'Give its scrape targets the same settings for histograms.',
  },
  twin: {
    problem: 'one of its series has the labels that an aggregate would have',
    remedy: 'Drop other labels, or give that series one of them.',
  },
  memory: {
    problem: 'its series do not fit the memory budget',
    remedy: 'Remove the label that grew, or give Tandem more memory. It is aggregated again once it fits.',
  },
} as const;

export type Misfit = keyof typeof MISFITS;

export interface Raw {
  readonly misfit: Misfit;
}

/** How a target gets a metric. One that has no form yet is sent raw too. */
export type Form = Aggregated | Raw;

export function isRaw(form: object | undefined): form is Raw {
  return form !== undefined && 'misfit' in form;
}

export function asAggregated(form: Form | undefined): Aggregated | undefined {
  return isRaw(form) ? undefined : form;
}

/**
 * An aggregate is dated this long after the time up to which it has the samples. They need that long to arrive, so the
 * store then has each aggregate by its date, and a query for the present moment finds as many samples as a later one.
 */
export const DATED_AFTER_MS = 8000;

/** Beyond this, an aggregate would drop out of the five minutes in which a query looks for it. */
export const MAX_SCRAPE_MS = 120_000;

/** A sample that is this old when it arrives is part of a backlog. */
export const LATE_MS = 20_000;

/** A metric whose samples are this much older than the others of their cluster is sent raw. */
export const OLD_MS = 60_000;

/** Returns the end of the interval that a sample belongs to. */
export function cutOf(timeMs: number, intervalMs: number): number {
  return Math.ceil(timeMs / intervalMs) * intervalMs;
}
