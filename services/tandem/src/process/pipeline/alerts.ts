import type { StartRefusal } from '@tandem/admin/last-good';
import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import type { LabelDrops } from '@tandem/alerts/start';
import { replicaLabelsOfTenants } from '@tandem/dedup';
import type { Log } from '@tandem/log';
import { toCloneable } from '@tandem/runtime/config';

import type { TandemConfig } from '../../setup/config/schema.ts';
import type { AlertsSetup } from '../alerts-thread/alerts-thread.ts';
import { RestartingAlerts } from '../alerts-thread/restarting-alerts.ts';
import type { ServiceOptions } from './service-parts.ts';

/** Builds the alerts service for `tandem up`. @throws {TandemError} `TANDEM_ALERTS_CONFIG` if a setting is invalid */
export function createSharedAlerts(options: ServiceOptions, log: Log, file: string): Promise<RestartingAlerts> {
  const { config, defaultAddress, isTls, files, logger, metrics, version } = options;
  const loaded = files?.config.loaded;
  const setup: AlertsSetup = {
    config: toCloneable(config),
    file,
    address: config.web.listen_address ?? defaultAddress,
    isTls,
    drops: labelDrops(config),
    lastGood: loaded && { storagePath: loaded.config.storage.path, configFile: loaded.file },
    version,
  };
  const onRefusal = (refusal: StartRefusal | undefined): void => {
    if (files !== undefined) files.alerts.refusal = refusal;
  };
  return RestartingAlerts.create({ setup, log, logger, metrics, onRefusal });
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
