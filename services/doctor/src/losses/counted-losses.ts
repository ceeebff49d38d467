// The losses that only the counters of the running instances show.
import type { Instance, InstanceSeries } from '@tandem/admin/status/instances';
import { plural } from '@tandem/api/format';

import { listed, seriesOf } from '../findings/facts.ts';
import { isDeniedWrite, isLogError, isRetried } from '../findings/metrics.ts';
import { RAISE_RETENTION } from '../findings/targets.ts';
import type { MetricName } from '../reported-metrics.ts';
import { DAY_MS, LOSING_DROPS, type Loss, sumOf } from './loss.ts';

/** The reasons that another line of the answer has. */
interface ToldReasons {
  readonly ledger: ReadonlySet<string>;
  readonly ingest: ReadonlySet<string>;
}

interface Counter {
  readonly metric: MetricName;
  readonly when?: (series: InstanceSeries, told: ToldReasons) => boolean;
  readonly unit: readonly [one: string, many?: string];
  /** Receives the count with its unit, and a function that lists the values of a label. */
  readonly what: (count: string, list: (label: string) => string) => string;
  readonly remedy: string;
  readonly isUnsure?: boolean;
}

const reasonOf = ({ labels }: InstanceSeries): string => labels['reason'] ?? '';
const isThrottled = (series: InstanceSeries): boolean => reasonOf(series) === 'rate-limited';
/** Senders keep the samples of a tenant that has no place yet, and send them again. */
const isKept = (series: InstanceSeries): boolean => isRetried(series) || reasonOf(series) === 'too-many-tenants';

/** The configuration asks for these. */
const FILTERED = ['relabeled', 'other-tenant', 'native-histograms-disabled', 'aggregated'];
/** These are among the rejects, until they have been sent again. */
const REJECTED = ['refused', 'invalid-tenant', 'tenant-limit', 'unreadable'];

const SEE_SENDER = 'The sender’s log has Tandem’s answer. In a pair, the other replica may have filled in.';
const KEEP_LONGER = `Each record is a request’s samples. To bridge a longer outage, raise ${RAISE_RETENTION}.`;

const COUNTERS: readonly Counter[] = [
  {
    metric: 'tandem_http_misdirected_writes_total',
    unit: ['write'],
    what: (count) => `${count} went to a wrong path or service`,
    remedy: SEE_SENDER,
  },
  {
    metric: 'tandem_http_requests_not_admitted_total',
    when: isDeniedWrite,
    unit: ['write'],
    what: (count, list) => `Access was denied to ${count} (${list('status')})`,
    remedy: SEE_SENDER,
  },
  {
    metric: 'tandem_ingest_refused_requests_total',
    when: (series, { ingest }) =>
      !isLogError(series) && !isKept(series) && !isThrottled(series) && !ingest.has(reasonOf(series)),
    unit: ['request'],
    what: (count, list) => `Ingest refused ${count} (${list('reason')})`,
    remedy: SEE_SENDER,
  },
  {
    metric: 'tandem_ingest_refused_requests_total',
    when: isThrottled,
    unit: ['request'],
    what: (count, list) => `Ingest answered ${count} with 429 (${list('reason')})`,
    remedy: 'Prometheus sends them again only with retry_on_http_429.',
    isUnsure: true,
  },
  {
    metric: 'tandem_ingest_refused_requests_total',
    when: (series) => reasonOf(series) === 'log-full',
    unit: ['request'],
    what: (count) => `Ingest answered ${count} with 503 because the log was full`,
    remedy:
      'Senders retry, but Prometheus drops its queue if it reshards or stops meanwhile, and logs "Failed to flush all samples". "tandem compare" shows whether the store lacks samples.',
    isUnsure: true,
  },
  {
    metric: 'tandem_ingest_dropped_samples_total',
    when: (series, { ledger }) => !ledger.has(reasonOf(series)),
    unit: ['sample'],
    what: (count, list) => `Ingest dropped ${count} (${list('reason')})`,
    remedy: SEE_SENDER,
  },
  {
    // The ledger is written only once a minute.
    metric: 'tandem_dedup_dropped_samples_total',
    when: (series, { ledger, ingest }) =>
      LOSING_DROPS.includes(reasonOf(series)) && !ledger.has(reasonOf(series)) && !ingest.has(reasonOf(series)),
    unit: ['sample'],
    what: (count, list) => `Dedup dropped ${count} (${list('reason')})`,
    remedy: '"tandem ha ledger CLUSTER" has a cluster’s counts.',
  },
  {
    metric: 'tandem_dedup_lost_to_retention_records_total',
    unit: ['record'],
    what: (count) => `Retention or damage removed up to ${count} that dedup had not read`,
    remedy: KEEP_LONGER,
  },
  {
    metric: 'tandem_rollup_lost_to_retention_records_total',
    unit: ['record'],
    what: (count) => `Retention or damage removed up to ${count} that the rules had not read`,
    remedy: KEEP_LONGER,
  },
  {
    metric: 'tandem_forward_lost_to_retention_records_total',
    unit: ['record'],
    what: (count, list) => `Retention or damage removed up to ${count} that had not reached ${list('target')}`,
    remedy: KEEP_LONGER,
  },
  {
    metric: 'tandem_forward_dropped_samples_total',
    when: (series) => ![...FILTERED, ...REJECTED].includes(reasonOf(series)),
    unit: ['sample'],
    what: (count, list) => `Forward left out ${count} for ${list('target')} (${list('reason')})`,
    remedy: '"tandem replay" sends again what the log still has.',
  },
  {
    metric: 'tandem_log_damaged_batches_total',
    unit: ['damaged batch', 'damaged batches'],
    what: (count) => `Readers skipped ${count} in Kafka`,
    remedy: 'Their log names the topic and the offsets.',
  },
  {
    metric: 'tandem_log_replaced_topics_total',
    unit: ['topic'],
    what: () => 'A topic was deleted with all that it held',
    remedy: 'Tandem’s log names it.',
  },
];

/** @param ledger the reasons for which the ledger has losses */
export function countedLosses(instances: readonly Instance[], ledger: ReadonlySet<string>): readonly Loss[] {
  const grown = (metric: MetricName): InstanceSeries[] =>
    seriesOf(instances, metric).filter(({ quietMs }) => quietMs < DAY_MS);
  const told = { ledger, ingest: new Set(grown('tandem_ingest_dropped_samples_total').map(reasonOf)) };
  return COUNTERS.flatMap(({ metric, when, unit, what, remedy, isUnsure = false }) => {
    const found = grown(metric).filter((series) => when?.(series, told) ?? true);
    if (found.length === 0) return [];
    const count = plural(
      sumOf(found, ({ value }) => value),
      ...unit,
    );
    const list = (label: string): string => listed(found.map(({ labels }) => labels[label] ?? ''));
    const span = found.some(({ instance }) => uptimeMsOf(instance) > DAY_MS) ? ' since Tandem started' : '';
    return {
      what: what(count, list) + span,
      agoMs: Math.min(...found.map(({ quietMs }) => quietMs)),
      remedy,
      isUnsure,
    };
  });
}

/** Forward counts a gap when it comes to it, which it does not while the store is down. */
export function gapsAhead(instances: readonly Instance[]): readonly Loss[] {
  const isCounted = (target = ''): boolean =>
    seriesOf(instances, 'tandem_forward_lost_to_retention_records_total', { target }).some(
      ({ quietMs }) => quietMs < DAY_MS,
    );
  const gaps = seriesOf(instances, 'tandem_forward_retention_loss').filter(
    ({ labels }) => !isCounted(labels['target']),
  );
  if (gaps.length === 0) return [];
  const count = plural(
    sumOf(gaps, ({ value }) => value),
    'sample',
  );
  const targets = listed(gaps.map(({ labels }) => labels['target'] ?? ''));
  const what = `Retention has removed up to ${count} that have yet to reach ${targets}`;
  return [
    { what, remedy: 'Bring the store back. Forward may still have the oldest of them in memory.', isUnsure: true },
  ];
}

export function uptimeMsOf({ report }: Instance): number {
  return report.sentAtMs - report.startedAtMs;
}
