import {
  FAILURE_REASONS,
  type Group,
  type Integration,
  type MutedBy,
  type SendOutcome,
  type Suppression,
} from '@tandem/alertmanager';
import { INTEGRATION_KEYS } from '@tandem/alertmanager/config';
import { counter, histogram, type Instruments, type Metrics } from '@tandem/runtime/telemetry';

import type { AlertsObserver, TargetFlush, TargetOutcome } from './observer.ts';

/** `receiver_name` is set only with the `receiver-name-in-metrics` feature. */
const INTEGRATION = ['integration', 'receiver_name'] as const;

/** The metrics that start with `alertmanager_` have the same names and meanings as in Alertmanager. */
export const NOTIFICATION_METRICS = {
  notifications: counter({
    name: 'alertmanager_notifications_total',
    help: 'Attempted notifications, by integration. Retries are not counted separately.',
    labels: INTEGRATION,
  }),
  failed: counter({
    name: 'alertmanager_notifications_failed_total',
    help: 'Failed notifications, by integration and the last attempt’s reason: other, clientError (4xx), serverError (5xx), authError (401, 403), rateLimited (429), contextCanceled (shutdown), contextDeadlineExceeded (flush deadline). PagerDuty adds templateError (WeChat too), fileReadError, configError, encodingError and requestError. missingContext stays 0.',
    labels: [...INTEGRATION, 'reason'],
  }),
  requests: counter({
    name: 'alertmanager_notification_requests_total',
    help: 'Attempts to send a notification, by integration.',
    labels: INTEGRATION,
  }),
  failedRequests: counter({
    name: 'alertmanager_notification_requests_failed_total',
    help: 'Failed attempts to send a notification, by integration.',
    labels: INTEGRATION,
  }),
  latency: histogram({
    name: 'alertmanager_notification_latency_seconds',
    help: 'Duration of attempts to send a notification, by integration.',
    labels: INTEGRATION,
    buckets: [1, 5, 10, 15, 20],
  }),
  templateErrors: counter({
    name: 'tandem_alerts_template_errors_total',
    help: 'Templates that failed in notifications that were sent all the same, with the text printed before the error. By integration.',
    labels: INTEGRATION,
  }),
  suppressed: counter({
    name: 'alertmanager_notifications_suppressed_total',
    help: 'Alerts suppressed at the start of a flush, by reason: silence, inhibition, mute_time_interval, active_time_interval.',
    labels: ['reason'],
  }),
};

const MUTED: Readonly<Record<MutedBy['reason'], string>> = {
  'mute-time': 'mute_time_interval',
  'not-active-time': 'active_time_interval',
};

interface IntegrationLabels {
  readonly integration: string;
  readonly receiver_name?: string;
}

/** Counts notifications, attempts and suppressed alerts. */
export class NotificationMetrics implements AlertsObserver {
  readonly #instruments: Instruments<typeof NOTIFICATION_METRICS>;
  readonly #withReceivers: boolean;

  /** @param withReceivers `--enable-feature=receiver-name-in-metrics` */
  constructor(metrics: Metrics, withReceivers: boolean) {
    this.#instruments = metrics.instruments(NOTIFICATION_METRICS);
    this.#withReceivers = withReceivers;
  }

  /** Creates zero-valued series for every integration type, or for each receiver's if receiver names are enabled. */
  initialise(integrations: ReadonlyMap<string, readonly Integration[]>): void {
    for (const labels of this.#initialLabels(integrations)) {
      const { notifications, requests, failedRequests, latency, failed, templateErrors } = this.#instruments;
      for (const count of [notifications, requests, failedRequests, templateErrors]) count.inc({ ...labels }, 0);
      for (const reason of FAILURE_REASONS) failed.inc({ ...labels, reason }, 0);
      latency.zero({ ...labels });
    }
  }

  attempt(flush: TargetFlush, outcome: SendOutcome, _attempt: number, durationMs: number): void {
    const labels = this.#labelsOf(flush);
    this.#instruments.requests.inc({ ...labels });
    if (outcome.outcome !== 'sent') this.#instruments.failedRequests.inc({ ...labels });
    else this.#instruments.templateErrors.inc({ ...labels }, outcome.templateErrors ?? 0);
    this.#instruments.latency.observe({ ...labels }, durationMs / 1000);
  }

  ended(flush: TargetFlush, outcome: TargetOutcome): void {
    if (outcome.kind !== 'sent' && outcome.kind !== 'failed') return;
    const labels = this.#labelsOf(flush);
    this.#instruments.notifications.inc({ ...labels });
    if (outcome.kind === 'failed') this.#instruments.failed.inc({ ...labels, reason: outcome.reason });
  }

  suppressed(_group: Group, { inhibited, silenced, muted, mutedBy }: Suppression): void {
    const { suppressed } = this.#instruments;
    if (inhibited.length > 0) suppressed.inc({ reason: 'inhibition' }, inhibited.length);
    if (silenced.length > 0) suppressed.inc({ reason: 'silence' }, silenced.length);
    if (mutedBy !== undefined) suppressed.inc({ reason: MUTED[mutedBy.reason] }, muted.length);
  }

  #initialLabels(integrations: ReadonlyMap<string, readonly Integration[]>): readonly IntegrationLabels[] {
    if (!this.#withReceivers) {
      // Alertmanager has no series for Kafka, so they appear only once a receiver uses it.
      const usesKafka = [...integrations.values()].flat().some(({ type }) => type === 'kafka');
      const keys = INTEGRATION_KEYS.filter((key) => usesKafka || key !== 'kafka_configs');
      return keys.map((key) => ({ integration: key.replace('_configs', '') }));
    }
    return [...integrations].flatMap(([receiver, all]) =>
      all.map(({ type }) => ({ integration: type, receiver_name: receiver })),
    );
  }

  #labelsOf({ target }: TargetFlush): IntegrationLabels {
    const { integration, receiver } = target;
    return this.#withReceivers ? { integration, receiver_name: receiver } : { integration };
  }
}
