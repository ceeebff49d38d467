import { counter, gauge, type Instruments } from '@tandem/runtime/telemetry';

const CLUSTER = ['user', 'cluster'] as const;

export const AUDIT_METRICS = {
  faults: counter({
    name: 'tandem_audit_faults_total',
    help: 'Faults in the audited series, by kind: gap, stopped, missing, late-end, false-end, double, invented, false-reset, spliced.',
    labels: ['kind'],
  }),
  lastFault: gauge({
    name: 'tandem_audit_last_fault_timestamp_seconds',
    help: 'Log time of the newest audit that found a fault in a cluster, or a series that was still lost. Kept for a day.',
    labels: CLUSTER,
  }),
  checkedUntil: gauge({
    name: 'tandem_audit_checked_timestamp_seconds',
    help: 'Log time up to which the newest stored audit of a cluster reaches.',
    labels: CLUSTER,
  }),
  series: gauge({ name: 'tandem_audit_series', help: 'Series that are being audited.' }),
  cpu: counter({
    name: 'tandem_audit_cpu_seconds_total',
    help: 'CPU time of the process while the audit worked, which is charged to dedup.audit_budget.',
  }),
  skippedElections: counter({
    name: 'tandem_audit_skipped_elections_total',
    help: 'Times the elections in a partition were not audited, because the budget was overdrawn too far.',
  }),
  failures: counter({ name: 'tandem_audit_failures_total', help: 'Times the audit could not read or write the log.' }),
} as const;

export type AuditMetrics = Instruments<typeof AUDIT_METRICS>;
