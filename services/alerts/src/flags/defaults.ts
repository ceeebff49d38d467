import type { AlertsSettings } from '../service/options.ts';

/** The settings of an alerts service that is given no flags. They are Alertmanager's, except for the peer timeout. */
export const DEFAULT_ALERTS_SETTINGS: Omit<AlertsSettings, 'dropLabels' | 'mode'> = {
  cluster: '',
  clusterDisabled: false,
  peerTimeoutMs: 5000,
  retentionMs: 120 * 3_600_000,
  alertsGcIntervalMs: 30 * 60_000,
  maintenanceIntervalMs: 15 * 60_000,
  settleTimeoutMs: 60_000,
  startDelayMs: 0,
  perAlertnameLimit: 0,
  maxSilences: 0,
  maxSilenceSizeBytes: 0,
  logSilences: false,
  alertNamesInMetrics: false,
  groupKeysInMetrics: false,
  matcherMode: 'default',
};
