import { type Alert, isResolved, silenceState } from '@tandem/alertmanager';

import type { ApiBackend } from '../api/backend.ts';
import { DISPATCHER_METRICS, INTAKE_METRICS, SILENCE_METRICS } from '../metrics/alerts.ts';
import { CLUSTER_METRICS } from '../metrics/instance.ts';
import { inSlices } from '../time/slices.ts';
import type { AlertsOptions } from './options.ts';
import type { Running, Stores } from './stores.ts';

interface GaugeSources {
  readonly options: Pick<AlertsOptions, 'metrics' | 'settings' | 'instance'>;
  readonly stores: Stores;
  readonly backend: ApiBackend;
  readonly running: Running;
}

const MS = 1000;

/** Initializes the service's gauges and refreshes them before each scrape. */
export function registerGauges(observed: GaugeSources): void {
  const { metrics, instance, settings } = observed.options;
  const intake = metrics.instruments(INTAKE_METRICS);
  intake.perAlertLimit.set(settings.perAlertnameLimit);
  for (const status of ['firing', 'resolved']) intake.received.inc({ status, version: 'v2' }, 0);
  intake.invalid.inc({ version: 'v2' }, 0);
  if (!settings.alertNamesInMetrics) intake.limited.inc({}, 0);
  intake.copyErrors.inc(0);
  const cluster = metrics.instruments(CLUSTER_METRICS);
  cluster.enabled.set(settings.clusterDisabled ? 0 : 1);
  cluster.peerInfo.set({ peer: instance.name }, 1);
  const { failing } = metrics.instruments(DISPATCHER_METRICS);
  metrics.beforeRead(() => {
    failing.reset();
    for (const labels of observed.running.dispatcher()?.failing() ?? []) failing.inc({ ...labels });
  });
  metrics.beforeRender(async () => {
    await observeStates(observed);
    observeCluster(observed);
    observeConfig(observed);
    intake.waiting.set(observed.stores.state.outbox.size);
    intake.unsharedSilences.set(observed.stores.silences.unshared.size);
    intake.waitingEntries.set(observed.stores.nflog.pending);
  });
}

async function observeStates({ options: { metrics, settings }, backend }: GaugeSources): Promise<void> {
  const nowMs = backend.now();
  const silences = { active: 0, pending: 0, expired: 0 };
  for (const silence of backend.silences()) silences[silenceState(silence, nowMs)] += 1;
  const gauges = { ...metrics.instruments(INTAKE_METRICS), ...metrics.instruments(SILENCE_METRICS) };
  for (const [state, count] of Object.entries(silences)) gauges.silences.set({ state }, count);
  if (!settings.groupKeysInMetrics) {
    for (const [state, count] of await countStates(backend.alerts(), backend)) gauges.alerts.set({ state }, count);
    return;
  }
  const counted = await Promise.all(
    Array.from(backend.groups(), async ({ group, alerts }) => ({
      group,
      states: await countStates(alerts.values(), backend),
    })),
  );
  // Drop the series of groups that have ended.
  gauges.alerts.reset();
  for (const { group, states } of counted) {
    for (const [state, count] of states) {
      gauges.alerts.inc({ state, group_key: group.key }, count);
    }
  }
}

async function countStates(
  alerts: Iterable<Alert>,
  backend: ApiBackend,
): Promise<readonly (readonly [string, number])[]> {
  const nowMs = backend.now();
  const counts = { active: 0, suppressed: 0, unprocessed: 0 };
  await inSlices([...alerts], (alert) => {
    if (isResolved(alert, nowMs)) return;
    const { silencedBy, inhibitedBy } = backend.suppressionOf(alert);
    counts[silencedBy.length + inhibitedBy.length > 0 ? 'suppressed' : 'active'] += 1;
  });
  return Object.entries(counts);
}

function observeCluster({ options: { metrics }, stores: { membership, clock }, backend }: GaugeSources): void {
  const gauges = metrics.instruments(CLUSTER_METRICS);
  gauges.members.set(membership.live().length);
  gauges.failedPeers.set(membership.failed().length);
  gauges.healthScore.set(backend.clusterStatus() === 'settling' ? 1 : 0);
  gauges.position.set(membership.position());
  gauges.differing.set(membership.differing().length);
  gauges.clockOffset.set(clock.offsetMs / MS);
}

function observeConfig({ options: { metrics }, backend, running }: GaugeSources): void {
  const gauges = metrics.instruments(DISPATCHER_METRICS);
  gauges.groups.set([...backend.groups()].length);
  const { config: active, integrations } = running.routing();
  gauges.receivers.set(active.receivers.length);
  gauges.integrations.set([...integrations.values()].reduce((count, list) => count + list.length, 0));
  gauges.inhibitionRules.set(active.inhibit_rules.length);
}
