export const REPLICA_LABEL = '__replica__';

export interface Sample {
  readonly timestampMs: number;
  readonly value: number;
}

/** Samples by series ({@link seriesKey}), in the order they were found. */
export type Samples = ReadonlyMap<string, readonly Sample[]>;

/** A range of sample time in Unix ms, inclusive at both ends. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A replica's own query API does not show these external labels. */
const EXTERNAL = ['cluster', '__replica__', 'replica', 'k8s_cluster', 'prometheus_replica'];

/** Identifies a series by its sorted labels, without the external ones. */
export function seriesKey(labels: Readonly<Record<string, string>>): string {
  const rest = Object.entries(labels).filter(([name]) => !EXTERNAL.includes(name));
  rest.sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify(Object.fromEntries(rest));
}

export function within(samples: Samples, { fromMs, toMs }: Span): Samples {
  const found = new Map<string, readonly Sample[]>();
  for (const [series, list] of samples) {
    const some = list.filter(({ timestampMs }) => timestampMs >= fromMs && timestampMs <= toMs);
    if (some.length > 0) found.set(series, some);
  }
  return found;
}

export function countOf(samples: Samples): number {
  return [...samples.values()].reduce((sum, list) => sum + list.length, 0);
}

/** Returns the timestamps of `up` in ascending order. */
export function scrapeTimes(samples: Samples): readonly number[] {
  const found = [...samples].find(([series]) => series.includes('"__name__":"up"'));
  return (found?.[1] ?? []).map(({ timestampMs }) => timestampMs).toSorted((a, b) => a - b);
}

/** A series that lags by more than this has ended. A shard can lag by a whole failover. */
const ENDED_MS = 30_000;

/** Returns the time up to which all live series have arrived, whichever partitions they took. */
export function completeUntil(samples: Samples): number {
  const newest = Array.from(samples.values(), (each) => Math.max(...each.map(({ timestampMs }) => timestampMs)));
  const highMs = Math.max(0, ...newest);
  return Math.min(highMs, ...newest.filter((timeMs) => timeMs > highMs - ENDED_MS));
}

/** Drops exact repeats, and keeps the order of first arrival. */
export function distinct(samples: readonly Sample[]): Sample[] {
  return [...new Map(samples.map((sample) => [`${sample.timestampMs} ${sample.value}`, sample])).values()];
}
