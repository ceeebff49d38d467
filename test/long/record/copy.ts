import { kindOf } from '../target/readings.ts';
import { type RecordedRequest, type Recording } from './recording.ts';

export interface Point {
  readonly timestampMs: number;
  readonly value: number;
}

export type Copy = ReadonlyMap<string, readonly Point[]>;

/**
 * Returns the target's series as a store would keep them: sorted, with the first value per timestamp and no stale
 * markers.
 */
export function copyOf({ series }: Pick<Recording, 'series'>, requests: readonly RecordedRequest[]): Copy {
  const kept = series.map(({ key, labels }) => ({
    key,
    isOfTarget: kindOf(labels['__name__'] ?? '') !== undefined,
    points: new Map<number, Point>(),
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

function pointAt({ timestampsMs, values }: RecordedRequest, at: number): Point {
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

export function ordered(points: readonly Point[]): readonly Point[] {
  return points.toSorted((a, b) => a.timestampMs - b.timestampMs);
}

/** Restricts a copy to an inclusive range. Series that become empty are kept, so that they count as gaps. */
export function within(copy: Copy, fromMs: number, toMs: number): Copy {
  const found = new Map<string, readonly Point[]>();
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
