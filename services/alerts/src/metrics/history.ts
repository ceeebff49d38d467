import { counter, gauge } from '@tandem/runtime/telemetry';

/** Metrics of the history of alerts. */
export const HISTORY_METRICS = {
  written: counter({
    name: 'tandem_alerts_history_written_total',
    help: 'Records of episodes written to the notifications topic.',
  }),
  dropped: counter({
    name: 'tandem_alerts_history_dropped_total',
    help: 'Records of episodes dropped before reaching the notifications topic, by reason: daily-limit, queue-full, too-large, stopped.',
    labels: ['reason'],
  }),
  retries: counter({
    name: 'tandem_alerts_history_append_failures_total',
    help: 'Failed appends of episodes. They are retried.',
  }),
  unreadable: counter({
    name: 'tandem_alerts_history_unreadable_records_total',
    help: 'Records of episodes that were skipped because they could not be decoded.',
  }),
  bytes: gauge({
    name: 'tandem_alerts_history_bytes',
    help: 'Estimated memory used by the history.',
  }),
  evicted: counter({
    name: 'tandem_alerts_history_evicted_alerts_total',
    help: 'Alerts whose episodes were removed from the history because it had reached its memory limit.',
  }),
} as const;
