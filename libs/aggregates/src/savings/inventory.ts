import type { Label } from '@tandem/prometheus/series';
import { labelValue, seriesKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import type { MetricKind } from '../entries/index.ts';

/** A series with the samples that were seen of it. Times are Unix ms. */
export interface Seen {
  readonly tenant: string;
  readonly labels: readonly Label[];
  samples: number;
  firstMs: number;
  lastMs: number;
  isHistogram: boolean;
}

/** The series that the log has in a span of time, by metric. */
export class Inventory {
  readonly metrics = new Map<string, Seen[]>();
  /** The types that metadata has stated, by metric. */
  readonly declared = new Map<string, MetricKind>();
  readonly #spanMs: number;

  constructor(spanMs: number) {
    this.#spanMs = spanMs;
  }

  add(tenant: string, labels: readonly Label[]): Seen {
    const seen = { tenant, labels, samples: 0, firstMs: Infinity, lastMs: -Infinity, isHistogram: false };
    entryOf(this.metrics, labelValue(labels, METRIC_NAME), () => []).push(seen);
    return seen;
  }

  samplesPerMinute(series: readonly Seen[]): number {
    return Math.round(series.reduce((sum, seen) => sum + 60_000 / (intervalOf(seen) ?? this.#spanMs), 0));
  }
}

function intervalOf({ samples, firstMs, lastMs }: Seen): number | undefined {
  return lastMs > firstMs ? (lastMs - firstMs) / (samples - 1) : undefined;
}

/** Returns the median time between samples, rounded to seconds, if any series has two. */
export function scrapeIntervalOf(series: readonly Seen[]): number | undefined {
  const intervals = Float64Array.from(series.flatMap((seen) => intervalOf(seen) ?? [])).sort();
  const medianMs = intervals[intervals.length >> 1];
  return medianMs && Math.max(1, Math.round(medianMs / 1000)) * 1000;
}

/** Returns the distinct series that are left without some labels. */
export function keysWithout(series: readonly Seen[], labels: readonly string[]): ReadonlySet<string> {
  return new Set(series.map((seen) => seen.tenant + seriesKey(seen.labels, { mode: 'without', labels })));
}

/** Returns the number of values of each label. Its absence counts as one. */
export function valueCounts(series: readonly Seen[]): ReadonlyMap<string, number> {
  const byName = new Map<string, { readonly values: Set<string>; series: number }>();
  for (const { labels } of series) {
    for (const { name, value } of labels) {
      const entry = entryOf(byName, name, () => ({ values: new Set<string>(), series: 0 }));
      entry.values.add(value);
      entry.series++;
    }
  }
  return new Map(Array.from(byName, ([name, own]) => [name, own.values.size + Number(own.series < series.length)]));
}
