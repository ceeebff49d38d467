import { fingerprint as fingerprintOf } from '@tandem/alertmanager';
import { formatAlertmanagerConfig } from '@tandem/alertmanager/config';
import { sleep } from '@tandem/runtime/time';

import type { ActiveConfig, ApiBackend } from '../api/backend.ts';
import { routeLabelsOf, type Routing } from '../dispatch/routing.ts';
import type { Intake } from './intake.ts';
import type { AlertsOptions } from './options.ts';
import type { Running, Stores } from './stores.ts';

/** Maximum time a list request waits for the log to load. */
const LIST_TIMEOUT_MS = 5000;

const UNSHARED = 'The log has not confirmed this silence. Until it does, other instances may not know its last change.';
const UNSAVED = 'It is not safe on the disk either, so a restart may lose it.';

/** Serves API v2 from the running service. */
export function serviceBackend(options: AlertsOptions, stores: Stores, running: Running, intake: Intake): ApiBackend {
  const { clock, state, silences, membership, savers } = stores;
  const { routing, isLoaded } = running;
  const isReady = (): boolean => running.dispatcher() !== undefined;
  /** The formatted configuration, cached until the next reload. */
  let cached: { readonly routing: Routing; readonly config: ActiveConfig } | undefined;
  return {
    self: { name: options.instance.name, startedAtMs: options.clock.now() },
    now: () => clock.now(),
    config: () => {
      if (cached?.routing !== routing()) cached = { routing: routing(), config: activeConfig(routing()) };
      return cached.config;
    },
    putAlerts: intake.putAlerts,
    alerts: (matchers = []) => state.alerts.candidates(matchers),
    groups: () => routing().groups.values(),
    suppressionOf: (alert) => {
      const { labels } = alert;
      const nowMs = clock.now();
      const fingerprint = fingerprintOf(labels);
      const ids = silences.table.silencedBy(fingerprint, labels, nowMs);
      const taken = silences.table.acknowledgements.of(fingerprint, alert, nowMs);
      const source = routing().inhibitor.inhibitedBy(labels, nowMs)?.source;
      return {
        silencedBy: taken.length === 0 ? ids : [...ids, ...taken.map(({ silence }) => silence.id)].toSorted(),
        inhibitedBy: source === undefined ? [] : [source],
      };
    },
    mutedBy: ({ route }) => routing().times.mutingNames(route.options, clock.now()),
    routeLabels: (group) => routeLabelsOf(routing(), group, clock.now()),
    silences: () => silences.table.values(),
    silence: (id) => silences.table.get(id),
    silenceWarning: (id) => {
      if (!silences.unshared.has(id)) return undefined;
      return options.localCopy?.isReadAtStart && !savers.silences.isFailing ? UNSHARED : `${UNSHARED} ${UNSAVED}`;
    },
    setSilence: (id, requested) => silences.set(id, requested),
    expireSilence: (id) => silences.expire(id),
    members: () => membership.live(),
    clusterStatus: () => (options.settings.clusterDisabled ? 'disabled' : isLoaded() ? 'ready' : 'settling'),
    isReady,
    waitUntilReady: async () => {
      if (!isReady()) await sleep(LIST_TIMEOUT_MS, running.ready, clock);
      return isReady();
    },
  };
}

function activeConfig({ config, root }: Routing): ActiveConfig {
  // amtool and Karma parse this text with Alertmanager's code, which rejects keys that it does not know.
  const receivers = config.receivers.map((receiver) => ({ ...receiver, kafka_configs: [] }));
  return {
    original: formatAlertmanagerConfig({ ...config, receivers }),
    root,
    receivers: config.receivers.map(({ name, labels }) => ({ name, labels })),
  };
}
