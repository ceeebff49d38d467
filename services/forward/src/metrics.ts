import { counter, gauge, histogram, type Instruments, internalGauge, type Logger } from '@tandem/runtime/telemetry';

export const FORWARD_METRICS = {
  samples: counter({
    name: 'tandem_forward_samples_total',
    help: 'Samples and native histograms accepted by the store.',
    labels: ['target'],
  }),
  requests: counter({
    name: 'tandem_forward_requests_total',
    help: 'Requests by outcome: delivered, retry, refused (then halved, or written to rejects), or probe (sent to tell whether other data gets through).',
    labels: ['target', 'outcome'],
  }),
  retries: counter({
    name: 'tandem_forward_retries_total',
    help: 'Retried requests, by reason.',
    labels: ['target', 'reason'],
  }),
  dropped: counter({
    name: 'tandem_forward_dropped_samples_total',
    help: 'Samples that will never reach the store, by reason. Loss to retention is counted apart, by tandem_forward_lost_to_retention_samples_total.',
    labels: ['target', 'reason'],
  }),
  aggregated: counter({
    name: 'tandem_forward_aggregated_samples_total',
    help: 'Samples that were not sent, because the store gets aggregates in their place.',
    labels: ['target'],
  }),
  rawMetrics: gauge({
    name: 'tandem_forward_aggregate_raw_metrics',
    help: 'Jobs and clusters in which an entry matches a metric that does not fit, and is sent raw. It names 20 metrics for each reason, and counts the others without a name.',
    labels: ['target', 'reason', 'metric'],
  }),
  aggregateLag: gauge({
    name: 'tandem_forward_aggregate_lag_seconds',
    help: 'How long ago the samples arrived that the aggregates have got to.',
    labels: ['target'],
  }),
  aggregateRestarts: counter({
    name: 'tandem_forward_aggregate_restarts_total',
    help: 'Times that all totals began anew, which loses the growth of about a scrape, because the log had lost their state or the clock had gone back.',
    labels: ['target'],
  }),
  unconfirmed: counter({
    name: 'tandem_forward_unconfirmed_samples_total',
    help: 'Samples of refused requests of which the store kept an unknown part. This is an upper bound on loss beyond tandem_forward_dropped_samples_total.',
    labels: ['target'],
  }),
  omitted: counter({
    name: 'tandem_forward_omitted_total',
    help: 'Exemplars, start timestamps, metadata and second copies of classic series that were left out of requests, by reason.',
    labels: ['target', 'reason'],
  }),
  lostToRetention: counter({
    name: 'tandem_forward_lost_to_retention_records_total',
    help: 'Offsets removed by retention or damage before they were read. This is an upper bound on lost records.',
    labels: ['target'],
  }),
  lostSamples: counter({
    name: 'tandem_forward_lost_to_retention_samples_total',
    help: 'Samples removed by retention or damage before they were read, counted before relabeling when forwarding reaches the gap. The accuracy is exact or estimate.',
    labels: ['target', 'accuracy'],
  }),
  retentionLoss: internalGauge({
    name: 'tandem_forward_retention_loss',
    overThreads: 'sum',
    help: 'Samples of a loss to retention that goes on or has just ended, with their time range.',
    labels: ['target', 'accuracy', 'oldest', 'newest'],
  }),
  failure: internalGauge({
    name: 'tandem_forward_failure',
    help: '1 while requests to the store keep failing, with the reason and the answer that were last logged.',
    labels: ['target', 'reason', 'detail'],
  }),
  refusal: internalGauge({
    name: 'tandem_forward_refusal',
    help: '1 with the latest answer with which the store has refused samples.',
    labels: ['target', 'detail'],
  }),
  setAside: internalGauge({
    name: 'tandem_forward_set_aside',
    overThreads: 'sum',
    help: 'What is set aside because the store does not take it, with its answer. The kind is series, which go to rejects, or tenants, which wait in the log. Ten metrics and ten tenants are named, and the others are summed.',
    labels: ['target', 'kind', 'tenant', 'metric', 'detail'],
  }),
  labelTenants: gauge({
    name: 'tandem_forward_label_tenants',
    help: 'Tenants that count towards the tenant_from.max_tenants of the store, on the thread that has most.',
    labels: ['target'],
  }),
  bytes: counter({
    name: 'tandem_forward_bytes_total',
    help: 'Compressed bytes accepted by the store. For a Kafka topic, keys and values before their batch is compressed.',
    labels: ['target'],
  }),
  duration: histogram({
    name: 'tandem_forward_request_duration_seconds',
    help: 'Duration of requests to the store.',
    labels: ['target'],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
  }),
  lagRecords: gauge({
    name: 'tandem_forward_lag_records',
    help: 'Offsets between the oldest undelivered record and the end of the partition.',
    labels: ['target', 'topic', 'partition'],
  }),
  lagSeconds: gauge({
    name: 'tandem_forward_lag_seconds',
    help: 'Age of the oldest record that was read but not delivered, or 0 if there is none.',
    labels: ['target', 'topic', 'partition'],
  }),
  wait: counter({
    name: 'tandem_forward_wait_seconds_total',
    help: 'Time in which a partition waited for an answer from the store, or to retry. Parallel requests count once.',
    labels: ['target', 'topic', 'partition'],
  }),
  rateLimited: counter({
    name: 'tandem_forward_rate_limited_seconds_total',
    help: 'Time in which the next request waited for queue_config.max_samples_per_second, summed over threads.',
    labels: ['target'],
  }),
  identity: internalGauge({
    name: 'tandem_forward_target_id',
    help: '1 with the ID by which the log knows the store.',
    labels: ['target', 'id'],
  }),
  retentionUsed: gauge({
    name: 'tandem_forward_retention_used_ratio',
    help: 'Share of the retention time or size, or of the embedded log’s room where that decides, that the largest backlog takes. Samples are lost from 1.',
    labels: ['target'],
  }),
  shards: gauge({
    name: 'tandem_forward_shards',
    help: 'Concurrent requests in the latest round of the partition.',
    labels: ['target', 'topic', 'partition'],
  }),
  claims: gauge({
    name: 'tandem_forward_claimed_partitions',
    overThreads: 'sum',
    help: 'Partitions this instance forwards.',
    labels: ['target'],
  }),
};

/** What every part of a target's forwarding reports to. */
export interface Reporting {
  /** The target's name. */
  readonly target: string;
  readonly metrics: Instruments<typeof FORWARD_METRICS>;
  readonly logger: Logger;
  /** Unix ms. */
  readonly now: () => number;
}
