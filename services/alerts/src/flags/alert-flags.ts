import { DEFAULT_ALERTS_SETTINGS as DEFAULTS } from './defaults.ts';
import { decimal, duration, type FlagValues, integer, optionalText, text, texts, toggle, word } from './flag.ts';
import type { ParsedFlags } from './parse-flags.ts';

const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;

const NO_GOSSIP = 'instances coordinate through the log instead of gossip.';
const NO_GO = 'Tandem does not use the Go runtime.';
const NO_CONNECT = 'the experimental Connect API is not served.';

const STORAGE_FLAGS = {
  'config.file': text('alertmanager.yml', {
    help: 'Alertmanager configuration file, with routes, receivers and inhibition rules.',
  }),
  'storage.path': text('data/', {
    help: 'Directory of the embedded log. Alertmanager snapshots in it are imported on the first start.',
  }),
  'data.retention': duration('120h', DEFAULTS.retentionMs, {
    help: 'Retention of expired silences, and maximum retention of notification log entries.',
  }),
  'data.maintenance-interval': duration('15m', DEFAULTS.maintenanceIntervalMs, {
    help: 'Interval between garbage collections of silences and the notification log.',
  }),
};

const LIMIT_FLAGS = {
  'silences.max-silences': integer(0, {
    help: 'Maximum number of silences, including expired ones. 0 or less means no limit.',
  }),
  'silences.max-silence-size-bytes': integer(0, {
    help: 'Maximum size of a silence in bytes. 0 or less means no limit.',
  }),
  'log.silences': toggle({ help: 'Log every silence that is set or expired on this instance, with its author.' }),
  'alerts.gc-interval': duration('30m', DEFAULTS.alertsGcIntervalMs, {
    help: 'Interval between garbage collections of resolved alerts.',
  }),
  'alerts.per-alertname-limit': integer(0, {
    help: 'Maximum number of alerts per alert name. 0 or less means no limit.',
  }),
  'dispatch.maintenance-interval': duration('30s', 30 * SECOND_MS, {
    help: 'Interval between cleanups of empty groups.',
    ignored: 'empty groups are removed immediately.',
  }),
  'dispatch.start-delay': duration('0s', 0, {
    help: 'Delay after startup before notifications are sent. It need not cover Prometheus’ resend delay, because alerts are stored in the log.',
  }),
};

const WEB_FLAGS = {
  'web.systemd-socket': toggle({ help: 'Use systemd socket activation. This is not supported and causes an error.' }),
  'web.listen-address': texts(':9093', {
    help: 'Address to listen on. Without users, the default is 127.0.0.1:9093. Repeat the flag for multiple addresses.',
  }),
  'web.config.file': text('', {
    help: 'File that configures TLS, users and headers, in the Prometheus exporter-toolkit format. Defaults to web.config_file of the Tandem configuration.',
  }),
  'web.external-url': text('', {
    help: 'External URL of this instance, used for links in notifications. Defaults to web.external_url of the Tandem configuration, or else to the hostname and port.',
    placeholder: 'WEB.EXTERNAL-URL',
  }),
  'web.route-prefix': optionalText({ help: 'Prefix for all HTTP routes. Defaults to the path of --web.external-url.' }),
  'web.get-concurrency': integer(0, {
    help: 'Maximum number of concurrent GET requests. 0 or less means the number of CPUs, but at least 8.',
  }),
  'web.timeout': duration('0', 0, { help: 'Timeout for HTTP requests. 0 or less means no timeout.' }),
  'web.cors.origin': optionalText({
    help: 'Anchored regular expression for the origins whose pages may call the API. By default, none may.',
  }),
};

const CONNECT_FLAGS = {
  'api.connect.unary-concurrency': integer(0, { help: 'Maximum number of concurrent calls.', ignored: NO_CONNECT }),
  'api.connect.stream-concurrency': integer(0, { help: 'Maximum number of concurrent streams.', ignored: NO_CONNECT }),
  'api.connect.unary-timeout': duration('0', 0, { help: 'Timeout for calls.', ignored: NO_CONNECT }),
  'api.connect.stream-idle-timeout': duration('0', 0, { help: 'Timeout for idle streams.', ignored: NO_CONNECT }),
  'api.connect.stream-lifetime': duration('0', 0, { help: 'Maximum age of a stream.', ignored: NO_CONNECT }),
  'api.connect.read-max-bytes': integer(0, { help: 'Maximum size of a received message.', ignored: NO_CONNECT }),
  'api.connect.send-max-bytes': integer(0, { help: 'Maximum size of a sent message.', ignored: NO_CONNECT }),
  'api.connect.max-request-body-bytes': integer(0, { help: 'Maximum size of a request body.', ignored: NO_CONNECT }),
};

const MEMORY_FLAGS = {
  'auto-gomemlimit': toggle({ help: 'Derive a memory limit from the available memory.', ignored: NO_GO }),
  'auto-gomemlimit.ratio': decimal(0.9, { help: 'Fraction of the available memory to use.', ignored: NO_GO }),
  'auto-gomemlimit.refresh-interval': duration('0s', 0, {
    help: 'Interval between checks of the available memory.',
    ignored: NO_GO,
  }),
};

const CLUSTER_FLAGS = {
  'cluster.listen-address': text('0.0.0.0:9094', {
    help: 'Address shown in the peer list unless --cluster.advertise-address is set. If it is given, or --cluster.peer or --cluster.advertise-address, peers can ask there whether they share this instance’s log. An empty value disables clustering.',
  }),
  'cluster.advertise-address': text('', {
    help: 'Address of this instance in the peer list.',
    placeholder: 'CLUSTER.ADVERTISE-ADDRESS',
  }),
  'cluster.peer-name': text('', {
    help: 'Name of this instance, which should be stable across restarts. By default it is derived from the address.',
  }),
  'cluster.peer': texts(undefined, {
    help: 'Other instances. This is optional, because instances with the same log and cluster label form a cluster. The start is refused if one of these answers that it runs on another log.',
    placeholder: 'CLUSTER.PEER',
  }),
  'cluster.peer-timeout': duration('5s', DEFAULTS.peerTimeoutMs, {
    help: 'Additional time that each instance waits after the previous one before it checks whether to send a notification.',
  }),
  'cluster.settle-timeout': duration('1m0s', DEFAULTS.settleTimeoutMs, {
    help: 'Maximum time to wait for the log to be read before sending notifications. The wait ends early if the log does not answer for 5s.',
  }),
  'cluster.label': text('', { help: 'Name of the cluster. Instances with the same log and label form a cluster.' }),
};

const GOSSIP_FLAGS = {
  'cluster.peers-resolve-timeout': duration('15s', 15 * SECOND_MS, {
    help: 'Timeout for resolving peers.',
    ignored: NO_GOSSIP,
  }),
  'cluster.gossip-interval': duration('200ms', 200, { help: 'Interval between gossip messages.', ignored: NO_GOSSIP }),
  'cluster.pushpull-interval': duration('1m0s', MINUTE_MS, {
    help: 'Interval between full state syncs.',
    ignored: NO_GOSSIP,
  }),
  'cluster.tcp-timeout': duration('10s', 10 * SECOND_MS, {
    help: 'Timeout for stream connections to peers.',
    ignored: NO_GOSSIP,
  }),
  'cluster.probe-timeout': duration('500ms', 500, { help: 'Timeout for probing a peer.', ignored: NO_GOSSIP }),
  'cluster.probe-interval': duration('1s', SECOND_MS, { help: 'Interval between peer probes.', ignored: NO_GOSSIP }),
  'cluster.reconnect-interval': duration('10s', 10 * SECOND_MS, {
    help: 'Interval between attempts to reconnect to a lost peer.',
    ignored: NO_GOSSIP,
  }),
  'cluster.reconnect-timeout': duration('6h0m0s', 6 * HOUR_MS, {
    help: 'Maximum time to keep reconnecting to a lost peer.',
    ignored: NO_GOSSIP,
  }),
  'cluster.tls-config': text('', {
    help: 'TLS configuration for connections between peers.',
    ignored: `${NO_GOSSIP} TLS for the log is set in the Tandem configuration.`,
  }),
  'cluster.allow-insecure-public-advertise-address-discovery': toggle({
    help: 'Allow advertising a discovered public address.',
    ignored: NO_GOSSIP,
  }),
};

const PROCESS_FLAGS = {
  'enable-feature': text('', {
    help: 'Comma-separated features to enable: classic-mode, utf8-strict-mode, receiver-name-in-metrics, alert-names-in-metrics, group-key-in-metrics. These have no effect: event-recorder, auto-gomemlimit, muted-alerts-in-nflog.',
  }),
  'log.level': word('log level', ['debug', 'info', 'warn', 'error'], {
    fallback: 'info',
    help: 'Minimum severity of log messages: debug, info, warn or error.',
  }),
  'log.format': word('log format', ['logfmt', 'json'], {
    fallback: 'logfmt',
    help: 'Format of log messages: logfmt or json.',
  }),
  'tandem.config-file': optionalText({
    help: 'Tandem configuration file, for the log settings and the alerts section. Its keys are also available as flags, such as --tandem.stream.driver=kafka.',
    placeholder: 'FILE',
  }),
};

/**
 * The flags of Alertmanager 0.35, plus `--tandem.config-file`. The defaults are Alertmanager's, except that the peer
 * timeout is shorter because claims in the log prevent duplicate notifications.
 */
export const ALERT_FLAGS = {
  ...STORAGE_FLAGS,
  ...LIMIT_FLAGS,
  ...WEB_FLAGS,
  ...CONNECT_FLAGS,
  ...MEMORY_FLAGS,
  ...CLUSTER_FLAGS,
  ...GOSSIP_FLAGS,
  ...PROCESS_FLAGS,
};

export type AlertFlags = FlagValues<typeof ALERT_FLAGS>;

export type AlertsCommandLine = ParsedFlags<typeof ALERT_FLAGS>;
