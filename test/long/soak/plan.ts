// All times of the soak are ms since its start.

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
export const DAYS = 7;
export const END_MS = DAYS * DAY_MS;

/** The clock moves in steps of this length. The log takes more than a minute for a leap. */
export const STEP_MS = 48_000;
export const SCRAPE_MS = 4 * MINUTE_MS;
/** A sender gives up what it could not deliver for this long, as Prometheus does. */
export const BACKLOG_MS = 2 * HOUR_MS;

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The store is away on the fourth day. */
export const OUTAGE: Period = { fromMs: 3 * DAY_MS, toMs: 4 * DAY_MS };

export function overlaps(a: Period, b: Period): boolean {
  return a.fromMs <= b.toMs && b.fromMs <= a.toMs;
}
