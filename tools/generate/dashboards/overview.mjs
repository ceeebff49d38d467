import { dashboard, graph, stat, table } from './grafana.mjs';
import { p99, rate, select } from './promql.mjs';

export const overview = dashboard({
  uid: 'tandem-overview',
  title: 'Tandem / Overview',
  rows: [
    [
      stat({
        title: 'Samples received',
        description: 'From all replicas, per second.',
        unit: 'cps',
        query: `sum(${rate('tandem_ingest_samples_total')}) + (sum(${rate('tandem_ingest_histograms_total')}) or vector(0))`,
      }),
      stat({
        title: 'Samples after dedup',
        description: 'About half of those received, if all senders are pairs.',
        unit: 'cps',
        query: `sum(${rate('tandem_dedup_emitted_samples_total')})`,
      }),
      stat({ title: 'Dedup lag', unit: 's', redFrom: 60, query: `max(${select('tandem_dedup_lag_seconds')})` }),
      stat({ title: 'Forward lag', unit: 's', redFrom: 300, query: `max(${select('tandem_forward_lag_seconds')})` }),
      stat({ title: 'Instances up', query: `sum(${select('up')})` }),
      stat({ title: 'Instances down', redFrom: 1, query: `sum(1 - ${select('up')})` }),
    ],
    [
      graph({
        title: 'Samples through the stream',
        description: 'Forwarded samples include roll-ups.',
        unit: 'cps',
        queries: {
          received: `sum(${rate('tandem_ingest_samples_total')}) + (sum(${rate('tandem_ingest_histograms_total')}) or vector(0))`,
          'after dedup': `sum(${rate('tandem_dedup_emitted_samples_total')})`,
          'forwarded to {{target}}': `sum by (target) (${rate('tandem_forward_samples_total')})`,
        },
      }),
      graph({
        title: 'Lag',
        description: 'How far each service is behind its input, in its slowest partition.',
        unit: 's',
        queries: {
          dedup: `max(${select('tandem_dedup_lag_seconds')})`,
          rollup: `max(${select('tandem_rollup_lag_seconds')})`,
          'forward to {{target}}': `max by (target) (${select('tandem_forward_lag_seconds')})`,
        },
      }),
    ],
    'Ingest',
    [
      graph({
        title: 'Write requests',
        unit: 'reqps',
        queries: {
          accepted: `sum(${rate('tandem_ingest_requests_total')})`,
          'refused: {{reason}}': `sum by (reason) (${rate('tandem_ingest_refused_requests_total')})`,
        },
      }),
      graph({
        title: 'Invalid samples',
        description: 'Dropped from requests that were otherwise accepted.',
        unit: 'cps',
        noValue: 'None',
        queries: { '{{reason}}': `sum by (reason) (${rate('tandem_ingest_dropped_samples_total')})` },
      }),
      graph({
        title: 'Log latency, 99th percentile',
        unit: 's',
        queries: {
          'ingest append': p99('tandem_ingest_append_duration_seconds'),
          'dedup commit': p99('tandem_dedup_commit_duration_seconds'),
        },
      }),
    ],
    'Embedded log',
    [
      graph({
        title: 'Space',
        description: 'Delivered samples are freed when space is short. Writes are refused at the limit.',
        unit: 'bytes',
        noValue: 'Not used',
        queries: {
          size: `max(${select('tandem_log_size_bytes')})`,
          undelivered: `max(${select('tandem_log_undelivered_bytes')})`,
          limit: `max(${select('tandem_log_limit_bytes')})`,
        },
      }),
      graph({
        title: 'Outage that the log bridges',
        description: 'The time until the log is full if no store takes samples from now on.',
        unit: 's',
        noValue: 'Not used',
        queries: { 'until full': `max(${select('tandem_log_bridgeable_outage_seconds')})` },
      }),
    ],
    'Dedup',
    [
      graph({
        title: 'Samples not emitted',
        description: 'Dropping standby copies and repeats is normal.',
        unit: 'cps',
        noValue: 'None',
        queries: { '{{reason}}': `sum by (reason) (${rate('tandem_dedup_dropped_samples_total')})` },
      }),
      graph({ title: 'Series', queries: { '{{instance}}': `sum by (instance) (${select('tandem_dedup_series')})` } }),
      graph({
        title: 'Partitions held',
        queries: { '{{instance}}': `sum by (instance) (${select('tandem_dedup_claimed_partitions')})` },
      }),
    ],
    'Roll-ups',
    [
      graph({
        title: 'Age of the newest result',
        description: 'Normally up to dedup.watermark_delay plus the interval of the group.',
        unit: 's',
        queries: {
          '{{rule_group}}': `time() - max by (rule_group) (${select('tandem_rollup_rule_group_last_evaluation_timestamp_seconds')})`,
        },
      }),
      graph({
        title: 'Recorded series',
        queries: {
          '{{rule_group}}': `sum by (rule_group) (${select('tandem_rollup_rule_group_last_evaluation_samples')})`,
        },
      }),
      graph({
        title: 'Failed and missed evaluations',
        unit: 'cps',
        queries: {
          'failed: {{rule_group}}': `sum by (rule_group) (${rate('tandem_rollup_rule_evaluation_failures_total')})`,
          'missed: {{rule_group}}': `sum by (rule_group) (${rate('tandem_rollup_rule_group_iterations_missed_total')})`,
        },
      }),
    ],
    'Processes',
    [
      graph({
        title: 'CPU',
        description: '100% is one core.',
        unit: 'percentunit',
        queries: { '{{instance}}': `sum by (instance) (${rate('process_cpu_seconds_total')})` },
      }),
      graph({
        title: 'Resident memory',
        unit: 'bytes',
        queries: { '{{instance}}': `sum by (instance) (${select('process_resident_memory_bytes')})` },
      }),
      table({ title: 'Versions', query: `group by (job, instance, version) (${select('tandem_build_info')})` }),
    ],
  ],
});
