import type { InstanceReport } from '@tandem/records';
import type { Metrics, SeriesValue } from '@tandem/runtime/telemetry';

/** The metrics in a report. A gauge that is set on demand must be set by `beforeRead`. */
export const REPORTED = [
  'tandem_ingest_samples_total',
  'tandem_ingest_histograms_total',
  'tandem_ingest_refused_requests_total',
  'tandem_ingest_dropped_samples_total',
  'tandem_ingest_series_limit_used_ratio',
  'tandem_ingest_relabel_dropped_samples_total',
  'tandem_ingest_relabel_unpaired_requests_total',
  'tandem_ingest_tenants',
  'tandem_ingest_sampled_senders',
  'tandem_ingest_other_writer',
  'tandem_stream_reads_compact',
  'tandem_stream_compact_held_back',
  'tandem_dedup_received_samples_total',
  'tandem_dedup_emitted_samples_total',
  'tandem_dedup_dropped_samples_total',
  'tandem_dedup_rejected_records_total',
  'tandem_dedup_lost_to_retention_records_total',
  'tandem_dedup_claim_failures_total',
  'tandem_dedup_sudden_growth_series',
  'tandem_dedup_lag_records',
  'tandem_dedup_lag_seconds',
  'tandem_dedup_lease_store_up',
  'tandem_forward_samples_total',
  'tandem_forward_retries_total',
  'tandem_forward_failure',
  'tandem_forward_refusal',
  'tandem_forward_set_aside',
  'tandem_forward_dropped_samples_total',
  'tandem_forward_unconfirmed_samples_total',
  'tandem_forward_lost_to_retention_records_total',
  'tandem_forward_retention_loss',
  'tandem_forward_lag_records',
  'tandem_forward_lag_seconds',
  'tandem_forward_retention_used_ratio',
  'tandem_forward_claimed_partitions',
  'tandem_rollup_rule_group_iterations_total',
  'tandem_rollup_rule_group_iterations_missed_total',
  'tandem_rollup_rule_evaluation_failures_total',
  'tandem_rollup_rule_group_last_evaluation_samples',
  'tandem_rollup_rule_group_last_evaluation_timestamp_seconds',
  'tandem_rollup_late_samples_total',
  'tandem_rollup_incomplete_evaluations_total',
  'tandem_rollup_withheld_samples_total',
  'tandem_rollup_selected_series',
  'tandem_rollup_selected_samples_total',
  'tandem_rollup_lost_to_retention_records_total',
  'tandem_rollup_long_window_trimmed_seconds',
  'tandem_rollup_lag_records',
  'tandem_rollup_lag_seconds',
  'tandem_rollup_notifications_failing',
  'tandem_rollup_notifications_dropped_total',
  'tandem_rollup_notifications_without_destination',
  'tandem_rollup_ahead_seconds',
  'tandem_rollup_alerting_group_behind_seconds',
  'tandem_http_requests_not_admitted_total',
  'tandem_http_refused_alert_posts_total',
  'tandem_web_open_to_pages',
  'tandem_log_disk_full',
  'tandem_log_waits_for',
  'tandem_log_appended_bytes_total',
  'tandem_log_undelivered_bytes',
  'tandem_log_bridgeable_outage_seconds',
  'tandem_log_freed_needed_bytes_total',
  'tandem_log_damaged_ranges',
  'tandem_http_misdirected_writes_total',
  'tandem_http_client_errors_total',
  'tandem_log_throttled_seconds_total',
  'tandem_log_damaged_batches_total',
  'tandem_log_expired_positions_total',
  'tandem_config_last_reload_successful',
  'tandem_config_awaiting_restart',
  'alertmanager_config_last_reload_successful',
  'alertmanager_notifications_failed_total',
] as const;

export type MetricName = (typeof REPORTED)[number];
type ReportedMetric = InstanceReport['metrics'][number];
export type ReportedSeries = ReportedMetric['series'][number];

/** It spans Prometheus' default scrape interval, so that a steady sender has a steady rate. */
const RATE_WINDOW_MS = 60_000;
/** The metrics share this much, so that a report fits a record of 1 MiB however many are added. */
const MAX_METRIC_BYTES = Math.floor(900_000 / REPORTED.length);
/** One series of this metric describes a whole sender. */
const MAX_SENDERS_BYTES = 64 * 1024;
/** The numbers and lengths in an encoded series take less. */
const SERIES_BYTES = 40;

interface Reading {
  readonly atMs: number;
  readonly counters: Map<string, { readonly value: number; readonly grewAtMs: number }>;
}

/** Reads the reported metrics, and gives each counter a rate, so that a single report tells how the stream flows. */
export class MetricSampler {
  readonly #metrics: Pick<Metrics, 'read'>;
  /** Oldest first. Counters are 0 when the process starts. */
  #readings: Reading[];

  constructor(metrics: Pick<Metrics, 'read'>, startedAtMs: number) {
    this.#metrics = metrics;
    this.#readings = [{ atMs: startedAtMs, counters: new Map() }];
  }

  async sample(atMs: number): Promise<ReportedMetric[]> {
    const values = await this.#metrics.read(REPORTED);
    const start = this.#readings.findLastIndex((reading) => reading.atMs <= atMs - RATE_WINDOW_MS);
    // A clock that is set back must not make the list grow.
    const earlier = this.#readings.slice(Math.max(0, start)).filter((reading) => reading.atMs <= atMs);
    const first = earlier[0];
    const last = this.#readings.at(-1);
    const counters: Reading['counters'] = new Map();
    this.#readings = [...earlier, { atMs, counters }];
    const withRate = (name: string, { labels, value }: SeriesValue): ReportedSeries => {
      if (!name.endsWith('_total') || value === 0) return { labels, value, perSecond: 0, grewAtMs: 0 };
      const key = name + JSON.stringify(labels);
      const before = last?.counters.get(key);
      const grewAtMs = before?.value === value ? Math.min(before.grewAtMs, atMs) : atMs;
      counters.set(key, { value, grewAtMs });
      if (first === undefined) return { labels, value, perSecond: 0, grewAtMs };
      const base = first.counters.get(key)?.value ?? 0;
      const increase = value < base ? value : value - base;
      return { labels, value, perSecond: increase / Math.max(1, (atMs - first.atMs) / 1000), grewAtMs };
    };
    return Array.from(values, ([name, all]) => {
      const series = largestThatFit(
        all,
        name === 'tandem_ingest_sampled_senders' ? MAX_SENDERS_BYTES : MAX_METRIC_BYTES,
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
