import type { SeriesTable } from '@tandem/prometheus/series';

const MINUTE_MS = 60_000;
/** A series is active for this long after its last sample, as for `tandem cardinality`. */
const ACTIVE_MS = 5 * MINUTE_MS;
/** A sender that starts needs its longest scrape interval to send all its series. */
const STARTING_MINUTES = 3;
const HOUR = 60;
/** The active series of a larger table are estimated from about this many rows. */
const SAMPLED_ROWS = 1024;

export interface Growth {
  /** The most active series in the hour before the last, or the first count if it is younger. */
  readonly before: number;
  readonly now: number;
}

/** Counts the active series of one record key in each minute of sample time, so that a backlog looks like no growth. */
export class SeriesGrowth {
  /** The counts of the last two hours, oldest first. */
  readonly #counts: number[] = [];
  #minute = -Infinity;
  #minutes = 0;
  #rowsAtCount = 0;

  /** @param highMs the newest sample of the key, Unix ms */
  advanced(table: SeriesTable, highMs: number): void {
    const minute = Math.floor(highMs / MINUTE_MS);
    if (minute <= this.#minute) return;
    this.#minute = minute;
    if (++this.#minutes <= STARTING_MINUTES) return;
    this.#rowsAtCount = table.size;
    // The first count is the yardstick for an hour, so it must not miss a series that is only late.
    const count = this.#counts.length === 0 ? table.size : activeIn(table, highMs - ACTIVE_MS);
    if (this.#counts.push(count) > 2 * HOUR) this.#counts.shift();
  }

  /** Against the earlier peak, targets that return from an outage are no growth. */
  of(table: SeriesTable): Growth | undefined {
    const counts = this.#counts;
    const last = counts.at(-1);
    if (last === undefined) return undefined;
    const before = Math.max(...counts.slice(0, Math.max(1, counts.length - HOUR)));
    return { before, now: last + Math.max(0, table.size - this.#rowsAtCount) };
  }
}

function activeIn(table: SeriesTable, sinceMs: number): number {
  const step = Math.ceil(table.size / SAMPLED_ROWS);
  let active = 0;
  for (let row = step >> 1; row < table.size; row += step) if (table.lastMs(row) >= sinceMs) active += step;
  return active;
}

/** Smaller gains are the daily life of a small cluster, and harm nobody. */
const LEAST_GAIN = 5000;

/**
 * Returns the series gained by each cluster whose series have more than doubled. A rollout replaces each series at most
 * once, which stays below that.
 *
 * @param streams by record key. The shards of a cluster, and a tenant's series without one, count together.
 */
export function suddenGains(streams: Iterable<readonly [string, Growth]>): ReadonlyMap<string, number> {
  const clusters = new Map<string, Growth>();
  for (const [key, { before, now }] of streams) {
    const clusterId = key.split('/', 2).join('/');
    const sum = clusters.get(clusterId) ?? { before: 0, now: 0 };
    clusters.set(clusterId, { before: sum.before + before, now: sum.now + now });
  }
  const gains = new Map<string, number>();
  for (const [clusterId, { before, now }] of clusters) {
    if (now >= 2 * before + LEAST_GAIN) gains.set(clusterId, now - before);
  }
  return gains;
}
