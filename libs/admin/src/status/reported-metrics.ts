import type { InstanceReport } from '@tandem/records';
import type { Metrics, SeriesValue } from '@tandem/runtime/telemetry';

/** The metrics that every report has. `services/doctor` adds those that only its findings read. */
export const ALWAYS_REPORTED = [
  'tandem_ingest_samples_total',
  'tandem_ingest_histograms_total',
  'tandem_ingest_relabel_dropped_samples_total',
  'tandem_ingest_sampled_senders',
  'tandem_dedup_cluster_waiting_samples',
  'tandem_dedup_discarded_samples_total',
  'tandem_dedup_settings_info',
  'tandem_log_backlog_overdue',
  'tandem_log_trim_refused',
  'tandem_rollup_rule_files_info',
  'tandem_task_trouble',
] as const;

export type MetricName = (typeof ALWAYS_REPORTED)[number];
type ReportedMetric = InstanceReport['metrics'][number];
export type ReportedSeries = ReportedMetric['series'][number];

/** It spans Prometheus' default scrape interval, so that a steady sender has a steady rate. */
const RATE_WINDOW_MS = 60_000;
/** The metrics share this much, so that a report fits a record of 1 MiB however many are added. */
const MAX_BYTES = 900_000;
/** One series of this metric describes a whole sender. */
const MAX_SENDERS_BYTES = 64 * 1024;
/** The numbers and lengths in an encoded series take less. */
const SERIES_BYTES = 40;

interface Reading {
  readonly atMs: number;
  readonly counters: Map<string, { readonly value: number; readonly grewAtMs: number }>;
}

/**
 * Reads the reported metrics, and gives each counter a rate, so that a single report tells how the stream flows. A
 * series of an info metric grows once, when it appears.
 */
export class MetricSampler {
  readonly #metrics: Pick<Metrics, 'read'>;
  readonly #names: readonly string[];
  /** Oldest first. Counters are 0 when the process starts. */
  #readings: Reading[];

  constructor(metrics: Pick<Metrics, 'read'>, startedAtMs: number, names: readonly string[] = ALWAYS_REPORTED) {
    this.#metrics = metrics;
    this.#names = names;
    this.#readings = [{ atMs: startedAtMs, counters: new Map() }];
  }

  async sample(atMs: number): Promise<ReportedMetric[]> {
    const values = await this.#metrics.read(this.#names);
    const start = this.#readings.findLastIndex((reading) => reading.atMs <= atMs - RATE_WINDOW_MS);
    // A clock that is set back must not make the list grow.
    const earlier = this.#readings.slice(Math.max(0, start)).filter((reading) => reading.atMs <= atMs);
    const first = earlier[0];
    const last = this.#readings.at(-1);
    const counters: Reading['counters'] = new Map();
    this.#readings = [...earlier, { atMs, counters }];
    const withRate = (name: string, { labels, value }: SeriesValue): ReportedSeries => {
      const isInfo = name.endsWith('_info');
      if (!(isInfo || name.endsWith('_total')) || value === 0) return { labels, value, perSecond: 0, grewAtMs: 0 };
      const key = name + JSON.stringify(labels);
      const before = last?.counters.get(key);
      const grewAtMs = before?.value === value ? Math.min(before.grewAtMs, atMs) : atMs;
      counters.set(key, { value, grewAtMs });
      if (isInfo || first === undefined) return { labels, value, perSecond: 0, grewAtMs };
      const base = first.counters.get(key)?.value ?? 0;
      const increase = value < base ? value : value - base;
      return { labels, value, perSecond: increase / Math.max(1, (atMs - first.atMs) / 1000), grewAtMs };
    };
    return Array.from(values, ([name, all]) => {
      const series = largestThatFit(
        all,
        name === 'tandem_ingest_sampled_senders' ? MAX_SENDERS_BYTES : MAX_BYTES / this.#names.length,
      ).map((one) => withRate(name, one));
      return { name, omitted: all.length - series.length, series };
    }).filter(({ series, omitted }) => series.length + omitted > 0);
  }
}

function largestThatFit(series: readonly SeriesValue[], maxBytes: number): readonly SeriesValue[] {
  let bytes = 0;
  return series
    .toSorted((a, b) => b.value - a.value)
    .filter(({ labels }) => (bytes += SERIES_BYTES + Buffer.byteLength(JSON.stringify(labels))) <= maxBytes);
}
