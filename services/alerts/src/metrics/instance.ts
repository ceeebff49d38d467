import { counter, gauge, histogram } from '@tandem/runtime/telemetry';

/** Metrics prefixed with `alertmanager_` have the same meaning as in Alertmanager. */
export const CLUSTER_METRICS = {
  enabled: gauge({
    name: 'alertmanager_cluster_enabled',
    help: '0 if --cluster.listen-address is empty, otherwise 1.',
  }),
  members: gauge({
    name: 'alertmanager_cluster_members',
    help: 'Live instances of the cluster, this one included.',
  }),
  failedPeers: gauge({
    name: 'alertmanager_cluster_failed_peers',
    help: 'Instances that stopped sending heartbeats within the last day without leaving the cluster.',
  }),
  peerInfo: gauge({
    name: 'alertmanager_cluster_peer_info',
    help: 'Always 1, labelled with the name of this instance.',
    labels: ['peer'],
  }),
  healthScore: gauge({
    name: 'alertmanager_cluster_health_score',
    help: '1 while the log is loading, then 0.',
  }),
  position: gauge({
    name: 'alertmanager_peer_position',
    help: 'Zero-based position of this instance among the live ones. A flush waits this many times --cluster.peer-timeout.',
  }),
  differing: gauge({
    name: 'tandem_alerts_differing_members',
    help: 'Live instances whose configuration differs from that of this instance.',
  }),
  clockOffset: gauge({
    name: 'tandem_alerts_log_clock_offset_seconds',
    help: 'Offset of the log clock from the local clock. Positive if the log is ahead.',
  }),
};

export const CONFIGURATION_METRICS = {
  hash: gauge({
    name: 'alertmanager_config_hash',
    help: 'Hash of the active configuration file, computed as in Alertmanager. It should be equal across a cluster.',
  }),
  lastReloadSuccessful: gauge({
    name: 'alertmanager_config_last_reload_successful',
    help: '1 if the last configuration reload succeeded, 0 if the previous configuration is still active.',
  }),
  lastReloadSuccess: gauge({
    name: 'alertmanager_config_last_reload_success_timestamp_seconds',
    help: 'Timestamp of the last successful configuration reload.',
  }),
  buildInfo: gauge({
    name: 'alertmanager_build_info',
    help: 'Always 1, labelled with the Tandem version, the platform and, in goversion, the Node version.',
    labels: ['version', 'revision', 'branch', 'goversion', 'goos', 'goarch', 'tags'],
  }),
};

/** The `handler` label is a path template, or `other` for unknown paths. */
export const HTTP_METRICS = {
  duration: histogram({
    name: 'alertmanager_http_request_duration_seconds',
    help: 'Time from receiving the request headers to the response, by handler, method and status.',
    labels: ['handler', 'method', 'code'],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  }),
  inFlight: gauge({
    name: 'alertmanager_http_requests_in_flight',
    help: 'GET requests currently being served. Other methods are not limited or counted.',
    labels: ['method'],
  }),
  limitExceeded: counter({
    name: 'alertmanager_http_concurrency_limit_exceeded_total',
    help: 'Requests rejected with 503 because of the concurrency limit.',
    labels: ['method'],
  }),
};
