import { hostname } from 'node:os';

import { type DroppedBeside } from '@tandem/alertmanager';
import { snapshotImport } from '@tandem/alerts';
import { replicaLabelsOfTenants } from '@tandem/dedup';
import { type Log } from '@tandem/log';

import { alertsSettings } from '../../alerts/alert-settings.ts';
import { readAlertsConfigFile } from '../../alerts/alerts-config-file.ts';
import { webAddress } from '../../alerts/external-url.ts';
import { parseFeatures } from '../../alerts/features.ts';
import { ALERT_FLAGS } from '../../alerts/flags/alert-flags.ts';
import { defaultValues } from '../../alerts/flags/parse-flags.ts';
import type { TandemConfig } from '../../config/schema.ts';
import type { ProcessOptions } from '../process.ts';
import { createAlertsParts, type AlertsParts, type AlertsWeb } from './alerts-parts.ts';
import { thisInstance } from './this-instance.ts';
import { usable } from './usable.ts';

/** Alerts, and what they have to be told by others. */
export interface AlertsBeside extends AlertsParts {
  /** Told of a configuration by whose labels of tenants they are to go from now on. */
  readonly onTenants: (config: TandemConfig) => void;
}

/**
 * Alerts in a process with other services: by the Tandem configuration, and as `tandem alerts` without flags for the rest.
 *
 * @param file alertmanager.yml
 * @throws {TandemError} `TANDEM_ALERTS_CONFIG` when it cannot be used
 */
export async function alertsBeside(options: ProcessOptions, log: Log, file: string): Promise<AlertsBeside> {
  const { config, defaultAddress, logger, metrics, version } = options;
  const address = config.web.listen_address ?? defaultAddress;
  const flags = defaultValues(ALERT_FLAGS);
  const features = usable(parseFeatures(flags['enable-feature']));
  // Those of a pair differ by its replica label, and are one.
  const dropLabels = [...config.alerts.drop_labels, config.dedup.replica_label];
  const settings = {
    ...usable(alertsSettings(flags, features, { ...config.alerts, drop_labels: dropLabels })),
    dropBeside: droppedBeside(config),
  };
  const parts = createAlertsParts({
    log,
    topicPrefix: config.stream.kafka.topic_prefix,
    settings,
    // Who asks for the others' addresses gets those of their APIs.
    instance: thisInstance({ ...flags, 'cluster.listen-address': `:${address.port}` }, address, version),
    file,
    read: () => readAlertsConfigFile(file, features.matcherMode),
    web: webOf(config.web.external_url, address.port),
    receiverNameInMetrics: features.receiverNameInMetrics,
    importInto: await snapshotImport({
      directory: config.storage.path,
      retentionMs: settings.retentionMs,
      logger: logger.child({ component: 'import' }),
      metrics,
    }),
    logger,
    metrics,
  });
  return { ...parts, onTenants: (changed) => parts.dropBeside(droppedBeside(changed)) };
}

/** Alerts have no tenant: one is taken for a tenant's by its cluster label. */
function droppedBeside({ dedup }: TandemConfig): readonly DroppedBeside[] {
  return replicaLabelsOfTenants(dedup).map(({ replicaLabel, clusterLabel }) => ({
    label: replicaLabel,
    beside: clusterLabel,
  }));
}

/** Everything is answered at its own path: what a path of the external URL is for, a proxy takes off. */
function webOf(externalUrl: URL | undefined, port: number): AlertsWeb {
  const address = webAddress({ externalUrl: externalUrl?.href ?? '', routePrefix: '/', hostname: hostname(), port });
  return { ...usable(address), getConcurrency: 0, timeoutMs: 0, isShared: true };
}
