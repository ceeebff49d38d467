import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import { type AlertsParts, createAlertsParts, type LabelDrops, optionsFromConfig } from '@tandem/alerts/start';
import { replicaLabelsOfTenants } from '@tandem/dedup';
import type { Log } from '@tandem/log';

import type { TandemConfig } from '../../setup/config/schema.ts';
import type { ServiceOptions } from './service-parts.ts';

/** Builds the alerts service for `tandem up`. @throws {TandemError} `TANDEM_ALERTS_CONFIG` if a setting is invalid */
export function createSharedAlerts(options: ServiceOptions, log: Log, file: string): Promise<AlertsParts> {
  const { config, defaultAddress } = options;
  const address = config.web.listen_address ?? defaultAddress;
  return createAlertsParts(optionsFromConfig(config, file, address, labelDrops(config)), {
    ...options,
    log,
    lastGood: options.files?.alerts,
  });
}

/** Both replicas of a pair send the same alert, differing only in the replica labels. */
export function labelDrops(config: TandemConfig): LabelDrops {
  const { replica_label, extra_replica_labels } = config.dedup;
  const dropLabels = new Set([...config.alerts.drop_labels, replica_label, ...extra_replica_labels]);
  return { dropLabels, dropBeside: tenantLabelDrops(config) };
}

/** Alerts carry no tenant, so a tenant's alerts are recognised by its cluster label. */
export function tenantLabelDrops({ dedup }: TandemConfig): readonly ConditionalLabelDrop[] {
  return replicaLabelsOfTenants(dedup).map(({ replicaLabel, clusterLabel }) => ({
    label: replicaLabel,
    beside: clusterLabel,
  }));
}
