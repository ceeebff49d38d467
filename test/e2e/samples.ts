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

export interface Difference {
  readonly missing: readonly string[];
  readonly unexpected: readonly string[];
  readonly otherValue: readonly string[];
  readonly twice: readonly string[];
}

export const ALIKE: Difference = { missing: [], unexpected: [], otherValue: [], twice: [] };

const MAX_EXAMPLES = 5;

/** A replica's own query API does not show these external labels. */
const EXTERNAL = ['cluster', '__replica__', 'replica', 'k8s_cluster', 'prometheus_replica'];

/** Identifies a series by its sorted labels, without the ignored ones. */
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

export interface SeamBounds {
  /** The widest allowed step within a series. */
  readonly spacingMs: number;
  readonly replicas: readonly Samples[];
}

/**
 * Lists gaps and counter resets that no replica's own copy has. Gaps are ignored in series that a replica has only
 * part of the time.
 */
export function seamFaults(copy: Samples, { spacingMs, replicas }: SeamBounds): readonly string[] {
  const faults: string[] = [];
  for (const [series, list] of copy) {
    const originals = replicas.map((replica) => replica.get(series) ?? []);
    const steady = originals.every((own) => own.length > 1 && widestMs(own) <= spacingMs);
    if (steady && widestMs(list) > spacingMs) faults.push(`${series}: a hole of ${widestMs(list)} ms`);
    if (isCounter(series) && falls(list) && !originals.some(falls)) faults.push(`${series}: falls`);
  }
  return few(faults);
}

function widestMs(list: readonly Sample[]): number {
  return list
    .slice(1)
    .reduce((widest, { timestampMs }, i) => Math.max(widest, timestampMs - (list[i]?.timestampMs ?? 0)), 0);
}

function isCounter(series: string): boolean {
  return /"__name__":"\w+_(total|count|sum|bucket)"/.test(series);
}

function falls(list: readonly Sample[]): boolean {
  return list.some(({ value }, i) => value < (list[i - 1]?.value ?? -Infinity));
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

/** Compares two copies. By default, values must match bit for bit. */
export function compare(
  arrived: Samples,
  expected: Samples,
  same: (a: number, b: number) => boolean = (a, b) => Object.is(a, b),
): Difference {
  const unexpected: string[] = [];
  const otherValue: string[] = [];
  const twice: string[] = [];
  const wanted = byPlace(expected);
  for (const [place, [value = NaN, ...more]] of byPlace(arrived)) {
    if (more.length > 0) twice.push(place);
    const [original] = wanted.get(place) ?? [];
    if (original === undefined) unexpected.push(place);
    else if (!same(value, original)) otherValue.push(`${place}: ${String(value)}, not ${String(original)}`);
    wanted.delete(place);
  }
  return {
    missing: few([...wanted.keys()]),
    unexpected: few(unexpected),
    otherValue: few(otherValue),
    twice: few(twice),
  };
}

function byPlace(samples: Samples): Map<string, number[]> {
  const found = new Map<string, number[]>();
  for (const [series, list] of samples) {
    for (const { timestampMs, value } of list) {
      const place = `${series} at ${timestampMs}`;
      const values = found.get(place);
      if (values === undefined) found.set(place, [value]);
      else values.push(value);
    }
  }
  return found;
}

/** Keeps only a few examples, because a whole scrape would bury the cause. */
function few(places: readonly string[]): readonly string[] {
  if (places.length <= MAX_EXAMPLES) return places;
  return [...places.slice(0, MAX_EXAMPLES), `… and ${places.length - MAX_EXAMPLES} more`];
}
