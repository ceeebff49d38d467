import { fingerprint, type LabelSet, type Notification } from '@tandem/alertmanager';

export const SAMPLE_ALERT_NAME = 'InstanceDown';
export const SAMPLE_EXTERNAL_URL = 'http://alerts.example.org';
const AGE_MS = 5 * 60_000;

/** Makes firing alerts for two instances, or for one if `shared` names it. `shared` overrides the sample's labels. */
export function sampleAlerts(shared: LabelSet, nowMs: number): Notification['alerts'] {
  const named = shared.get('instance');
  return (named === undefined ? ['node-1:9100', 'node-2:9100'] : [named]).map((instance) => {
    const sample = { alertname: SAMPLE_ALERT_NAME, instance, job: 'node', severity: 'critical' };
    const labels = new Map([...new Map([...Object.entries(sample), ...shared])].filter(([, value]) => value !== ''));
    return {
      labels,
      annotations: new Map([
        ['description', `${instance} has been down for 5 minutes.`],
        ['summary', 'An instance is down'],
      ]),
      startsAtMs: nowMs - AGE_MS,
      endsAtMs: nowMs,
      updatedAtMs: nowMs,
      timeout: false,
      generatorUrl: 'http://prometheus.example.org/graph?g0.expr=up+%3D%3D+0',
      fingerprint: fingerprint(labels),
      resolved: false,
    };
  });
}
