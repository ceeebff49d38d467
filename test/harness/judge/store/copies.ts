import type { RecordedRequest, Recording } from '../../data/recording.ts';
import { type Sample, type Samples, seriesKey } from '../../data/samples.ts';
import { kindOf } from '../../servers/clock-target.ts';
import { exportSeries } from '../../stage/query.ts';

/**
 * Returns the target's series as a store would keep them: sorted, with the first value per timestamp and no stale
 * markers.
 */
export function copyOf({ series }: Pick<Recording, 'series'>, requests: readonly RecordedRequest[]): Samples {
  const kept = series.map(({ key, labels }) => ({
    key,
    isOfTarget: kindOf(labels['__name__'] ?? '') !== undefined,
    points: new Map<number, Sample>(),
  }));
  for (const request of requests) {
    for (const [at, number] of request.series.entries()) {
      const own = kept[number];
      const point = pointAt(request, at);
      if (own?.isOfTarget !== true || Number.isNaN(point.value) || own.points.has(point.timestampMs)) continue;
      own.points.set(point.timestampMs, point);
    }
  }
  const filled = kept.filter(({ points }) => points.size > 0);
  return new Map(filled.map(({ key, points }) => [key, ordered([...points.values()])]));
}

function pointAt({ timestampsMs, values }: RecordedRequest, at: number): Sample {
  return { timestampMs: timestampsMs[at] ?? 0, value: values[at] ?? NaN };
}

/** Returns the timestamps of the stale markers, by series key. */
export function markersOf({
  requests,
  series,
}: Pick<Recording, 'requests' | 'series'>): ReadonlyMap<string, ReadonlySet<number>> {
  const markers = new Map<string, Set<number>>();
  for (const request of requests) {
    for (const [at, number] of request.series.entries()) {
      const { timestampMs, value } = pointAt(request, at);
      if (!Number.isNaN(value)) continue;
      const key = series[number]?.key ?? '';
      const own = markers.get(key) ?? new Set<number>();
      markers.set(key, own.add(timestampMs));
    }
  }
  return markers;
}

export function requestsOf({ requests }: Pick<Recording, 'requests'>, replica: string): readonly RecordedRequest[] {
  return requests.filter((request) => request.replica === replica);
}

function ordered(points: readonly Sample[]): readonly Sample[] {
  return points.toSorted((a, b) => a.timestampMs - b.timestampMs);
}

/** Restricts a copy to an inclusive range. Series that become empty are kept, so that they count as gaps. */
export function clip(copy: Samples, fromMs: number, toMs: number): Samples {
  const found = new Map<string, readonly Sample[]>();
  for (const [key, points] of copy) {
    found.set(
      key,
      points.filter(({ timestampMs }) => timestampMs >= fromMs && timestampMs <= toMs),
    );
  }
  return found;
}

export function metricOf(key: string): string {
  return (JSON.parse(key) as Readonly<Record<string, string>>)['__name__'] ?? '';
}

interface Stored {
  readonly copy: Samples;
  /** The timestamps of NaNs, for the series that have any. */
  readonly markers: ReadonlyMap<string, readonly number[]>;
}

/** Exports the target's samples from VictoriaMetrics, including any duplicates that it keeps. */
export async function readStored(storeUrl: string, cluster: string): Promise<Stored> {
  const copy = new Map<string, readonly Sample[]>();
  const markers = new Map<string, readonly number[]>();
  for (const { metric, values, timestamps } of await exportSeries(storeUrl, `{cluster="${cluster}",job="target"}`)) {
    if (kindOf(metric['__name__'] ?? '') === undefined) continue;
    const key = seriesKey(metric);
    const points = timestamps.map((timestampMs, at) => ({ timestampMs, value: values[at] ?? NaN }));
    copy.set(key, ordered(points.filter(({ value }) => !Number.isNaN(value))));
    const stale = points.filter(({ value }) => Number.isNaN(value)).map(({ timestampMs }) => timestampMs);
    if (stale.length > 0) markers.set(key, stale);
  }
  return { copy, markers };
}

/** Returns a metric's newest timestamp, or 0. */
export async function newestStoredMs(storeUrl: string, cluster: string, metric: string): Promise<number> {
  const series = await exportSeries(storeUrl, `{__name__="${metric}",cluster="${cluster}"}`);
  return Math.max(0, ...series.flatMap(({ timestamps }) => timestamps));
}
