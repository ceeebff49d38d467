import { counter, gauge } from '@tandem/runtime/telemetry';

/** The `rule_group` label is the group's file and name, as in Prometheus' own metrics. */
export const ROLLUP_METRICS = {
  evaluations: counter({
    name: 'tandem_rollup_rule_group_iterations_total',
    help: 'Evaluations of a group of rules that were recorded, by place: one for each partition.',
    labels: ['rule_group'],
  }),
  leftOut: counter({
    name: 'tandem_rollup_rule_group_iterations_missed_total',
    help: 'Evaluations that were not recorded: a partition of deduped did not give its part.',
    labels: ['rule_group'],
  }),
  failures: counter({
    name: 'tandem_rollup_rule_evaluation_failures_total',
    help: 'Rules that did not record what they came to: series collided, a limit was exceeded, a native histogram had negative counts.',
    labels: ['rule_group'],
  }),
  samples: gauge({
    name: 'tandem_rollup_rule_group_last_evaluation_samples',
    help: 'Series that the last evaluation recorded, of the partitions held.',
    labels: ['rule_group', 'partition'],
  }),
  last: gauge({
    name: 'tandem_rollup_rule_group_last_evaluation_timestamp_seconds',
    help: 'Time of the last evaluation that was recorded.',
    labels: ['rule_group'],
  }),
  late: counter({
    name: 'tandem_rollup_late_samples_total',
    help: 'Samples that came after an evaluation that would have seen them; later ones do.',
    labels: ['rule_group'],
  }),
  old: counter({
    name: 'tandem_rollup_old_samples_total',
    help: 'Samples that are not newer than the last one of their series: no window has them.',
  }),
  unreadable: counter({
    name: 'tandem_rollup_unreadable_records_total',
    help: 'Records, and native histograms, that cannot be read.',
    labels: ['topic'],
  }),
  lostToRetention: counter({
    name: 'tandem_rollup_lost_to_retention_records_total',
    help: 'Offsets that retention removed before they were read: how many records at most.',
  }),
  series: gauge({
    name: 'tandem_rollup_selected_series',
    help: 'Series that rules select, by partition of deduped.',
    labels: ['partition'],
  }),
  lagRecords: gauge({
    name: 'tandem_rollup_lag_records',
    help: 'Offsets between what was read and the end of the partition of deduped.',
    labels: ['partition'],
  }),
  claims: gauge({
    name: 'tandem_rollup_claimed_partitions',
    help: 'Partitions this instance works on, by topic.',
    labels: ['topic'],
  }),
  federatedSeries: gauge({
    name: 'tandem_rollup_federated_series',
    help: 'Series held for /federate, those that ended in the lookback among them.',
  }),
  federatedSeriesLimit: gauge({
    name: 'tandem_rollup_federated_series_limit',
    help: 'The most series that are held for /federate.',
  }),
  federatedRefused: counter({
    name: 'tandem_rollup_federated_refused_samples_total',
    help: 'Samples that /federate does not have, because their series were more than it holds.',
  }),
};
