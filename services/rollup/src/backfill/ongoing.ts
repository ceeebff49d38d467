// What goes on in a store and is not in the stream may be sent elsewhere, or only later (SPEC.md, "Backfills").
import type { Label } from '@tandem/prometheus/series';
import { SeriesSet } from '@tandem/promql';
import { LOOKBACK_MS } from '@tandem/rules/groups';

/** A series without a sample in this time has ended. The slowest targets are scraped every ten minutes. */
export const ONGOING_MS = 900_000;
/** So has one that has missed this many of its own intervals, once the lookback has passed it. */
const MISSED_INTERVALS = 2.5;

interface SampledSeries {
  readonly labels: readonly Label[];
  /** Ascending, Unix ms. */
  readonly times: readonly number[];
}

/** The series of a selection that go on in the store, and the clusters that their labels name. */
export interface Ongoing {
  readonly series: SeriesSet;
  readonly clusters: ReadonlySet<string>;
}

export function ongoingAmong(
  all: readonly SampledSeries[],
  nowMs: number,
  clusterOf: (labels: readonly Label[]) => string,
): Ongoing {
  const ongoing = all.filter(({ times }) => {
    const lastMs = times.at(-1) ?? -Infinity;
    const intervalMs = lastMs - (times.at(-2) ?? -Infinity);
    return nowMs - lastMs <= Math.min(ONGOING_MS, Math.max(LOOKBACK_MS, MISSED_INTERVALS * intervalMs));
  });
  return { series: new SeriesSet(ongoing), clusters: new Set(ongoing.map(({ labels }) => clusterOf(labels))) };
}
