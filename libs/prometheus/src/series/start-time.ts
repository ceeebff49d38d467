// Tells whether two replicas scrape different processes under the same labels, as with `localhost:9090`.

/** Prometheus' client libraries show in this series when their process started, in Unix seconds. */
export const START_TIME = 'process_start_time_seconds';

/** A replica's newest sample of a series, and its timestamp in Unix ms. */
export interface LastReading {
  readonly value: number;
  readonly timeMs: number;
}

/** Checks whether a value can be a start time, which spares reading the names of most series. 1e9 was in 2001. */
export function mayBeStartTime(value: number): boolean {
  return value > 1e9;
}

/**
 * Compares two replicas' values of `process_start_time_seconds`. Returns true if one replica still scraped the older
 * process after the newer one had started, so that the newer one is not its restart.
 */
export function ranSideBySide(one: LastReading, other: LastReading): boolean {
  const [earlier, later] = one.value < other.value ? [one, other] : [other, one];
  return mayBeStartTime(earlier.value) && earlier.value < later.value && 1000 * later.value < earlier.timeMs;
}
