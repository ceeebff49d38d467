import { counter, gauge, histogram } from '@tandem/runtime/telemetry';

/** Metrics prefixed with `alertmanager_` have the same meaning as in Alertmanager. */
export const INTAKE_METRICS = {
  alerts: gauge({
    name: 'alertmanager_alerts',
    help: 'Firing alerts by state: active, suppressed (silenced or inhibited), unprocessed (always 0). `group_key` is set only with the group-key-in-metrics feature.',
    labels: ['state', 'group_key'],
  }),
  received: counter({
    name: 'alertmanager_alerts_received_total',
    help: 'Alerts posted, invalid ones included, by status (firing, resolved) and API version.',
    labels: ['status', 'version'],
  }),
  invalid: counter({
    name: 'alertmanager_alerts_invalid_total',
    help: 'Posted alerts that were rejected as invalid.',
    labels: ['version'],
  }),
  limited: counter({
    name: 'alertmanager_alerts_limited_total',
    help: 'Alerts dropped by --alerts.per-alertname-limit. `alertname` is set only with the alert-names-in-metrics feature.',
    labels: ['alertname'],
  }),
  perAlertLimit: gauge({
    name: 'alertmanager_alerts_per_alert_limit',
    help: 'Maximum number of alerts per alert name, or 0 for no limit.',
  }),
  kept: counter({
    name: 'tandem_alerts_kept_alerts_total',
    help: 'Alerts accepted while the log was unavailable. They take effect locally and are appended when it is back.',
  }),
  dropped: counter({
    name: 'tandem_alerts_dropped_alerts_total',
    help: 'Alerts dropped, by reason: outbox-full (too many wait for the log), stale (expired while the process was frozen), outvoted (ends an acknowledged alert that another replica fires), memory (too many alerts of its name).',
    labels: ['reason'],
  }),
  waiting: gauge({
    name: 'tandem_alerts_outbox_length',
    help: 'Alerts and groups whose latest state is waiting to be appended to the log.',
  }),
  waitingEntries: gauge({
    name: 'tandem_alerts_waiting_entries',
    help: 'Notification log entries waiting to be appended.',
  }),
  unsharedSilences: gauge({
    name: 'tandem_alerts_unshared_silences',
    help: 'Silences that this instance applies although it has not seen their last change in the log.',
  }),
  copyErrors: counter({
    name: 'tandem_alerts_local_copy_errors_total',
    help: 'Failed writes of the copy of silences and notifications in --storage.path. They are retried.',
  }),
  droppedEntries: counter({
    name: 'tandem_alerts_dropped_entries_total',
    help: 'Sent notifications that could not be recorded in the notification log, by reason: too-large (the group labels exceed the record size).',
    labels: ['reason'],
  }),
  logErrors: counter({
    name: 'tandem_alerts_log_errors_total',
    help: 'Failed reads and writes of the log, by topic.',
    labels: ['topic'],
  }),
  unreadable: counter({
    name: 'tandem_alerts_unreadable_records_total',
    help: 'Records skipped because they could not be decoded, by topic.',
    labels: ['topic'],
  }),
  collected: counter({
    name: 'tandem_alerts_forgotten_total',
    help: 'Expired records that this instance deleted from the log, by topic.',
    labels: ['topic'],
  }),
};

export const DISPATCHER_METRICS = {
  groups: gauge({ name: 'alertmanager_dispatcher_aggregation_groups', help: 'Number of active alert groups.' }),
  processing: histogram({
    name: 'alertmanager_dispatcher_alert_processing_duration_seconds',
    help: 'Time spent adding the alerts of one request to their groups.',
    buckets: [0.0001, 0.001, 0.01, 0.1, 1],
  }),
  failedFlushes: counter({
    name: 'tandem_alerts_broken_flushes_total',
    help: 'Flushes that failed with an internal error. The next tick retries them.',
  }),
  failing: gauge({
    name: 'tandem_alerts_failing_notifications',
    help: 'Notifications that are still due after a failed attempt, by receiver, integration and reason. It is absent if there are none.',
    labels: ['receiver', 'integration', 'reason'],
  }),
  receivers: gauge({ name: 'alertmanager_receivers', help: 'Number of configured receivers.' }),
  integrations: gauge({
    name: 'alertmanager_integrations',
    help: 'Number of integrations in receivers that a route uses.',
  }),
  inhibitionRules: gauge({
    name: 'alertmanager_inhibition_rules',
    help: 'Number of configured inhibition rules.',
  }),
};

export const SILENCE_METRICS = {
  silences: gauge({
    name: 'alertmanager_silences',
    help: 'Number of silences by state: active, pending, expired.',
    labels: ['state'],
  }),
  maintenance: counter({
    name: 'alertmanager_silences_maintenance_total',
    help: 'Maintenance runs that delete silences past their retention.',
  }),
  maintenanceErrors: counter({
    name: 'alertmanager_silences_maintenance_errors_total',
    help: 'Silence maintenance runs that failed because the log was unavailable.',
  }),
};

export const IMPORT_METRICS = {
  records: counter({
    name: 'tandem_alerts_imported_records_total',
    help: 'Records read from snapshots in --storage.path, by file (silences, nflog) and outcome: taken (the log has this or a newer version), expired (skipped).',
    labels: ['file', 'outcome'],
  }),
};
