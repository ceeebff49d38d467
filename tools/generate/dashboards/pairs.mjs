import { dashboard, graph, stat, table, variable } from './grafana.mjs';
import { rate, select } from './promql.mjs';

const ELECTED = 'tandem_ha_tracker_elected_replica_status';
const TENANT = 'user=~"$tenant"';

/** If the scrape target has a `cluster` label, Prometheus renames ours to `exported_cluster`. This undoes that. */
function restoreCluster(expression) {
  return `label_replace(${expression}, "cluster", "$1", "exported_cluster", "(.+)")`;
}

/** Reads a metric of the chosen tenants and clusters, under either name of the cluster label. */
function chosen(read, metric) {
  const plain = read(metric, TENANT, 'exported_cluster=""', 'cluster=~"$cluster"');
  const renamed = read(metric, TENANT, 'exported_cluster!=""', 'exported_cluster=~"$cluster"');
  return `${plain} or ${restoreCluster(renamed)}`;
}

function increaseOver(range) {
  return (metric, ...matchers) => `increase(${select(metric, ...matchers)}[${range}])`;
}

const everElected = restoreCluster(`last_over_time(${select(ELECTED, TENANT)}[$__range])`);
const elected = chosen(select, ELECTED);
const standbySamples = `sum by (user, cluster) (${chosen(rate, 'tandem_dedup_deduped_samples_total')})`;
const silence = `time() - max by (user, cluster) (${chosen(select, 'tandem_ha_tracker_elected_replica_timestamp_seconds')})`;

export const pairs = dashboard({
  uid: 'tandem-pairs',
  title: 'Tandem / HA pairs and failovers',
  variables: [
    variable('tenant', 'Tenant', `label_values(${select(ELECTED)}, user)`),
    variable('cluster', 'Cluster', `query_result(group by (cluster) (${everElected}))`, {
      regex: '/cluster="([^"]+)"/',
    }),
  ],
  rows: [
    [
      stat({ title: 'Clusters', query: `count(group by (user, cluster) (${elected}))` }),
      stat({
        title: 'Clusters without a standby',
        redFrom: 1,
        query: `count(group by (user, cluster) (${elected}) unless ${standbySamples} > 0) or 0 * count(${elected})`,
      }),
      stat({
        title: 'Replica changes',
        description: 'In the selected time range.',
        query: `round(sum(${chosen(increaseOver('$__range'), 'tandem_ha_tracker_elected_replica_changes_total')}))`,
      }),
      stat({
        title: 'Longest silence',
        description: 'Time since an elected replica last sent. It includes the age of the scrape.',
        unit: 's',
        redFrom: 180,
        query: `max(${silence})`,
      }),
    ],
    [
      table({ title: 'Elected replicas', query: `group by (user, cluster, replica) (${elected})` }),
      table({
        title: 'Senders',
        description: 'The verdicts of tandem ha list. They appear once a cluster has sent for five minutes.',
        query: `group by (user, cluster, replica, verdict) (${chosen(select, 'tandem_dedup_sender_verdict')})`,
      }),
    ],
    'Failovers',
    [
      graph({
        title: 'Elected replica over time',
        description: 'The colour changes with each failover.',
        queries: { '{{user}}/{{cluster}}: {{replica}}': `group by (user, cluster, replica) (${elected})` },
      }),
      graph({
        title: 'Elections by reason',
        noValue: 'None',
        queries: {
          '{{user}}/{{cluster}}: {{reason}}': `round(sum by (user, cluster, reason) (${chosen(increaseOver('$__rate_interval'), 'tandem_dedup_elections_total')})) > 0`,
        },
      }),
    ],
    [
      graph({
        title: 'Silence of the elected replica',
        description: 'It includes the age of the scrape, so it can exceed the timeout without a failover.',
        unit: 's',
        queries: {
          '{{user}}/{{cluster}}': silence,
          '{{user}}/{{cluster}} timeout': `max by (user, cluster) (${chosen(select, 'tandem_dedup_failover_timeout_seconds')})`,
        },
      }),
      graph({
        title: 'Replica score',
        description: 'The product of freshness, completeness and the share of targets up.',
        unit: 'percentunit',
        queries: {
          '{{user}}/{{cluster}}: {{replica}}': `max by (user, cluster, replica) (${chosen(select, 'tandem_dedup_replica_score')})`,
        },
      }),
      graph({
        title: 'Standby samples',
        description: 'Zero means that no replica could take over.',
        unit: 'cps',
        queries: {
          '{{user}}/{{cluster}}': standbySamples,
        },
      }),
    ],
    'Gaps closed, in all clusters',
    [
      graph({
        title: 'Samples recovered from standbys',
        unit: 'cps',
        queries: {
          'after a failover': `sum(${rate('tandem_dedup_caught_up_samples_total')})`,
          'by fills': `sum(${rate('tandem_dedup_filled_samples_total')})`,
        },
      }),
      graph({
        title: 'In progress',
        queries: {
          'open fills': `sum(${select('tandem_dedup_fills_open')})`,
          'shards awaiting an election': `sum(${select('tandem_dedup_waiting_shards')})`,
        },
      }),
    ],
  ],
});
