import { dashboard, graph, stat, variable } from './grafana.mjs';
import { p99, rate, select } from './promql.mjs';

const TARGET = 'target=~"$target"';
const UNINTENDED = 'reason!~"relabeled|other-tenant|native-histograms-disabled"';

export const targets = dashboard({
  uid: 'tandem-targets',
  title: 'Tandem / Stores',
  variables: [variable('target', 'Store', `label_values(${select('tandem_forward_claimed_partitions')}, target)`)],
  rows: [
    [
      stat({
        title: 'Stores',
        query: `count(group by (target) (${select('tandem_forward_claimed_partitions', TARGET)}))`,
      }),
      stat({ title: 'Samples delivered', unit: 'cps', query: `sum(${rate('tandem_forward_samples_total', TARGET)})` }),
      stat({
        title: 'Longest lag',
        unit: 's',
        redFrom: 300,
        query: `max(${select('tandem_forward_lag_seconds', TARGET)})`,
      }),
      stat({
        title: 'Samples dropped',
        description: 'In the selected time range, except those that the configuration leaves out.',
        redFrom: 1,
        query: `round(sum(increase(${select('tandem_forward_dropped_samples_total', TARGET, UNINTENDED)}[$__range])))`,
      }),
    ],
    [
      graph({
        title: 'Lag',
        description: 'Age of the oldest undelivered record. Samples are lost once the log has no room for them.',
        unit: 's',
        queries: { '{{target}}': `max by (target) (${select('tandem_forward_lag_seconds', TARGET)})` },
      }),
      graph({
        title: 'Backlog in records',
        queries: { '{{target}}': `sum by (target) (${select('tandem_forward_lag_records', TARGET)})` },
      }),
    ],
    [
      graph({
        title: 'Retention used by the backlog',
        description: 'By time or size, whichever is nearer to its limit. Samples are lost from 100%.',
        unit: 'percentunit',
        queries: { '{{target}}': `max by (target) (${select('tandem_forward_retention_used_ratio', TARGET)})` },
      }),
      graph({
        title: 'Time spent waiting for the store',
        description:
          'In the partition that waits most. If the lag grows while this is low, the store is not the cause.',
        unit: 'percentunit',
        queries: { '{{target}}': `max by (target) (${rate('tandem_forward_wait_seconds_total', TARGET)})` },
      }),
    ],
    'Delivery',
    [
      graph({
        title: 'Samples',
        unit: 'cps',
        queries: { '{{target}}': `sum by (target) (${rate('tandem_forward_samples_total', TARGET)})` },
      }),
      graph({
        title: 'Compressed bytes',
        unit: 'Bps',
        queries: { '{{target}}': `sum by (target) (${rate('tandem_forward_bytes_total', TARGET)})` },
      }),
    ],
    [
      graph({
        title: 'Requests',
        unit: 'reqps',
        queries: {
          '{{target}}: {{outcome}}': `sum by (target, outcome) (${rate('tandem_forward_requests_total', TARGET)})`,
        },
      }),
      graph({
        title: 'Request duration, 99th percentile',
        unit: 's',
        queries: { '{{target}}': p99('tandem_forward_request_duration_seconds', ['target'], TARGET) },
      }),
    ],
    'Failures',
    [
      graph({
        title: 'Retries',
        description: 'Retried samples stay in the log.',
        unit: 'reqps',
        noValue: 'None',
        queries: {
          '{{target}}: {{reason}}': `sum by (target, reason) (${rate('tandem_forward_retries_total', TARGET)})`,
        },
      }),
      graph({
        title: 'Dropped samples',
        description: 'Refused records are kept in the rejects topic.',
        unit: 'cps',
        queries: {
          '{{target}}: {{reason}}': `sum by (target, reason) (${rate('tandem_forward_dropped_samples_total', TARGET)})`,
        },
      }),
      graph({
        title: 'Samples lost to retention',
        unit: 'cps',
        queries: {
          '{{target}}: {{accuracy}}': `sum by (target, accuracy) (${rate('tandem_forward_lost_to_retention_samples_total', TARGET)})`,
        },
      }),
    ],
  ],
});
