// The five rules by which the filler adds to what the tracker passes on (SPEC.md, "Rules"). They are pure.
import { QUEUE_RETRY_MS, QUEUES_APART_MS } from '@tandem/prometheus/series';

/** A standby's sample that is newer than its series, with all that a rule may ask about it. Times are Unix ms. */
export interface Offer {
  readonly timestampMs: number;
  readonly value: number;
  readonly isStale: boolean;
  readonly isUp: boolean;
  /** The interval of its series, or `NaN`. */
  readonly intervalMs: number;
  /** The newest sample of its series in the output. A new series has none. */
  readonly last: LastSample | undefined;
  /** Whether the other series of its target, if it has any, come from the standby at that time. */
  readonly hasCompany: boolean;
  /** Whether the standby got any value in this scrape. If it failed or the target is gone, it sent only stale markers. */
  readonly hasSucceeded: boolean;
  /** Whether the standby has a later value of its series. */
  readonly isOutlived: boolean;
  /** The timestamps of the standby's successful scrapes of its target, ascending. */
  readonly scrapesMs: () => readonly number[];
}

export interface LastSample {
  readonly timestampMs: number;
  readonly isStale: boolean;
  /** The newest value, which is older than `timestampMs` if the series has ended. */
  readonly value: number;
  readonly valueMs: number;
  /** Whether it came from the replica whose samples are offered. */
  readonly isOfStandby: boolean;
}

/** Says which offers come out while a target is open. */
export interface Rule {
  readonly reason: 'silence' | 'failure' | 'election' | 'end';
  takes(offer: Offer): boolean;
}

/** Two samples that are this many intervals apart follow each other, whatever their jitter. */
export const NEXT_INTERVALS = 1.55;
/** The evaluations of one rule group are a whole number of intervals apart, to within this. */
const EVALUATION_JITTER_MS = 200;
/** A sender that is not held up sends all that it has scraped within two batch deadlines. */
const SILENCE_MS = 10_000;

/**
 * A fill that crossed a hole would keep the elected replica's samples of that time from the store. A value with a
 * timestamp of its own may take a long step, which is no hole if the standby has scraped its target all the while.
 */
function follows(offer: Offer): boolean {
  const { timestampMs, isStale, last, intervalMs } = offer;
  if (last === undefined) return false;
  const isNear = (fromMs: number, untilMs: number): boolean => untilMs - fromMs <= NEXT_INTERVALS * intervalMs;
  if (isNear(last.timestampMs, timestampMs)) return true;
  if (isStale) return false;
  const between = offer.scrapesMs().filter((ms) => ms > last.timestampMs && ms < timestampMs);
  return [...between, timestampMs].every((ms, at) => isNear(between[at - 1] ?? last.timestampMs, ms));
}

function begins({ last }: Offer): boolean {
  return last === undefined || last.isStale;
}

function mayBegin({ last, hasCompany }: Offer): boolean {
  return hasCompany || last?.isOfStandby === true;
}

/** When a target last arrived from the elected replica, and its interval or `NaN`. */
export interface Heard {
  readonly arrivedMs: number;
  readonly intervalMs: number;
}

/**
 * Returns the log time from which the elected replica is silent, or `Infinity`. An overdue `up` alone is not enough,
 * because a removed target looks the same. Nor is a pause of all replicas, which may be an outage of Tandem.
 *
 * @param lastUpMs the arrival of its newest `up`
 * @param lastStandbyMs the arrival of a standby's newest record
 */
export function silentFromMs(lastUpMs: number, lastStandbyMs: number, ups: Iterable<Heard>): number {
  if (lastStandbyMs - lastUpMs < QUEUE_RETRY_MS) return Infinity;
  let firstMs = Infinity;
  for (const { arrivedMs, intervalMs } of ups) {
    const overdueMs = arrivedMs + intervalMs + QUEUE_RETRY_MS;
    if (overdueMs > lastUpMs) firstMs = Math.min(firstMs, overdueMs);
  }
  return Math.max(firstMs, lastUpMs + SILENCE_MS);
}

/** The log times at which the elected replica last fell silent, and at which it last came back. */
export interface Silence {
  readonly silentAtMs: number;
  readonly returnedAtMs: number;
}

export function isOpenInSilence({ silentAtMs, returnedAtMs }: Silence, target: Heard, nowMs: number): boolean {
  if (target.arrivedMs >= silentAtMs) return false;
  return returnedAtMs < silentAtMs || nowMs <= returnedAtMs + target.intervalMs + QUEUE_RETRY_MS;
}

/** The standby's successful scrapes continue the targets of a silent replica, which may yet send its own. */
export const SILENCE: Rule = {
  reason: 'silence',
  takes(offer) {
    const { isStale, hasSucceeded, isUp, value, last } = offer;
    if (isStale) return hasSucceeded && follows(offer);
    if (isUp && value === 0 && last?.value !== 0) return false;
    return begins(offer) ? mayBegin(offer) : follows(offer);
  },
};

/**
 * The standby supplies a target whose `up` is 0 on the elected replica, until just after that one's next scrape is due.
 *
 * @param failedMs the timestamp of the newest `up` of 0
 */
export function failure(failedMs: number): Rule {
  return {
    reason: 'failure',
    takes(offer) {
      const { timestampMs, isStale, hasSucceeded, intervalMs, last, hasCompany } = offer;
      const reachMs = isStale && !hasSucceeded ? intervalMs : NEXT_INTERVALS * intervalMs;
      if (!(timestampMs <= failedMs + reachMs)) return false;
      return last === undefined ? hasCompany : last.isStale || follows(offer);
    },
  };
}

/**
 * A newly elected replica continues the series with what it has sent as a standby. No other replica's samples can follow,
 * so its values cross holes.
 *
 * @param isCatchingUp whether its requests may overtake each other, so that a hole may yet be closed
 */
export function election(isCatchingUp: boolean): Rule {
  return {
    reason: 'election',
    takes(offer) {
      if (begins(offer)) return mayBegin(offer);
      if (offer.isStale) return follows(offer) && (offer.hasSucceeded || !offer.isOutlived);
      return !isCatchingUp || follows(offer);
    },
  };
}

/**
 * A standby ends a series that it has supplied. A replica that has restarted does not know that series.
 *
 * @param isRemoved whether the elected replica has ended the target's `up`
 */
export function end(isRemoved: boolean): Rule {
  return {
    reason: 'end',
    takes: ({ isStale, hasSucceeded, last }) => isStale && last?.isOfStandby === true && (hasSucceeded || isRemoved),
  };
}

/** A running series whose newest sample is another replica's, or from before a silence. Times are Unix ms. */
export interface ForeignSeries {
  readonly lastMs: number;
  readonly arrivedMs: number;
  /** This is `NaN` if its samples keep no interval. */
  readonly intervalMs: number;
}

/**
 * Returns how far the elected replica must have scraped before a series counts as an orphan, or `Infinity`. As in
 * Prometheus, a series with old or irregular timestamps of its own gets no marker.
 *
 * @param resumedMs the log time from which the elected replica has had the chance to continue the series
 */
export function orphanFromMs({ lastMs, arrivedMs, intervalMs }: ForeignSeries, resumedMs: number): number {
  if (Number.isNaN(intervalMs) || arrivedMs - lastMs >= QUEUES_APART_MS) return Infinity;
  return Math.max(lastMs + 2 * intervalMs, resumedMs + intervalMs);
}

/**
 * Returns the timestamp of an orphan's marker. That is the scrape with which the elected replica continues the rest of
 * its target, so that no query sees a part of both.
 *
 * @param scrapesMs the timestamps of the elected replica's scrapes of that target, ascending
 */
export function orphanMarkerMs({ lastMs, intervalMs }: ForeignSeries, scrapesMs: readonly number[]): number {
  return scrapesMs.find((ms) => ms >= lastMs + intervalMs / 2) ?? Math.round(lastMs + intervalMs);
}

/**
 * Checks whether a replica has evaluated a rule without a series that it has again at `nextMs`. Other groups may record
 * the same name, so only an evaluation whole intervals earlier counts.
 *
 * @param evaluationsMs the timestamps of that replica's results
 */
export function wasSkipped(
  { lastMs, intervalMs }: Pick<ForeignSeries, 'lastMs' | 'intervalMs'>,
  nextMs: number,
  evaluationsMs: readonly number[],
): boolean {
  return evaluationsMs.some((ms) => {
    const intervals = Math.round((nextMs - ms) / intervalMs);
    const isOfGroup = Math.abs(nextMs - ms - intervals * intervalMs) <= EVALUATION_JITTER_MS;
    return isOfGroup && intervals > 0 && ms >= lastMs + intervalMs / 2;
  });
}
