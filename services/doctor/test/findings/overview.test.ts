import { expect, test } from '@jest/globals';
import { instanceOf, type MetricFields, NOW_MS } from '@tandem/admin/test/reports';
import type { InstanceReport } from '@tandem/records';

import type { DoctorConfig } from '../../src/config.ts';
import type { Facts } from '../../src/findings/facts.ts';
import { judgeOverview } from '../../src/findings/overview.ts';
import { configFromText } from '../config.ts';

const labels = { target: 'store' };
const FLOWING: MetricFields = {
  tandem_ingest_samples_total: [{ perSecond: 190, quiet: 1 }],
  tandem_ingest_histograms_total: [{ perSecond: 10, quiet: 9 }],
  tandem_dedup_received_samples_total: [{ perSecond: 200, quiet: 1 }],
  tandem_dedup_emitted_samples_total: [{ perSecond: 100, quiet: 1 }],
  tandem_dedup_dropped_samples_total: [{ labels: { reason: 'standby' }, quiet: 1 }],
  tandem_dedup_lag_seconds: [{ value: 0 }, { value: 0.5 }],
  tandem_dedup_lease_store_up: [{ value: 1 }],
  tandem_forward_claimed_partitions: [{ labels }],
  tandem_forward_samples_total: [{ labels, perSecond: 100, quiet: 1 }],
  tandem_forward_lag_seconds: [{ labels, value: 0 }],
};
const STOPPED: MetricFields = {
  tandem_forward_samples_total: [{ labels, perSecond: 70, quiet: 20 }],
  tandem_forward_lag_seconds: [{ labels, value: 20 }],
};
const UNHEARD: MetricFields = { tandem_ingest_samples_total: [], tandem_ingest_histograms_total: [] };
const NO_SENDERS = { senders: { clusters: 0, replicas: 0, failoversIn24h: 0 } };
const SILENT_PAIR = {
  pairFindings: [{ health: 'failing', problem: 'Cluster c has gone silent.', remedy: 'r' }],
} as const;
function configWith(names: readonly string[], rollup = {}): DoctorConfig {
  const targets = names.map((name) => ({ name, url: `http://${name}` }));
  const dedup = { cluster_label: 'c', replica_label: 'r' };
  return configFromText(JSON.stringify({ forward: { targets }, dedup, rollup }));
}
const CONFIG = configWith(['store']);
const ONLY_RULES = configWith([], { rule_files: ['rules.yml'] });
const UNUSABLE = { problem: { kind: 'unusable', message: 'm' } } as const;
const WELL = 'ok: All is well: samples arrive, and 1 store keeps up.';

const running = (metrics: MetricFields, fields: Partial<InstanceReport> = {}): Partial<Facts> => ({
  instances: [instanceOf({ ...FLOWING, ...metrics }, fields)],
});
const lately = (more: Record<string, string>, quiet = 10) => [{ labels: { ...labels, ...more }, quiet }];

const doubtful = (doubt: string, ...names: readonly string[]): MetricFields => ({
  tandem_ingest_doubtful_names: names.map((cluster) => ({ labels: { user: 't', cluster, doubt }, value: 1 })),
});
const firing = (counts: Partial<Facts['alerts']>): Partial<Facts> => ({
  alerts: { firing: 1, silenced: 0, acknowledged: 0, worst: null, isCritical: false, ...counts },
});

const lost = (value: number, accuracy: string, oldest: string, newest: string): MetricFields => ({
  tandem_forward_retention_loss: [{ labels: { ...labels, accuracy, oldest, newest }, value }],
});
const failure = (reason: string, detail = 'the answer'): MetricFields => ({
  tandem_forward_failure: [{ labels: { ...labels, reason, detail } }],
});
const NOTHING_TAKEN: MetricFields = { tandem_forward_samples_total: [{ labels, value: 0 }] };
const dropped = (reason: string): MetricFields => ({
  tandem_forward_dropped_samples_total: lately({ reason }),
  tandem_forward_refusal: [{ labels: { ...labels, detail: 'HTTP 400: no such tenant' } }],
});
const LOSING: MetricFields = {
  ...lost(1200, 'exact', '10:00', '10:20'),
  tandem_forward_retention_used_ratio: [{ labels, value: 1.1 }],
  tandem_forward_lost_to_retention_records_total: lately({}),
};

const behind = (seconds: number, keys: string): Partial<Facts> => ({
  ...running({ tandem_forward_lag_seconds: [{ labels, value: seconds }] }),
  config: configFromText(`forward: { targets: [{ name: store, ${keys} }] }`),
});
const AZURE = 'url: "http://proxy/dataCollectionRules/dcr-1/streams/Microsoft-PrometheusMetrics/api/v1/write"';
const AMAZON = 'url: "http://proxy/workspaces/ws-1/api/v1/remote_write"';
const AZURE_GAP =
  'failing: Store store will have a gap: Azure Monitor takes no samples older than 20 minutes, and it is further behind (and 1 more finding).';

function judge(facts: Partial<Facts>) {
  return judgeOverview({
    instances: [instanceOf(FLOWING)],
    problem: null,
    recent: () => [1, 2],
    pairFindings: [],
    errors: {},
    config: CONFIG,
    servesIngest: true,
    diskFindings: [],
    log: { driver: 'kafka', partitions: 8 },
    senders: { clusters: 1, replicas: 2, failoversIn24h: 0 },
    alerts: null,
    ...facts,
  });
}

// prettier-ignore
const CASES: readonly (readonly [name: string, facts: Partial<Facts>, verdict: string])[] = [
  ['a stream that flows', {}, WELL],
  ['critical alerts', firing({ firing: 3, worst: { health: 'failing', count: 2, names: 'A, B' }, isCritical: true }), 'failing: 2 critical alerts fire (A, B), and 1 other. The stream is well: samples arrive, and 1 store keeps up.'],
  ['a warning', firing({ worst: { health: 'warning', count: 1, names: 'A' } }), 'warning: 1 warning fires (A). The stream is well: samples arrive, and 1 store keeps up.'],
  ['a dead man’s switch', firing({ worst: { health: 'idle', count: 1, names: 'Watchdog' } }), 'ok: 1 alert fires (Watchdog). The stream is well: samples arrive, and 1 store keeps up.'],
  ['a critical alert that somebody has', firing({ acknowledged: 1, isCritical: true }), 'warning: 1 alert fires, and is acknowledged. The stream is well: samples arrive, and 1 store keeps up.'],
  ['only silenced alerts', firing({ firing: 0, silenced: 2 }), WELL],
  ['an alert beside a finding', { ...SILENT_PAIR, ...firing({ worst: { health: 'warning', count: 1, names: 'A' } }) }, 'failing: Cluster c has gone silent. 1 warning fires (A).'],
  ['a dead store and a small disk', { ...running({ ...STOPPED, tandem_log_bridgeable_outage_seconds: [{ value: 4400 }] }) }, 'failing: Store store has stopped. The log lasts for about 70 more minutes.'],
  ['no store', { ...running({ tandem_forward_claimed_partitions: [] }), config: configWith([]) }, 'warning: No store is configured, so samples go nowhere.'],
  ['rules in place of a store', { ...running({ tandem_forward_claimed_partitions: [] }, { services: ['ingest', 'dedup', 'rollup'] }), config: ONLY_RULES }, 'ok: All is well: samples arrive, and rules are evaluated.'],
  ['senders of which none is a pair', running({ tandem_dedup_dropped_samples_total: [] }), 'idle: Samples arrive. Not checked yet: that a pair is deduplicated.'],
  ['a store that has not answered yet', running(NOTHING_TAKEN), 'idle: Samples arrive. Not checked yet: that samples reach store.'],
  ['a store that refuses every sample', running({ ...NOTHING_TAKEN, ...dropped('refused') }), 'failing: Store store takes nothing: it refuses every sample.'],
  ['a store that refuses every request without a count', running({ ...NOTHING_TAKEN, ...dropped('refused'), tandem_forward_unconfirmed_samples_total: lately({}) }), 'failing: Store store has refused every request, and may have taken nothing.'],
  ['relabeling that leaves nothing', running({ ...NOTHING_TAKEN, ...dropped('relabeled') }), 'warning: Store store has got no sample yet, because its write_relabel_configs have left out all of them.'],
  ['an age limit', running(dropped('too-old')), 'failing: Samples for store were dropped: they were too old.'],
  ['too many clusters', running({ tandem_dedup_dropped_samples_total: lately({ reason: 'too-many-clusters' }) }), 'failing: Dedup drops samples because of a limit (too-many-clusters).'],
  ['samples that rules pass over', running({ tandem_rollup_taken_back_samples_total: lately({}) }), 'warning: Rules pass over samples that were stamped for the future, while a clock was ahead.'],
  ['samples out of order', running({ tandem_dedup_dropped_samples_total: lately({ reason: 'out-of-order' }) }), 'warning: Dedup drops samples that are older than the newest of their series.'],
  ['requests that are repeated', running({ tandem_ingest_refused_requests_total: lately({ reason: 'overloaded' }) }), 'warning: Senders had to repeat requests (overloaded).'],
  ['a first start', { ...running(UNHEARD, { startedAtMs: NOW_MS - 5000 }), ...NO_SENDERS }, 'idle: Tandem is running, and waits for samples.'],
  ['a first start that nobody sends to', { ...running(UNHEARD), ...NO_SENDERS }, 'warning: No sender has been heard since ingest started.'],
  ['a restart that nobody sends to', running(UNHEARD), 'failing: No sender has been heard since ingest started.'],
  ['senders that a full log has refused', running({ ...UNHEARD, tandem_ingest_refused_requests_total: [{ labels: { reason: 'log-full' }, quiet: 20 }] }), 'failing: No sample has been accepted for over two minutes, because the log has refused them.'],
  ['senders that stop', { ...running({ ...UNHEARD, tandem_ingest_samples_total: [{ quiet: 120 }] }), ...SILENT_PAIR }, 'failing: No sender has been heard for over two minutes.'],
  ['one cluster that stops', SILENT_PAIR, 'failing: Cluster c has gone silent.'],
  ['no dedup', { ...running({}, { services: ['ingest', 'forward'] }), ...SILENT_PAIR }, 'failing: No instance of dedup is running, so nothing new reaches the stores.'],
  ['no forward for two stores', { ...running({ tandem_forward_claimed_partitions: [] }, { services: ['ingest', 'dedup'] }), config: configWith(['a', 'b']) }, 'failing: No instance of forward is running, so no store receives samples.'],
  ['rules without rollup', { config: ONLY_RULES }, 'failing: No instance of rollup is running, so no rules are evaluated.'],
  ['a crash of everything', { instances: [{ ...instanceOf(FLOWING), isSilent: true }] }, 'failing: Tandem is not running, so no samples are accepted or forwarded (and 1 more finding).'],
  ['a crash of one of two', { instances: [instanceOf(FLOWING), { ...instanceOf(STOPPED, { url: 'http://two' }), isSilent: true }] }, 'warning: http://two has stopped reporting.'],
  ['a sender at the wrong port', running({ tandem_http_requests_not_admitted_total: [{ labels: { route: '/api/v1/write', status: '403' }, quiet: 1 }] }), 'failing: Remote writes were not admitted (403), so their samples do not arrive.'],
  ['alerts without a password', running({ tandem_http_refused_alert_posts_total: lately({ status: '401' }) }), 'failing: Posts of alerts were refused (401), so nobody is notified of them.'],
  ['a browser that is asked for its password', running({ tandem_http_requests_not_admitted_total: [{ labels: { route: '/', status: '401' }, quiet: 1 }] }), WELL],
  ['an instance that is not ready', running({}, { notReady: ['kafka: denied'] }), 'warning: http://one:9460 is not ready.'],
  ['a task that keeps failing', running({ tandem_task_trouble: [{ labels: { task: 'layout', state: 'failing', error: 'no topic' }, value: 1 }] }), 'warning: Background tasks keep failing.'],
  ['a rule over the memory budget', running({ tandem_memory_over_budget: [{ labels: { kind: 'rule', name: 'a:b', tenant: 't', cluster: 'shop', label: 'path' }, value: 1 }] }), 'failing: The label path has too many values in cluster shop of tenant t for the memory budget, so these rules fail: a:b.'],
  ['an alert over the memory budget', running({ tandem_memory_over_budget: [{ labels: { kind: 'alert', name: 'Errors', tenant: 't', cluster: '', label: 'path' }, value: 1 }] }), 'failing: The label path has too many values in tenant t for the memory budget, so new alerts of these names are dropped: Errors.'],
  ['an aggregate over the memory budget', running({ tandem_memory_over_budget: [{ labels: { kind: 'aggregate', name: 'm', tenant: 't', cluster: '', label: '' }, value: 1 }] }), 'warning: There are too many series in tenant t for the memory budget, so these metrics are sent raw: m.'],
  ['a death for lack of memory', running({ tandem_memory_budget_halvings: [{ value: 1 }] }), 'warning: A process or one of its threads has run out of memory, and now runs with a smaller memory budget.'],
  ['a broken task', running({ tandem_task_trouble: [{ labels: { task: 'layout', state: 'broken', error: 'a bug' }, value: 1 }] }), 'failing: A task that samples or pages depend on is broken.'],
  ['dedup behind', running({ tandem_dedup_lag_seconds: [{ value: 60 }] }), 'warning: Dedup is behind.'],
  ['dedup stopped', running({ tandem_dedup_lag_seconds: [{ value: 15 }], tandem_dedup_received_samples_total: [{ quiet: 15 }] }), 'failing: Dedup has stopped.'],
  ['rollup behind', running({ tandem_rollup_lag_seconds: [{ value: 90 }], tandem_rollup_selected_samples_total: [{ quiet: 1 }] }, { services: ['ingest', 'dedup', 'forward', 'rollup'] }), 'warning: Rollup is behind.'],
  ['rollup at work on a backlog', running({ tandem_rollup_lag_seconds: [{ value: 20 }], tandem_rollup_selected_samples_total: [{ quiet: 20 }], tandem_rollup_rule_group_iterations_total: [{ quiet: 1 }] }, { services: ['ingest', 'dedup', 'forward', 'rollup'] }), WELL],
  ['rollup stopped', running({ tandem_rollup_lag_seconds: [{ value: 20 }], tandem_rollup_selected_samples_total: [{ quiet: 20 }], tandem_rollup_rule_group_iterations_total: [{ quiet: 20 }] }, { services: ['ingest', 'dedup', 'forward', 'rollup'] }), 'failing: Rollup has stopped.'],
  ['a store with nothing to send', running({ tandem_forward_samples_total: [{ labels, quiet: 500 }] }), WELL],
  ['a store that stops', running({ ...STOPPED, tandem_forward_retries_total: [...lately({ reason: 'timeout' }, 50), ...lately({ reason: 'network' })] }), 'failing: Store store has stopped: it cannot be reached. The log lasts for about 6 more hours.'],
  ['a backlog just after a start', running({ ...STOPPED, tandem_forward_samples_total: [] }, { startedAtMs: NOW_MS - 3000 }), 'idle: Samples arrive. Not checked yet: that samples reach store.'],
  ['a store that stops without a retry', running({ ...STOPPED, tandem_forward_retries_total: lately({ reason: 'network' }, 3000) }), 'failing: Store store has stopped. The log lasts for about 6 more hours.'],
  ['a store that throttles', running({ tandem_forward_lag_seconds: [{ labels, value: 61 }], tandem_forward_retries_total: lately({ reason: 'throttled' }) }), 'warning: Store store is behind: it asks Tandem to slow down.'],
  ['a path that swallows samples', behind(0, 'url: "http://vm/api/v1/import"'), 'failing: The samples for store are probably lost: /api/v1/import is VictoriaMetrics’ import of other formats, and takes no remote write; a store may answer there with success, and keep nothing.'],
  ['two names for one store', running({ tandem_forward_target_id: ['store', 'west'].map((target) => ({ labels: { target, id: 'store' } })) }), 'warning: The stores store, west have the same URL and settings, so they count as one, and share its samples.'],
  ['a broken store, before it lags', running(failure('misconfigured')), 'failing: Store store is broken: it takes no samples at this URL.'],
  ['a store that denies one tenant', running(failure('not-accepted', '403 (tenant shop)')), 'failing: Store store is broken for tenant shop: it does not accept the requests.'],
  ['a store that denies access', running({ ...STOPPED, ...failure('not-accepted') }), 'failing: Store store is broken: it does not accept the requests. The log lasts for about 6 more hours.'],
  ['Azure Monitor without a lag', behind(0, AZURE), WELL],
  ['Azure Monitor beyond its limit', behind(1201, AZURE), AZURE_GAP],
  ['a store with a token for Azure Monitor', behind(1201, 'url: "http://s", azuread: { sdk: {} }'), AZURE_GAP],
  ['a store with a token of another scope', behind(9000, 'url: "http://s", azuread: { sdk: {}, scope: own }'), 'warning: Store store is behind.'],
  ['Amazon within its limit', behind(3600, AMAZON), 'warning: Store store is behind.'],
  ['Amazon beyond its limit', behind(3601, AMAZON), 'failing: Store store will have a gap: Amazon takes no samples older than an hour, and it is further behind (and 1 more finding).'],
  ['a short outage', running(failure('network')), WELL],
  ['retention nearly used', running({ tandem_forward_retention_used_ratio: [{ labels, value: 0.75 }] }), 'failing: Retention is about to remove samples that have not reached store.'],
  ['loss to retention', running({ tandem_dedup_lost_to_retention_records_total: [{ quiet: 1 }] }), 'failing: Retention has removed samples before they were read.'],
  ['a store that loses samples', running(LOSING), 'failing: Retention has removed samples that had not reached store.'],
  ['a loss that could not be counted', running({ tandem_forward_lost_to_retention_records_total: lately({}) }), 'failing: Retention has removed samples before they were read.'],
  ['rejects', running({ tandem_forward_dropped_samples_total: lately({ reason: 'refused' }) }), 'failing: Samples for store were dropped: it has refused them.'],
  ['a label that names no tenant', running({ tandem_forward_dropped_samples_total: lately({ reason: 'invalid-tenant' }) }), 'failing: Samples for store were dropped: their label names no valid tenant.'],
  ['too many tenants', running({ tandem_forward_dropped_samples_total: lately({ reason: 'tenant-limit' }) }), 'failing: Samples for store were dropped: their label names more tenants than tenant_from.max_tenants allows.'],
  ['partial refusals', running({ tandem_forward_unconfirmed_samples_total: lately({}) }), 'warning: Samples for store may be missing, because requests were refused in part.'],
  ['old rejects', running({ tandem_forward_dropped_samples_total: lately({ reason: 'refused' }, 300) }), WELL],
  ['relabeling', running({ tandem_forward_dropped_samples_total: lately({ reason: 'relabeled' }) }), WELL],
  ['rejects of dedup', running({ tandem_dedup_rejected_records_total: lately({ reason: 'unreadable' }) }), 'failing: Dedup has rejected records (unreadable).'],
  ['refused requests', running({ tandem_ingest_refused_requests_total: lately({ reason: 'too-large' }) }), 'failing: Ingest has refused requests or samples (too-large).'],
  ['a full disk', running({ tandem_ingest_refused_requests_total: lately({ reason: 'log-full' }) }), 'failing: Ingest cannot append to the log (log-full).'],
  ['a disk that is known to be full', running({ tandem_log_disk_full: [{ labels: { path: '/data' }, value: 1 }] }), 'failing: The disk of /data is full, so samples wait at their senders.'],
  ['a log that is full of a backlog', running({ tandem_log_disk_full: [{ labels: { path: '/data' }, value: 1 }], tandem_log_waits_for: [{ labels: { consumers: 'forward to store' } }] }), 'failing: The log in /data is full and waits for forward to store, so samples wait at their senders.'],
  ['room for a short outage', running({ tandem_log_bridgeable_outage_seconds: [{ value: 3599 }] }), 'warning: The log has room for less than an hour of samples that no store takes.'],
  ['room for an hour', running({ tandem_log_bridgeable_outage_seconds: [{ value: 3600 }] }), WELL],
  ['history freed for space', running({ tandem_log_freed_needed_bytes_total: [{ quiet: 1 }] }), 'warning: The log is so short of space that it frees rejects, or the history of samples, notifications and commands.'],
  ['a store that is being read', running({ tandem_rollup_store_wait: [{ labels: { store: 'http://vm', problem: '' }, value: 1 }] }), 'warning: Rules with a range or an offset wait for their past from the store http://vm.'],
  ['a store that cannot be read', running({ tandem_rollup_store_wait: [{ labels: { store: 'http://vm', problem: 'it answered 401' }, value: 1 }] }), 'warning: Rules cannot get their past from the store http://vm: it answered 401.'],
  ['long windows that were trimmed', running({ tandem_rollup_long_window_trimmed_seconds: [{ value: 1800 }] }), 'warning: The long windows of rules do not fit the log, so they have lost their oldest samples.'],
  ['a store that loses samples to damage', running({ ...LOSING, tandem_log_damaged_ranges: [{ value: 1 }] }), 'failing: Damage to the log, or retention, has removed samples that had not reached store.'],
  ['loss to damage', running({ tandem_dedup_lost_to_retention_records_total: [{ quiet: 1 }], tandem_log_damaged_ranges: [{ value: 1 }] }), 'failing: Damage to the log, or retention, has removed samples before they were read.'],
  ['a disk that has room again', running({ tandem_log_disk_full: [{ labels: { path: '/data' }, value: 0 }] }), WELL],
  ['writes to a wrong path', running({ tandem_http_misdirected_writes_total: lately({ reason: 'unknown-path' }) }), 'failing: Remote writes go to a wrong path or service, and their samples are lost (unknown-path).'],
  ['a wrong scheme', running({ tandem_http_client_errors_total: lately({ reason: 'http-to-tls-port' }) }), 'warning: A client uses the wrong scheme (http-to-tls-port). If it is a sender, its samples do not arrive.'],
  ['a client that refuses the certificate', running({ tandem_http_certificate_refused_by: [{ labels: { address: '10.0.0.7' }, value: 1 }] }), 'warning: A client refuses Tandem’s certificate (10.0.0.7). If it is a sender, its samples and alerts do not arrive.'],
  ['a client whose certificate is refused', running({ tandem_http_client_errors_total: lately({ reason: 'certificate' }) }), 'warning: Tandem refuses a client’s certificate. If it is a sender, its samples and alerts do not arrive.'],
  ['a slow client', running({ tandem_http_client_errors_total: lately({ reason: 'timeout' }) }), WELL],
  ['a cluster that explodes', running({ tandem_dedup_sudden_growth_series: [{ labels: { user: 't', cluster: 'eu' }, value: 9000 }] }), 'warning: The series of cluster eu have more than doubled within an hour.'],
  ['other senders that explode', running({ tandem_dedup_sudden_growth_series: [{ labels: { user: 't', cluster: '' }, value: 9000 }] }), 'warning: The series of senders of t that are no pair have more than doubled within an hour.'],
  ['mixed names', running(doubtful('mixed', 'db', 'prod')), WELL],
  ['mixed names under rules for each cluster', { ...running(doubtful('mixed', 'db', 'prod')), config: configWith(['store'], { per_cluster: { groups: ['g'] } }) }, 'warning: Requests mix several names (db, prod), and rules run for each. Are they all clusters, or are some only labels of scrape targets?'],
  ['a sender that is not listed', running(doubtful('unlisted', 'edge')), 'warning: dedup.names.clusters lacks edge, which no listed cluster seems to send. Nobody is paged if such a name falls silent.'],
  ['a limit of series that is near', running({ tandem_ingest_series_limit_used_ratio: [{ labels: { user: 't', cluster: '' }, value: 0.8 }] }), 'warning: Tenant t or one of its clusters is near its limit of series, or has reached it.'],
  ['a rule that removes an HA label', running({ tandem_ingest_relabel_unpaired_requests_total: lately({ label: 'cluster' }) }), 'failing: ingest.relabel_configs remove the label cluster, so pairs are not deduplicated.'],
  ['Redis away', running({ tandem_dedup_lease_store_up: [{ value: 0 }] }), 'warning: The lease store does not answer.'],
  ['a slow broker', running({ tandem_log_broker_write_seconds: [{ labels: { broker: 'a:9092' }, value: 0.099 }, { labels: { broker: 'b:9092' }, value: 0.1 }] }), 'warning: A broker is slow or far away (b:9092), which delays samples and limits what a partition carries.'],
  ['a quota', running({ tandem_log_throttled_seconds_total: lately({ requests: 'produce' }) }), 'warning: Kafka throttles Tandem’s requests (produce), because a quota is used up.'],
  ['a topic that was made anew', running({ tandem_log_replaced_topics_total: lately({}) }), 'failing: A topic was deleted and created again, so what it held is lost, with any undelivered samples.'],
  ['metrics that are sent raw', running({ tandem_forward_aggregate_raw_metrics: ['b', '', 'a'].map((metric) => ({ labels: { target: 'vm', reason: 'slow', metric }, value: 1 })) }), 'warning: Store vm gets a metric raw if it has samples less often than every two minutes: a, b and others.'],
  ['aggregates that are late', running({ tandem_forward_aggregate_lag_seconds: [{ labels: { target: 'vm' }, value: 200 }] }), 'failing: The aggregates of vm are over three minutes behind.'],
  ['totals that begin anew', running({ tandem_forward_aggregate_restarts_total: lately({ target: 'vm' }) }), 'warning: The totals of vm have begun anew, so they lack the growth of about a scrape.'],
  ['expired offsets', running({ tandem_log_expired_positions_total: lately({ group: 'g' }) }), 'warning: Kafka had deleted the offsets of g, so Tandem has resumed from its copy of them.'],
  ['rules that fail', running({ tandem_rollup_rule_evaluation_failures_total: ['a', 'b', 'c', 'd', 'e'].flatMap((group) => lately({ rule_group: group })) }), 'warning: Rules have failed in a, b, c and 2 more.'],
  ['alerts that were over in a catch-up', running({ tandem_rollup_alerts_over_in_catch_up_total: lately({}) }), 'warning: Alerts fired and ended while the rules were behind, and paged nobody.'],
  ['missed evaluations', running({ tandem_rollup_rule_group_iterations_missed_total: lately({ rule_group: 'g' }) }), 'warning: Evaluations of g were missed.'],
  ['alerts without a destination', running({ tandem_rollup_notifications_without_destination: [{ value: 1 }] }), 'failing: Alerting rules are enabled, but their alerts have nowhere to go.'],
  ['an Alertmanager that is down', running({ tandem_rollup_notifications_failing: [{ labels: { alertmanager: 'a' }, value: 1 }, { labels: { alertmanager: 'b' }, value: 0 }] }), 'failing: Alerts from rules cannot be sent to a.'],
  ['refused alerts', running({ tandem_rollup_notifications_dropped_total: lately({ alertmanager: 'a', reason: 'refused' }) }), 'warning: Alerts from rules have not reached a (refused).'],
  ['alerting rules that are far behind', running({ tandem_rollup_alerting_group_behind_seconds: [{ labels: { rule_group: 'g' }, value: 400 }, { labels: { rule_group: 'h' }, value: 200 }] }), 'failing: The alerting rules of g are more than five minutes behind, so new alerts wait.'],
  ['a sender whose clock is far ahead', running({ tandem_ingest_senders_ahead: [{ labels: { sender: 't/eu/a' }, value: 1 }] }), 'failing: The samples of t/eu/a are over ten minutes ahead, so rules do not see them.'],
  ['rules in the future', running({ tandem_rollup_ahead_seconds: [{ labels: {}, value: 3600 }] }), 'failing: Rules stand still, because they have been evaluated for a time that has not come.'],
  ['rules without a cluster', running({ tandem_rollup_incomplete_evaluations_total: lately({ tenant: 't', cluster: 'eu' }) }), 'warning: Rules were evaluated without samples of eu, so their results may be wrong.'],
  ['rules without results', running({ tandem_rollup_rule_evaluations_lost_total: lately({ rule_group: 'a.yml;g' }) }), 'warning: Rules of a.yml;g have no results, because the log has lost samples that they read.'],
  ['rules without other senders', running({ tandem_rollup_incomplete_evaluations_total: lately({ tenant: 't', cluster: '' }) }), 'warning: Rules were evaluated without samples of senders of t that are no pair.'],
  ['a rule that the senders keep', running({ tandem_rollup_withheld_samples_total: lately({ rule_group: 'g', metric: 'cluster:x:sum' }) }), 'warning: Senders also record cluster:x:sum, so stores get their series and not Tandem’s.'],
  ['failed notifications', running({ alertmanager_notifications_failed_total: lately({ integration: 'slack' }) }), 'failing: Notifications by slack have failed.'],
  ['a revoked token', running({ tandem_alerts_failing_notifications: [{ labels: { receiver: 'team', integration: 'slack', reason: 'authError' }, value: 1 }], alertmanager_notifications_failed_total: lately({ integration: 'slack' }) }), 'failing: Notifications to team by slack fail (authError).'],
  ['keys that wait for a restart', running({ tandem_config_awaiting_restart: ['d', 'c', 'b', 'a'].map((key) => ({ labels: { key } })) }), 'warning: A reload has changed a, b, c, d, which take effect only after a restart.'],
  ['relabeling that drops some', running({ tandem_ingest_relabel_dropped_samples_total: lately({}) }), WELL],
  ['relabeling that drops all', { ...running({ ...UNHEARD, tandem_ingest_relabel_dropped_samples_total: lately({}) }), ...SILENT_PAIR }, 'failing: Samples arrive, but ingest.relabel_configs drop all of them.'],
  ['a start on the last good files', running({ tandem_config_refused_at_start: [{ value: 1, labels: { files: 'rules', runs: 'last-good' } }] }), 'failing: The files of rules were invalid at the start, so their last good version runs.'],
  ['a start without a service', running({ tandem_config_refused_at_start: [{ value: 1, labels: { files: 'alerts', runs: 'nothing' } }] }), 'failing: Tandem runs without alerts, whose files were invalid at its start.'],
  ['a refused start, which also counts as a failed reload', running({ tandem_config_refused_at_start: [{ labels: { files: 'alerts', runs: 'nothing' } }], tandem_config_last_reload_successful: [{ value: 0 }] }), 'failing: Tandem runs without alerts, whose files were invalid at its start.'],
  ['a failed reload', running({ tandem_config_last_reload_successful: [{ value: 0 }] }), 'warning: The last reload failed, so the files are not what runs.'],
  ['an alerts service that is away', { errors: { alerts: 'refused' } }, 'warning: The alerts cannot be counted.'],
  ['the log away', { instances: [{ ...instanceOf(FLOWING), isSilent: true }], problem: { kind: 'away', message: 'm' }, errors: { pairs: 'm' }, ...SILENT_PAIR }, 'failing: The log cannot be reached.'],
  ['tandem up without the topic', UNUSABLE, WELL],
  ['a console without the topic', { ...UNUSABLE, instances: [instanceOf({}, { services: ['console'] })] }, 'warning: The reports of the services cannot be read.'],
  ['a warning and a failure', running({ ...STOPPED, tandem_dedup_lag_seconds: [{ value: 60 }] }), 'failing: Store store has stopped (and 1 more finding). The log lasts for about 6 more hours.'],
];

test.each(CASES)('the verdict on %s', (_name, facts, expected) => {
  const { health, sentence } = judge(facts).verdict;
  expect(`${health}: ${sentence}`).toBe(expected);
});

test('an arrow has the rates of all instances and the age of the worst', () => {
  const other = instanceOf({ ...FLOWING, tandem_dedup_lag_seconds: [{ value: 3 }] }, { id: 'two' });
  expect(judge({ instances: [instanceOf(FLOWING), other] })).toMatchObject({
    ingest: { health: 'ok', samplesPerSecond: 400, ageSeconds: 1, recent: [2, 4] },
    dedup: { health: 'ok', samplesPerSecond: 400, ageSeconds: 3 },
    emittedPerSecond: 200,
    targets: [{ name: 'store', flow: { health: 'ok', samplesPerSecond: 200, ageSeconds: 0 } }],
  });
});

test('a store that stops is the only red arrow, and shows no rate', () => {
  const { ingest, dedup, targets } = judge(running(STOPPED));
  expect([ingest.health, dedup.health]).toEqual(['ok', 'ok']);
  expect(targets[0]?.flow).toMatchObject({ health: 'failing', samplesPerSecond: 0, ageSeconds: 20 });
});

test.each(['misconfigured', 'server-error'])('a store that fails as %s is red, with its own answer', (reason) => {
  expect(judge(running({ ...STOPPED, ...failure(reason) }))).toMatchObject({
    targets: [{ flow: { health: 'failing' } }],
    findings: [{ remedy: expect.stringMatching(/The error is: the answer$/u) }],
  });
});

test('a store that takes nothing is red, with its answer and a remedy for that reason alone', () => {
  const { targets, findings } = judge(running({ ...NOTHING_TAKEN, ...dropped('refused') }));
  expect(targets[0]?.flow.health).toBe('failing');
  expect(findings.map(({ remedy }) => remedy)).toEqual([
    'Remove the cause, and send them again with "tandem rejects retry". Its answer is: HTTP 400: no such tenant',
  ]);
});

test.each(['out of order sample', 'duplicate sample for timestamp', '(err-mimir-sample-out-of-order)'])(
  'a store that answers "%s" may have a second writer',
  (detail) => {
    const refusal = { tandem_forward_refusal: [{ labels: { ...labels, detail } }] };
    const [finding] = judge(running({ ...dropped('refused'), ...refusal })).findings;
    expect(finding).toMatchObject({ health: 'failing', remedy: expect.stringContaining('a second Tandem') });
  },
);

test('a loss to retention is told in samples and times, over all instances', () => {
  expect(judge(running(LOSING)).findings[0]?.remedy).toContain('no longer has 1,200 samples, from 10:00 to 10:20.');
  const instances = [instanceOf({ ...FLOWING, ...LOSING }), instanceOf(lost(34, 'estimate', '09:50', '10:10'))];
  expect(judge({ instances }).findings[0]?.remedy).toContain('an estimated 1,234 samples, from 09:50 to 10:20.');
});

test('the first steps name an ingest that runs apart, and end with the first samples', () => {
  const first = { ...running(UNHEARD), ...NO_SENDERS };
  expect(judge(first).firstSteps).toEqual({ ingestUrl: null, clusterLabel: 'c', replicaLabel: 'r' });
  const apart = judge({ ...first, servesIngest: false });
  expect(apart.firstSteps?.ingestUrl).toBe('http://one:9460');
  const separate = judge({
    ...first,
    config: { ...CONFIG, web: { senders_listen_address: { host: '', port: 9459 } } },
  });
  expect(separate.firstSteps?.ingestUrl).toBe('http://one:9459');
  expect(judge(NO_SENDERS).firstSteps).toBeNull();
});

const FORTY_SILENT = { health: 'failing', problem: '40 clusters have gone silent.', remedy: 'r' } as const;

test.each<readonly [string, MetricFields]>([
  ['a series that ingest refuses', { tandem_ingest_dropped_samples_total: lately({ reason: 'series-limit' }) }],
  ['a series that the store refuses', dropped('refused')],
  ['samples over an age limit', dropped('too-old')],
  ['a record that dedup rejects', { tandem_dedup_rejected_records_total: lately({ reason: 'unreadable' }) }],
])('silent clusters come before %s', (_name, metrics) => {
  const { verdict } = judge({ ...running(metrics), pairFindings: [FORTY_SILENT] });
  expect(verdict.sentence).toBe('40 clusters have gone silent (and 1 more finding).');
});

test.each<readonly [string, MetricFields]>([
  ['a store that has stopped', STOPPED],
  ['a store that refuses everything', { ...NOTHING_TAKEN, ...dropped('refused') }],
  ['a store for which everything is too old', { ...NOTHING_TAKEN, ...dropped('too-old') }],
  ['misdirected writes, which can be their cause', { tandem_http_misdirected_writes_total: lately({ reason: 'x' }) }],
])('silent clusters come after %s', (_name, metrics) => {
  expect(judge({ ...running(metrics), pairFindings: [FORTY_SILENT] }).findings.slice(1)).toEqual([FORTY_SILENT]);
});

test('a refused series comes after lost pages, and before the gaps of the last day and any warning', () => {
  const { findings } = judge({
    ...running({
      ...dropped('refused'),
      tandem_dedup_lag_seconds: [{ value: 60 }],
      tandem_http_refused_alert_posts_total: lately({ status: '401' }),
    }),
    pairFindings: [{ health: 'failing', problem: 'Cluster c has had gaps.', remedy: 'r', isLimited: true }],
  });
  expect(findings.map(({ problem }) => problem)).toEqual([
    'Posts of alerts were refused (401), so nobody is notified of them.',
    'Samples for store were dropped: it has refused them.',
    'Cluster c has had gaps.',
    'Dedup is behind.',
  ]);
});

test.each([
  ['embedded', ['ingest', 'dedup', 'forward'], 'tandem up'],
  ['kafka', ['ingest', 'dedup', 'forward'], 'tandem up'],
  ['kafka', ['ingest'], 'tandem ingest'],
] as const)('on the %s log, the remedy for a dead process of %j is to start "%s"', (driver, services, command) => {
  const instances = [{ ...instanceOf(FLOWING, { services: [...services] }), isSilent: true }];
  const [worst] = judge({ instances, config: configFromText('{}', { driver }) }).findings;
  expect(worst?.remedy).toContain(`Start "${command}"`);
});

test('a "tandem up" that runs without its rules is to be restarted', () => {
  expect(judge({ config: ONLY_RULES }).findings[0]?.remedy).toMatch(/^Restart "tandem up"/u);
});

test('a "tandem up" that has refused its rule files is to be reloaded, and not restarted', () => {
  const refused = running({ tandem_config_refused_at_start: [{ labels: { files: 'rules', runs: 'nothing' } }] });
  const { findings } = judge({ ...refused, config: ONLY_RULES });
  expect(findings[0]?.problem).toBe('No instance of rollup is running, so no rules are evaluated.');
  expect(findings.filter(({ remedy }) => !remedy.endsWith('and reload.'))).toEqual([]);
});
