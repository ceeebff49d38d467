import { counter, gauge, histogram, type Instruments, internalGauge } from '@tandem/runtime/telemetry';

export const INGEST_METRICS = {
  requests: counter({
    name: 'tandem_ingest_requests_total',
    help: 'Requests appended to the log, by protocol: v1 and v2 of remote write, or otlp.',
    labels: ['protocol'],
  }),
  samples: counter({
    name: 'tandem_ingest_samples_total',
    help: 'Samples appended to the log.',
    labels: ['protocol'],
  }),
  histograms: counter({
    name: 'tandem_ingest_histograms_total',
    help: 'Native histograms appended to the log.',
    labels: ['protocol'],
  }),
  exemplars: counter({
    name: 'tandem_ingest_exemplars_total',
    help: 'Exemplars appended to the log.',
    labels: ['protocol'],
  }),
  records: counter({
    name: 'tandem_ingest_records_total',
    help: 'Records appended, by form: as received (untouched) or split from a request (split).',
    labels: ['form'],
  }),
  bytes: counter({
    name: 'tandem_ingest_record_bytes_total',
    help: 'Total size of appended record values.',
  }),
  refused: counter({
    name: 'tandem_ingest_refused_requests_total',
    help: 'Requests that were refused in whole or in part, by reason.',
    labels: ['reason'],
  }),
  dropped: counter({
    name: 'tandem_ingest_dropped_samples_total',
    help: 'Samples dropped from partially accepted requests, by reason. A data point of OTLP that cannot be translated counts as one.',
    labels: ['reason'],
  }),
  relabelDropped: counter({
    name: 'tandem_ingest_relabel_dropped_samples_total',
    help: 'Samples and native histograms that ingest.relabel_configs dropped.',
  }),
  removedLabel: counter({
    name: 'tandem_ingest_relabel_unpaired_requests_total',
    help: 'Requests that are not deduplicated because ingest.relabel_configs removed their cluster or replica label, by its name.',
    labels: ['label'],
  }),
  seriesLimitUsed: gauge({
    name: 'tandem_ingest_series_limit_used_ratio',
    help: 'Active series as a share of the limit, for each limited tenant (with an empty cluster) and for its fullest cluster.',
    labels: ['user', 'cluster'],
  }),
  newestSample: gauge({
    name: 'tandem_ingest_newest_sample_timestamp_seconds',
    help: 'Timestamp of the newest appended sample of each cluster seen in the last hour. An empty cluster stands for series without one.',
    labels: ['user', 'cluster'],
  }),
  sampledSenders: internalGauge({
    name: 'tandem_ingest_sampled_senders',
    help: 'A few series of each sender with their latest timestamps, from which doubled senders are found. The value is a priority.',
    labels: ['sender'],
  }),
  doubtfulNames: internalGauge({
    name: 'tandem_ingest_doubtful_names',
    help: '1 for each name that may be taken for the wrong thing: a cluster that shares requests with another (mixed), or a sender that dedup.names.clusters lacks (unlisted).',
    labels: ['user', 'cluster', 'doubt'],
  }),
  sendersAhead: internalGauge({
    name: 'tandem_ingest_senders_ahead',
    help: '1 for each tenant/cluster/replica whose `up`, or whose every sample, has lately been over ten minutes ahead.',
    labels: ['sender'],
  }),
  unannouncedAgents: counter({
    name: 'tandem_ingest_unannounced_agents_total',
    help: 'Single agents beyond the first 64 of a request. Their silence pages, but rules do not wait for those of their series that are in other partitions.',
  }),
  route: gauge({
    name: 'tandem_ingest_route_info',
    help: 'Always 1. Hashes of the log and of up to eight routes from a cluster to a store. A Tandem that is sent these series finds another that doubles its samples.',
    labels: ['log', 'route'],
  }),
  otherWriter: internalGauge({
    name: 'tandem_ingest_other_writer',
    help: 'A Tandem with another log, at the instance `other`, that sends the same cluster to the same store.',
    labels: ['tenant', 'cluster', 'target', 'other'],
  }),
  missingLabel: counter({
    name: 'tandem_ingest_lacking_label_requests_total',
    help: 'Requests that are not deduplicated because their series have only one of the cluster and replica labels, by missing label.',
    labels: ['lacks'],
  }),
  countersOverLimit: counter({
    name: 'tandem_ingest_counter_names_over_limit_total',
    help: 'Names that remote write 1.0 declared as counters and that dedup is not told about, by limit: memory (20,000 of a tenant, 200,000 in all) or record (512 in one).',
    labels: ['limit'],
  }),
  heartbeats: counter({
    name: 'tandem_ingest_heartbeats_total',
    help: 'Heartbeats of spread clusters, by outcome: appended, failed (retried before newer ones), or dropped (too many replicas in one second).',
    labels: ['outcome'],
  }),
  appendDuration: histogram({
    name: 'tandem_ingest_append_duration_seconds',
    help: 'Time until the log acknowledged the records of a request.',
    buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  }),
};

export type IngestMetrics = Instruments<typeof INGEST_METRICS>;
