import {
  acceptAlert,
  type Alert,
  computeFingerprint,
  type IntakeSettings,
  isResolved,
  type LabelSet,
  type Outcome,
  type PostedAlert,
} from '@tandem/alertmanager';
import { withTimeout } from '@tandem/runtime/time';

import type { ApiBackend } from '../api/backend.ts';
import { DISPATCHER_METRICS, INTAKE_METRICS } from '../metrics/alerts.ts';
import { sizeProblem } from '../state/alert-size.ts';
import { StalePosts } from '../state/stale-posts.ts';
import type { AlertsOptions } from './options.ts';
import type { Running, Stores } from './stores.ts';

const MS = 1000;
/** Outbox size at which new alerts are dropped. */
const MAX_WAITING = 1_000_000;
/** Prometheus empties its queue one request at a time, with 64 or 256 alerts in each. More may wait behind such a one. */
const FULL_REQUEST = 64;
/** The longest that a request waits for the log. A slow log must not make alerts expire in their sender's queue. */
const ANSWER_MS = 4000;
const FULL_ANSWER_MS = 250;

export interface Intake {
  readonly putAlerts: ApiBackend['putAlerts'];
  /** Call it every second. */
  pulse(): void;
}

/**
 * Validates and stores posted alerts. The alerts of a request are appended together before it is answered. If the log
 * is slow or unavailable, they take effect locally and are appended later. Alerts over a limit are dropped and counted.
 */
export function createIntake(
  { settings, metrics }: AlertsOptions,
  { state, room, writer, clock, silences, hearing }: Stores,
  running: Running,
): Intake {
  const counts = metrics.instruments(INTAKE_METRICS);
  const { processing } = metrics.instruments(DISPATCHER_METRICS);

  const validate = (posted: readonly PostedAlert[], nowMs: number, intake: IntakeSettings): Outcome<Alert>[] => {
    let resolved = 0;
    const outcomes = posted.map((alert) => {
      const error = sizeProblem(alert);
      const outcome: Outcome<Alert> = error === undefined ? acceptAlert(alert, nowMs, intake) : { ok: false, error };
      const endsAtMs = outcome.ok ? outcome.value.endsAtMs : (alert.endsAtMs ?? Infinity);
      if (isResolved({ endsAtMs }, nowMs)) resolved += 1;
      return outcome;
    });
    const firing = posted.length - resolved;
    if (firing > 0) counts.received.inc({ status: 'firing', version: 'v2' }, firing);
    if (resolved > 0) counts.received.inc({ status: 'resolved', version: 'v2' }, resolved);
    return outcomes;
  };

  const stalePosts = new StalePosts();

  /** Returns false if the alert is dropped. */
  const receive = (alert: Alert, postedLabels: LabelSet): boolean => {
    const nowMs = alert.updatedAtMs;
    const fingerprint = computeFingerprint(alert.labels);
    const known = state.alerts.get(fingerprint);
    if (stalePosts.isStale(alert, known, nowMs)) {
      counts.dropped.inc({ reason: 'stale' });
      return false;
    }
    if (!state.limit.admits(fingerprint, alert, nowMs, (key) => state.alerts.get(key))) {
      counts.limited.inc(settings.alertNamesInMetrics ? { alertname: alert.labels.get('alertname') ?? '' } : {});
      return false;
    }
    if (state.outbox.size >= MAX_WAITING && known === undefined) {
      counts.dropped.inc({ reason: 'outbox-full' });
      return false;
    }
    if (!room.take(fingerprint, alert, 'post')) return false;
    // Otherwise one replica that cannot reach a target would end an acknowledgement with each of its posts.
    const isOutvoted = state.votes.isOutvoted(fingerprint, alert, postedLabels, known);
    if (isOutvoted && known !== undefined && silences.table.acknowledgements.of(fingerprint, known, nowMs).length > 0) {
      counts.dropped.inc({ reason: 'outvoted' });
      return false;
    }
    const changes = state.receive(fingerprint, alert, nowMs, hearing.isDeaf);
    running.dispatcher()?.updateTimers(changes);
    return true;
  };

  const append = async (count: number): Promise<void> => {
    if (!(await writer.flush())) counts.kept.inc(count);
  };

  const putAlerts: Intake['putAlerts'] = async (posted) => {
    const nowMs = clock.now();
    const { resolve_timeout: resolveTimeoutMs } = running.routing().config.global;
    const { matcherMode: mode, dropLabels } = settings;
    const intake = { resolveTimeoutMs, mode, dropLabels, dropBeside: running.dropBeside() };
    const outcomes = validate(posted, nowMs, intake);
    counts.invalid.inc({ version: 'v2' }, outcomes.filter(({ ok }) => !ok).length);
    const isFull = posted.length >= FULL_REQUEST;
    const received = posted.filter(({ labels }, index) => {
      const outcome = outcomes[index];
      return outcome?.ok === true && receive(outcome.value, labels);
    }).length;
    processing.observe((clock.now() - nowMs) / MS);
    if (received > 0) await withTimeout(append(received), isFull ? FULL_ANSWER_MS : ANSWER_MS, () => undefined, clock);
    return outcomes;
  };

  return { putAlerts, pulse: () => stalePosts.pulse(clock.now()) };
}
