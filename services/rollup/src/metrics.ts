import { counter, gauge, internalGauge } from '@tandem/runtime/telemetry';

/** The `rule_group` label is the group's file and name, as in Prometheus' own metrics. */
export const ROLLUP_METRICS = {
  evaluations: counter({
    name: 'tandem_rollup_rule_group_iterations_total',
    help: 'Recorded rule group evaluations, counted separately in each partition.',
    labels: ['rule_group'],
  }),
  skipped: counter({
    name: 'tandem_rollup_rule_group_iterations_missed_total',
    help: 'Evaluations skipped because a partition of deduped did not send its partial results in time, or taken back because the clock was ahead.',
    labels: ['rule_group'],
  }),
  takenBack: counter({
    name: 'tandem_rollup_taken_back_samples_total',
    help: 'Samples that rules pass over, because a clock that was ahead stamped them and has been set back. They count each time that they are read.',
  }),
  ahead: gauge({
    name: 'tandem_rollup_ahead_seconds',
    help: 'By how much rules have been evaluated for a time that has not come by the clock. They stand still meanwhile.',
    labels: ['partition'],
  }),
  skippedForCluster: counter({
    name: 'tandem_rollup_cluster_evaluations_skipped_total',
    help: 'Evaluations of rules for each cluster that were left out, because the cluster was silent until it counted as gone.',
    labels: ['rule_group'],
  }),
  lostEvaluations: counter({
    name: 'tandem_rollup_rule_evaluations_lost_total',
    help: 'Rule evaluations without a result, because a restore, retention or damage has lost samples that they read. They are counted separately in each partition.',
    labels: ['rule_group'],
  }),
  failures: counter({
    name: 'tandem_rollup_rule_evaluation_failures_total',
    help: 'Rule evaluations that failed because series collided, a limit was exceeded or a native histogram had negative counts.',
    labels: ['rule_group'],
  }),
  withheld: counter({
    name: 'tandem_rollup_withheld_samples_total',
    help: 'Results that are not forwarded, because a sender runs the same rule and the stores get its series.',
    labels: ['rule_group', 'metric'],
  }),
  samples: gauge({
    name: 'tandem_rollup_rule_group_last_evaluation_samples',
    help: 'Series recorded by the last evaluation, for each partition this instance owns.',
    labels: ['rule_group', 'partition'],
  }),
  last: gauge({
    name: 'tandem_rollup_rule_group_last_evaluation_timestamp_seconds',
    help: 'Time of the last evaluation that was recorded.',
    labels: ['rule_group'],
  }),
  templateFailures: counter({
    name: 'tandem_rollup_template_failures_total',
    help: 'Evaluations of alerting rules in which a template failed or was cut. The alerts go on.',
    labels: ['rule_group'],
  }),
  late: counter({
    name: 'tandem_rollup_late_samples_total',
    help: 'Samples that arrived too late for an evaluation. Later evaluations include them.',
    labels: ['rule_group'],
  }),
  incomplete: counter({
    name: 'tandem_rollup_incomplete_evaluations_total',
    help: 'Rule group evaluations that ran without samples of a silent or late cluster. Alerts count once they have lacked them for a minute. The cluster is empty for senders that are neither pairs nor single agents.',
    labels: ['tenant', 'cluster'],
  }),
  selectedSamples: counter({
    name: 'tandem_rollup_selected_samples_total',
    help: 'Samples of the stream that rules have selected.',
  }),
  old: counter({
    name: 'tandem_rollup_old_samples_total',
    help: 'Samples that rules ignore because they are not newer than the last sample of their series.',
  }),
  unreadable: counter({
    name: 'tandem_rollup_unreadable_records_total',
    help: 'Records and native histograms that could not be decoded.',
    labels: ['topic'],
  }),
  lostToRetention: counter({
    name: 'tandem_rollup_lost_to_retention_records_total',
    help: 'Offsets that retention or damage removed before they were read. This is an upper bound on lost records.',
  }),
  series: gauge({
    name: 'tandem_rollup_selected_series',
    help: 'Series that rules select, by partition of deduped.',
    labels: ['partition'],
  }),
  partBytes: counter({
    name: 'tandem_rollup_long_window_written_bytes_total',
    help: 'Bytes written for long windows, for series of the stream (source) or recorded series (history), and for quick restarts (saved).',
    labels: ['stage'],
  }),
  stored: gauge({
    name: 'tandem_rollup_long_window_stored_bytes',
    help: 'Size of the long windows of all instances, which stream.windows_retention_size limits.',
  }),
  oldestPart: gauge({
    name: 'tandem_rollup_long_window_oldest_timestamp_seconds',
    help: 'Start of the oldest half hour of samples that is kept for long windows, in any partition. Windows that reach further back are not full.',
    labels: ['stage'],
  }),
  trimmed: gauge({
    name: 'tandem_rollup_long_window_trimmed_seconds',
    help: 'Time that the longest window lacks at its start, because the embedded log or stream.windows_retention_size left no room for it.',
  }),
  storeWait: internalGauge({
    name: 'tandem_rollup_store_wait',
    help: '1 while windows wait for the store of rollup.backfill.url, with the problem if that has failed.',
    labels: ['store', 'problem'],
  }),
  lookback: gauge({
    name: 'tandem_rollup_lookback_seconds',
    help: 'How far back the rule with the longest window needs the log. A long window counts as an hour.',
    labels: ['rule_group', 'rule'],
  }),
  rules: gauge({
    name: 'tandem_rollup_rules_info',
    help: 'A hash of the rule groups that run. It must be the same in all instances.',
    labels: ['hash'],
  }),
  lagRecords: gauge({
    name: 'tandem_rollup_lag_records',
    help: 'Consumer lag in offsets, by partition of deduped.',
    labels: ['partition'],
  }),
  lagSeconds: gauge({
    name: 'tandem_rollup_lag_seconds',
    help: 'Age of the record at the read position in a partition of deduped, or 0 if there is no backlog.',
    labels: ['partition'],
  }),
  claims: gauge({
    name: 'tandem_rollup_claimed_partitions',
    help: 'Partitions this instance owns, by topic.',
    labels: ['topic'],
  }),
  federatedSeries: gauge({
    name: 'tandem_rollup_federated_series',
    help: 'Series held for /federate, including series that went stale within the lookback.',
  }),
  federatedSeriesLimit: gauge({
    name: 'tandem_rollup_federated_series_limit',
    help: 'Limit on the series held for /federate. It is +Inf if only the memory budget bounds them.',
  }),
  federatedRefused: counter({
    name: 'tandem_rollup_federated_refused_selectors_total',
    help: 'Times that the series of a selector of /federate did not fit, so that its scrapes failed.',
  }),
};
