// The findings that one metric shows. The runbook has the longer remedies.
import type { InstanceSeries } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';

import type { MetricName } from '../reported-metrics.ts';
import { type Facts, grew, listed, seriesOf } from './facts.ts';
import { CHECK_DAMAGE, isDamaged, lossFindings, RAISE_RETENTION } from './targets.ts';

/** Forward warns from the same share. */
const NEAR_RETENTION = 0.75;
const NEAR_SERIES_LIMIT = 0.8;
/** A group that waits for a silent cluster is less far behind. */
const MAX_BEHIND_SECONDS = 300;

const CHECK_LATE_SENDERS =
  'Find out why the senders are silent or late. To wait longer for them, raise dedup.watermark_patience, rollup.query_offset or rollup.alerting.max_delay. This also appears if a rule reads series whose exporter sets old timestamps.';

const CHECK_RECEIVER =
  'The notification log shows the receiver and its answer. To try it, run "tandem check alerts FILE --send --receiver NAME".';

interface Row extends Omit<Finding, 'problem'> {
  readonly metrics: readonly MetricName[];
  /** Selects the series that show the problem. */
  readonly when: (series: InstanceSeries, facts: Facts) => boolean;
  /** Receives a function that lists the values of a label in those series. */
  readonly problem: (list: (label: string) => string) => string;
}

function hasRulesForEachCluster({ config: { rollup } }: Facts): boolean {
  const patterns = [...rollup.per_cluster.files, ...rollup.per_cluster.groups, ...rollup.kubernetes.per_cluster];
  return patterns.length > 0 || rollup.tenants.some(({ per_cluster: isPerCluster }) => isPerCluster);
}

const isZero = ({ value }: InstanceSeries): boolean => value === 0;
export const isLogError = ({ labels }: InstanceSeries): boolean => labels['reason']?.startsWith('log-') === true;
const isRecentLogError = (series: InstanceSeries): boolean => isLogError(series) && series.quietMs < 15_000;
/** Senders repeat these requests. They drop all others that are refused, and by default also those over a rate limit. */
export const isRetried = ({ labels }: InstanceSeries): boolean =>
  ['overloaded', 'aborted', 'no-memory', 'counting-series', 'internal'].includes(labels['reason'] ?? '');
/** Senders follow a 307, and retry a 503. */
export const isDeniedWrite = ({ labels }: InstanceSeries): boolean =>
  labels['status']?.startsWith('4') === true && /\/(?:write|push|receive|v1\/metrics)$/u.test(labels['route'] ?? '');
/** Such a target has a finding of its own, with figures. */
const hasLost = ({ labels: { target } }: InstanceSeries, facts: Facts): boolean =>
  target !== undefined && lossFindings(facts, target).length > 0;

const MEND_FILES = 'Run "tandem check config" and "tandem check alerts", fix what they report, and reload.';

const LOST_RECORDS: readonly MetricName[] = [
  'tandem_dedup_lost_to_retention_records_total',
  'tandem_forward_lost_to_retention_records_total',
  'tandem_rollup_lost_to_retention_records_total',
];

const ROWS: readonly Row[] = [
  {
    metrics: ['tandem_http_misdirected_writes_total'],
    when: grew,
    health: 'failing',
    problem: (list) => `Remote writes go to a wrong path or service, and their samples are lost (${list('reason')}).`,
    remedy:
      'Send them to /api/v1/write, or OTLP to /v1/metrics, on the port of "tandem up" or "tandem ingest". Tandem’s log has the sender’s address and the path.',
  },
  {
    metrics: ['tandem_http_client_errors_total'],
    when: (series) => grew(series) && series.labels['reason']?.endsWith('-port') === true,
    health: 'warning',
    problem: (list) =>
      `A client uses the wrong scheme (${list('reason')}). If it is a sender, its samples do not arrive.`,
    remedy:
      'Begin its URL with https:// if web.config_file sets up TLS, and with http:// otherwise. This warning ends five minutes after its last attempt.',
  },
  {
    metrics: ['tandem_http_certificate_refused_by'],
    when: ({ value }) => value === 1,
    health: 'warning',
    problem: (list) =>
      `A client refuses Tandem’s certificate (${list('address')}). If it is a sender, its samples and alerts do not arrive.`,
    remedy:
      'Give it the authority in ca_file, and check that the certificate is in date and has the host name of its URL. This warning ends five minutes after its last attempt.',
  },
  {
    metrics: ['tandem_http_client_errors_total'],
    when: (series) => grew(series) && series.labels['reason'] === 'certificate',
    health: 'warning',
    problem: () => 'Tandem refuses a client’s certificate. If it is a sender, its samples and alerts do not arrive.',
    remedy:
      'Tandem’s log has its address and the cause. Check client_ca_file and client_allowed_sans in web.config_file.',
  },
  {
    metrics: ['tandem_ingest_refused_requests_total'],
    when: (series, facts) => isRecentLogError(series) && facts.config.stream.driver === 'kafka',
    health: 'failing',
    problem: (list) => `Ingest cannot append to the log (${list('reason')}).`,
    remedy:
      'Check the brokers and the topics’ settings. Prometheus retries for about two hours. This also appears when "tandem topics grow" or "renew" pauses ingestion.',
    link: '#/system',
  },
  {
    metrics: ['tandem_ingest_refused_requests_total'],
    when: (series, facts) => isRecentLogError(series) && facts.config.stream.driver === 'embedded',
    health: 'failing',
    problem: (list) => `Ingest cannot append to the log (${list('reason')}).`,
    remedy:
      'Check that the log has room, on its disk and within storage.max_size. Prometheus retries for about two hours. This also appears when "tandem topics grow" or "renew" pauses ingestion.',
    link: '#/system',
  },
  {
    metrics: ['tandem_log_trim_refused'],
    when: ({ value }) => value > 0,
    health: 'failing',
    problem: (list) =>
      `Tandem may not delete delivered samples from ${list('topic')}, so they fill the brokers’ disks.`,
    remedy:
      'Grant the right Delete on these topics. If the brokers cannot delete records, set stream.keep_backlog: false, and run "tandem topics apply --shorten".',
    link: '#/system',
  },
  {
    metrics: ['tandem_log_backlog_overdue'],
    when: ({ value }) => value > 0,
    health: 'warning',
    problem: (list) => `The backlog of ${list('consumer')} is older than the retention time, so Kafka’s topics grow.`,
    remedy: 'Bring that back or remove it from the configuration, before a broker is short of space.',
    link: '#/system',
  },
  {
    metrics: ['tandem_forward_retention_used_ratio'],
    when: (series, facts) => series.value >= NEAR_RETENTION && !hasLost(series, facts),
    health: 'failing',
    problem: (list) => `Retention is about to remove samples that have not reached ${list('target')}.`,
    remedy: `Bring the store back, or raise ${RAISE_RETENTION}.`,
    link: '#/system',
  },
  {
    metrics: LOST_RECORDS,
    when: (series, facts) => grew(series) && !hasLost(series, facts) && !isDamaged(facts),
    health: 'failing',
    problem: () => 'Retention has removed samples before they were read.',
    remedy: `Fix the cause of the lag, and raise ${RAISE_RETENTION} to cover your longest outage.`,
    link: '#/system',
  },
  {
    metrics: LOST_RECORDS,
    when: (series, facts) => grew(series) && !hasLost(series, facts) && isDamaged(facts),
    health: 'failing',
    problem: () => 'Damage to the log, or retention, has removed samples before they were read.',
    remedy: CHECK_DAMAGE,
    link: '#/system',
  },
  {
    metrics: ['tandem_dedup_dropped_samples_total'],
    when: (series) => grew(series) && series.labels['reason'] === 'too-many-clusters',
    health: 'failing',
    problem: (list) => `Dedup drops samples because of a limit (${list('reason')}).`,
    remedy:
      'Its log names the cluster. If the name is only a label of scrape targets, list it in dedup.names.labels. Otherwise raise dedup.max_clusters.',
    link: '#/pairs',
  },
  {
    metrics: ['tandem_dedup_dropped_samples_total'],
    when: (series) => grew(series) && series.labels['reason'] === 'out-of-order',
    health: 'warning',
    isLimited: true,
    problem: () => 'Dedup drops samples that are older than the newest of their series.',
    remedy: 'Look for a sender whose clock went back. If senders do this on purpose and the store accepts it, set:',
    paste: 'dedup:\n  out_of_order: pass',
    link: '#/pairs',
  },
  {
    metrics: ['tandem_dedup_rejected_records_total'],
    when: grew,
    health: 'failing',
    isLimited: true,
    problem: (list) => `Dedup has rejected records (${list('reason')}).`,
    remedy: 'Run "tandem rejects list" to see them.',
    link: '#/system',
  },
  {
    metrics: ['tandem_ingest_relabel_unpaired_requests_total'],
    when: grew,
    health: 'failing',
    problem: (list) => `ingest.relabel_configs remove the label ${list('label')}, so pairs are not deduplicated.`,
    remedy: 'Change the rule so that it keeps the label, and reload. The senders are set up correctly.',
  },
  ...[true, false].map((isPair): Row => ({
    metrics: ['tandem_dedup_sudden_growth_series'],
    when: ({ labels }) => (labels['cluster'] !== '') === isPair,
    health: 'warning',
    problem: (list) =>
      `The series of ${isPair ? `cluster ${list('cluster')}` : `senders of ${list('user')} that are no pair`} have more than doubled within an hour.`,
    remedy:
      'Run "tandem cardinality" for the label to blame, and a rule that drops it. If the growth is wanted, this ends an hour after it.',
    link: '#/pairs',
  })),
  {
    metrics: ['tandem_ingest_doubtful_names'],
    when: ({ labels }, facts) => labels['doubt'] === 'mixed' && hasRulesForEachCluster(facts),
    health: 'warning',
    problem: (list) =>
      `Requests mix several names (${list('cluster')}), and rules run for each. Are they all clusters, or are some only labels of scrape targets?`,
    remedy:
      'Rules with "absent" fire for a name that is only a label, so list those in dedup.names.labels. If a relay sends several clusters, list all clusters in dedup.names.clusters. Then restart Tandem.',
    link: '#/pairs',
  },
  {
    metrics: ['tandem_ingest_doubtful_names'],
    when: ({ labels }) => labels['doubt'] === 'unlisted',
    health: 'warning',
    problem: (list) =>
      `dedup.names.clusters lacks ${list('cluster')}, which no listed cluster seems to send. Nobody is paged if such a name falls silent.`,
    remedy: 'Add it to dedup.names.clusters if it is a cluster, or else to dedup.names.labels. Then restart Tandem.',
    link: '#/pairs',
  },
  {
    metrics: ['tandem_ingest_senders_ahead'],
    when: ({ value }) => value > 0,
    health: 'failing',
    problem: (list) => `The samples of ${list('sender')} are over ten minutes ahead, so rules do not see them.`,
    remedy:
      'Correct the sender’s clock, or Tandem’s if that is behind. The stores get these samples, and may refuse them. This ends five minutes after the last one.',
  },
  {
    metrics: ['tandem_ingest_series_limit_used_ratio'],
    when: ({ value }) => value >= NEAR_SERIES_LIMIT,
    health: 'warning',
    problem: (list) => `Tenant ${list('user')} or one of its clusters is near its limit of series, or has reached it.`,
    remedy:
      'Run "tandem cardinality" to see what has grown. Drop that with ingest.relabel_configs, or raise ingest.max_series_per_cluster or ingest.max_series_per_tenant.',
    link: '#/pairs',
  },
  {
    metrics: ['tandem_ingest_refused_requests_total', 'tandem_ingest_dropped_samples_total'],
    when: (series) => grew(series) && !isLogError(series) && !isRetried(series),
    health: 'failing',
    isLimited: true,
    problem: (list) => `Ingest has refused requests or samples (${list('reason')}).`,
    remedy: 'The sender logs Tandem’s answer, which names the problem. Fix the sender, or raise the limit.',
  },
  {
    metrics: ['tandem_http_requests_not_admitted_total'],
    when: (series) => grew(series) && series.labels['status'] === '307',
    health: 'warning',
    problem: () => 'A sender uses the main port, and is redirected to web.senders_listen_address.',
    remedy:
      'Its samples and alerts arrive only if it reaches that port under the same host name. Give it the new port. Tandem’s log has its address.',
  },
  {
    metrics: ['tandem_http_requests_not_admitted_total'],
    when: (series) => grew(series) && isDeniedWrite(series),
    health: 'failing',
    problem: (list) => `Remote writes were not admitted (${list('status')}), so their samples do not arrive.`,
    remedy:
      'The sender logs Tandem’s answer. For 401, check its password or token. For 403, check web.sending_users and ingest.credentials.',
  },
  {
    metrics: ['tandem_http_refused_alert_posts_total'],
    when: grew,
    health: 'failing',
    problem: (list) => `Posts of alerts were refused (${list('status')}), so nobody is notified of them.`,
    remedy:
      'Check the sender’s entry under "alertmanagers". For 401 and 403, it needs basic_auth of its own. Otherwise it needs api_version v2, a process with alerts.config_file, and no path_prefix under "tandem up". Tandem’s log has the sender’s address and the path.',
  },
  {
    metrics: ['tandem_ingest_refused_requests_total'],
    when: (series) => grew(series) && isRetried(series),
    health: 'warning',
    problem: (list) => `Senders had to repeat requests (${list('reason')}).`,
    remedy: 'Nothing is lost while they retry. If it goes on, check the network, or add instances of ingest.',
  },
  {
    metrics: ['tandem_log_throttled_seconds_total'],
    when: grew,
    health: 'warning',
    problem: (list) => `Kafka throttles Tandem’s requests (${list('requests')}), because a quota is used up.`,
    remedy:
      'Raise producer_byte_rate, consumer_byte_rate or request_percentage for stream.kafka.client_id or Tandem’s user. Samples are late meanwhile.',
    link: '#/system',
  },
  {
    metrics: ['tandem_log_damaged_batches_total'],
    when: grew,
    health: 'failing',
    problem: () => 'Kafka holds damaged batches, which are skipped.',
    remedy: 'Check the disks of the brokers. The log of the process names the topic, partition and offsets.',
    link: '#/system',
  },
  {
    metrics: ['tandem_log_replaced_topics_total'],
    when: grew,
    health: 'failing',
    problem: () => 'A topic was deleted and created again, so what it held is lost, with any undelivered samples.',
    remedy: 'The log of the process names the topic. Tandem goes on by itself. If it was silences, set them again.',
    link: '#/system',
  },
  {
    metrics: ['tandem_log_expired_positions_total'],
    when: grew,
    health: 'warning',
    problem: (list) =>
      `Kafka had deleted the offsets of ${list('group')}, so Tandem has resumed from its copy of them.`,
    remedy:
      'If the consumer had crashed, up to 15 s of its work were repeated. Raise offsets.retention.minutes on the brokers to cover your longest stop.',
    link: '#/system',
  },
  {
    metrics: ['tandem_dedup_lease_store_up'],
    when: isZero,
    health: 'warning',
    problem: () => 'The lease store does not answer.',
    remedy:
      'Check Redis and the lease.redis settings, or the disk if leases are embedded. Samples and failovers continue meanwhile.',
    link: '#/system',
  },
  {
    metrics: ['tandem_rollup_rule_evaluation_failures_total'],
    when: grew,
    health: 'warning',
    problem: (list) => `Rules have failed in ${list('rule_group')}.`,
    remedy:
      'The log has the rule and the cause as "rule evaluation failed". Usually its series collide, or exceed the group’s limit or the memory budget.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_rule_group_iterations_missed_total'],
    when: grew,
    health: 'warning',
    problem: (list) => `Evaluations of ${list('rule_group')} were missed.`,
    remedy:
      'Check that no instance of rollup is stuck, that all have the same rule files, and that the clock was right.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_taken_back_samples_total'],
    when: grew,
    health: 'warning',
    isLimited: true,
    problem: () => 'Rules pass over samples that were stamped for the future, while a clock was ahead.',
    remedy: 'tandem_rollup_taken_back_samples_total has their number. Stores keep those that they have accepted.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_ahead_seconds'],
    when: ({ value }) => value > 0,
    health: 'failing',
    problem: () => 'Rules stand still, because they have been evaluated for a time that has not come.',
    remedy: 'Correct this machine’s clock if it is behind. If it was ahead, they go on as soon as a sample arrives.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_notifications_without_destination'],
    when: ({ value }) => value > 0,
    health: 'failing',
    problem: () => 'Alerting rules are enabled, but their alerts have nowhere to go.',
    remedy:
      'Set alerts.config_file for "tandem up", or start "tandem alerts" beside separate services. Or name an Alertmanager:',
    paste: "rollup:\n  alerting:\n    alertmanagers: [{ static_configs: [{ targets: ['alertmanager:9093'] }] }]",
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_notifications_failing'],
    when: ({ value }) => value > 0,
    health: 'failing',
    problem: (list) => `Alerts from rules cannot be sent to ${list('alertmanager')}.`,
    remedy:
      'Rollup’s log has the error. Bring the destination back, or correct its entry in rollup.alerting. It then gets all alerts that still fire.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_notifications_dropped_total'],
    when: grew,
    health: 'warning',
    problem: (list) => `Alerts from rules have not reached ${list('alertmanager')} (${list('reason')}).`,
    remedy:
      'For refused ones, rollup’s log has the answer: fix the rule’s labels. The others ended while the destination was down.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_alerts_over_in_catch_up_total'],
    when: grew,
    health: 'warning',
    problem: () => 'Alerts fired and ended while the rules were behind, and paged nobody.',
    remedy:
      'The series ALERTS in your store shows which. If Tandem was not down at that time, check that it has enough CPU.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_alerting_group_behind_seconds'],
    when: ({ value }) => value > MAX_BEHIND_SECONDS,
    health: 'failing',
    problem: (list) =>
      `The alerting rules of ${list('rule_group')} are more than five minutes behind, so new alerts wait.`,
    remedy:
      'Look for a lagging partition or a missing instance. Firing alerts stay for rollup.alerting.outage_tolerance.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_incomplete_evaluations_total'],
    when: (series) => grew(series) && series.labels['cluster'] !== '',
    health: 'warning',
    problem: (list) => `Rules were evaluated without samples of ${list('cluster')}, so their results may be wrong.`,
    remedy: CHECK_LATE_SENDERS,
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_incomplete_evaluations_total'],
    when: (series) => grew(series) && series.labels['cluster'] === '',
    health: 'warning',
    problem: (list) => `Rules were evaluated without samples of senders of ${list('tenant')} that are no pair.`,
    remedy: CHECK_LATE_SENDERS,
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_rule_evaluations_lost_total'],
    when: grew,
    health: 'warning',
    problem: (list) =>
      `Rules of ${list('rule_group')} have no results, because the log has lost samples that they read.`,
    remedy: 'They go on by themselves once their windows have passed that time. The list of rules says when.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_store_wait'],
    when: ({ labels }) => labels['problem'] !== '',
    health: 'warning',
    problem: (list) => `Rules cannot get their past from the store ${list('store')}: ${list('problem')}.`,
    remedy:
      'Check the store and the keys of rollup.backfill. Tandem asks again by itself. At a first start, recording rules have no results meanwhile, for their range or at most an hour. Alerts wait five minutes, and can then page for what the store would disprove.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_store_wait'],
    when: ({ labels }) => labels['problem'] === '',
    health: 'warning',
    isLimited: true,
    problem: (list) => `Rules with a range or an offset wait for their past from the store ${list('store')}.`,
    remedy:
      'This is usual for some minutes after the first start, and ends by itself. Each rule goes on once its own windows are filled.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_rule_set_broken'],
    when: ({ value }) => value > 0,
    health: 'warning',
    problem: (list) => `The rules of ${list('rule_set')} are invalid or cannot be read, so they stay as they were.`,
    remedy: 'The list of rules and /api/v1/rules say why. Once that is mended, they apply by themselves.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_rollup_withheld_samples_total'],
    when: grew,
    health: 'warning',
    problem: (list) => `Senders also record ${list('metric')}, so stores get their series and not Tandem’s.`,
    remedy: 'Remove the rule from the senders or from rollup.rule_files. Until then nothing is lost or doubled.',
    link: '#/rules',
  },
  {
    metrics: ['tandem_alerts_failing_notifications'],
    when: ({ value }) => value > 0,
    health: 'failing',
    problem: (list) => `Notifications to ${list('receiver')} by ${list('integration')} fail (${list('reason')}).`,
    remedy: CHECK_RECEIVER,
    link: '#/notifications',
  },
  {
    metrics: ['alertmanager_notifications_failed_total'],
    // What a reload or a shutdown has cancelled is sent afterwards.
    when: (series, { instances }) =>
      grew(series) &&
      series.labels['reason'] !== 'contextCanceled' &&
      seriesOf(instances, 'tandem_alerts_failing_notifications').length === 0,
    health: 'failing',
    problem: (list) => `Notifications by ${list('integration')} have failed.`,
    remedy: CHECK_RECEIVER,
    link: '#/notifications',
  },
  {
    metrics: ['tandem_alerts_local_copy_errors_total'],
    when: (series, { config }) => grew(series) && config.stream.driver === 'kafka',
    health: 'warning',
    problem: () => 'The silences cannot be copied to the disk, so a start without Kafka would ignore them.',
    remedy: 'Give the alerts service a storage.path to which it can write. Its log has the error.',
    link: '#/system',
  },
  {
    metrics: ['tandem_config_refused_at_start'],
    when: ({ labels }) => labels['runs'] === 'nothing',
    health: 'failing',
    problem: (list) => `Tandem runs without ${list('files')}, whose files were invalid at its start.`,
    remedy: MEND_FILES,
    link: '#/system',
  },
  {
    metrics: ['tandem_config_refused_at_start'],
    when: ({ labels }) => labels['runs'] === 'last-good',
    health: 'failing',
    problem: (list) => `The files of ${list('files')} were invalid at the start, so their last good version runs.`,
    remedy: MEND_FILES,
    link: '#/system',
  },
  {
    metrics: ['tandem_config_last_reload_successful', 'alertmanager_config_last_reload_successful'],
    // A start that has refused a file sets these too, and has a finding of its own.
    when: (series) => isZero(series) && seriesOf([series.instance], 'tandem_config_refused_at_start').length === 0,
    health: 'warning',
    problem: () => 'The last reload failed, so the files are not what runs.',
    remedy: MEND_FILES,
    link: '#/system',
  },
];

export function metricFindings(facts: Facts): readonly Finding[] {
  return ROWS.flatMap(({ metrics, when, problem, ...rest }) => {
    const found = metrics.flatMap((name) => seriesOf(facts.instances, name)).filter((one) => when(one, facts));
    const list = (label: string): string => listed(found.map(({ labels }) => labels[label] ?? ''));
    return found.length === 0 ? [] : [{ ...rest, problem: problem(list) }];
  });
}
