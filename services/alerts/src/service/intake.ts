import {
  acceptAlert,
  type Alert,
  fingerprint as fingerprintOf,
  type IntakeSettings,
  isResolved,
  type Outcome,
  type PostedAlert,
} from '@tandem/alertmanager';
import type { Clock } from '@tandem/runtime/time';

import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { DispatcherMetrics, IntakeMetrics } from '../metrics/alerts.ts';
import { sizeProblem } from '../state/alert-size.ts';
import type { AlertsState } from '../state/alerts-state.ts';
import type { AlertsWriter } from '../state/alerts-writer.ts';

interface IntakeOptions {
  readonly state: AlertsState;
  readonly writer: Pick<AlertsWriter, 'flush'>;
  /** Returns the active dispatcher. There is none while the log is loading. */
  readonly dispatcher: () => Dispatcher | undefined;
  readonly clock: Clock;
  /** Returns the settings of the active configuration. */
  readonly settings: () => IntakeSettings;
  /** Enables the `alertname` label on the counter of limited alerts. */
  readonly namesInMetrics: boolean;
  readonly metrics: IntakeMetrics & Pick<DispatcherMetrics, 'processing'>;
}

const MS = 1000;
/** Outbox size at which new alerts are dropped. */
const MAX_WAITING = 1_000_000;

/**
 * Validates and stores posted alerts. The alerts of a request are appended together before it is answered. If the log
 * is unavailable, they take effect locally and are appended when it is back.
 */
export class Intake {
  readonly #options: IntakeOptions;

  constructor(options: IntakeOptions) {
    this.#options = options;
  }

  /** Returns one outcome per alert, in order. Alerts over a limit are dropped and counted. Never rejects. */
  async put(posted: readonly PostedAlert[]): Promise<readonly Outcome<Alert>[]> {
    const { clock, settings, writer, metrics } = this.#options;
    const nowMs = clock.now();
    const intake = settings();
    const outcomes = posted.map((alert) => this.#validate(alert, nowMs, intake));
    const accepted = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
    metrics.invalid.inc({ version: 'v2' }, outcomes.length - accepted.length);
    const received = accepted.filter((alert) => this.#receive(alert, nowMs)).length;
    metrics.processing.observe((clock.now() - nowMs) / MS);
    const isAppended = received === 0 || (await writer.flush());
    if (!isAppended) metrics.kept.inc(received);
    return outcomes;
  }

  #validate(posted: PostedAlert, nowMs: number, intake: IntakeSettings): Outcome<Alert> {
    const { metrics } = this.#options;
    const error = sizeProblem(posted);
    const outcome: Outcome<Alert> = error === undefined ? acceptAlert(posted, nowMs, intake) : { ok: false, error };
    const endsAtMs = outcome.ok ? outcome.value.endsAtMs : (posted.endsAtMs ?? Infinity);
    metrics.received.inc({ status: isResolved({ endsAtMs }, nowMs) ? 'resolved' : 'firing', version: 'v2' });
    return outcome;
  }

  /** Returns false if a limit drops the alert. */
  #receive(alert: Alert, nowMs: number): boolean {
    const { dispatcher, state, metrics } = this.#options;
    const fingerprint = fingerprintOf(alert.labels);
    if (!state.limit.admits(fingerprint, alert, nowMs, (key) => state.alerts.get(key))) {
      metrics.limited.inc(this.#options.namesInMetrics ? { alertname: alert.labels.get('alertname') ?? '' } : {});
      return false;
    }
    if (state.outbox.size >= MAX_WAITING && state.alerts.get(fingerprint) === undefined) {
      metrics.dropped.inc({ reason: 'outbox-full' });
      return false;
    }
    const changes = state.receive(fingerprint, alert, nowMs);
    dispatcher()?.updateTimers(changes);
    return true;
  }
}
