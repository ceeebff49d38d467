import type { StartRefusal } from '@tandem/admin/last-good';
import type { Log } from '@tandem/log';
import { toCloneable } from '@tandem/runtime/config';

import { labelDrops } from '../../setup/config/label-drops.ts';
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
