import {
  acceptAlert,
  type Alert,
  computeFingerprint,
  type IntakeSettings,
  isResolved,
  type Outcome,
  type PostedAlert,
} from '@tandem/alertmanager';

import type { ApiBackend } from '../api/backend.ts';
import { DISPATCHER_METRICS, INTAKE_METRICS } from '../metrics/alerts.ts';
import { sizeProblem } from '../state/alert-size.ts';
import { mayBeDelayed } from '../state/stale-posts.ts';
import type { AlertsOptions } from './options.ts';
import type { Running, Stores } from './stores.ts';

const MS = 1000;
/** Outbox size at which new alerts are dropped. */
const MAX_WAITING = 1_000_000;

/**
 * Validates and stores posted alerts. The alerts of a request are appended together before it is answered. If the log
 * is unavailable, they take effect locally and are appended when it is back. Alerts over a limit are dropped and counted.
 */
export function createIntake(
  { settings, metrics }: AlertsOptions,
  { state, writer, clock, stalePosts }: Stores,
  running: Running,
): ApiBackend['putAlerts'] {
  const counts = metrics.instruments(INTAKE_METRICS);
  const { processing } = metrics.instruments(DISPATCHER_METRICS);
  const { replicaLabels = [] } = settings;
  for (const label of replicaLabels) counts.withReplicaLabel.inc({ label }, 0);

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

  /** Returns false if the alert is dropped. */
  const receive = (alert: Alert, nowMs: number): boolean => {
    const fingerprint = computeFingerprint(alert.labels);
    const known = state.alerts.get(fingerprint);
    if (stalePosts.isStale(alert, known, nowMs)) {
      counts.dropped.inc({ reason: 'stale' });
      return false;
    }
    for (const label of replicaLabels) if (alert.labels.has(label)) counts.withReplicaLabel.inc({ label });
    if (!state.limit.admits(fingerprint, alert, nowMs, (key) => state.alerts.get(key))) {
      counts.limited.inc(settings.alertNamesInMetrics ? { alertname: alert.labels.get('alertname') ?? '' } : {});
      return false;
    }
    if (state.outbox.size >= MAX_WAITING && known === undefined) {
      counts.dropped.inc({ reason: 'outbox-full' });
      return false;
    }
    const taken = mayBeDelayed(alert, known, nowMs) ? { ...alert, resolvedAtMs: undefined } : alert;
    const changes = state.receive(fingerprint, taken, nowMs);
    running.dispatcher()?.updateTimers(changes);
    return true;
  };

  return async (posted) => {
    const nowMs = clock.now();
    const { resolve_timeout: resolveTimeoutMs } = running.routing().config.global;
    const { matcherMode: mode, dropLabels } = settings;
    const intake = { resolveTimeoutMs, mode, dropLabels, dropBeside: running.dropBeside() };
    const outcomes = validate(posted, nowMs, intake);
    const accepted = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
    counts.invalid.inc({ version: 'v2' }, outcomes.length - accepted.length);
    const received = accepted.filter((alert) => receive(alert, nowMs)).length;
    processing.observe((clock.now() - nowMs) / MS);
    const isAppended = received === 0 || (await writer.flush());
    if (!isAppended) counts.kept.inc(received);
    return outcomes;
  };
}
