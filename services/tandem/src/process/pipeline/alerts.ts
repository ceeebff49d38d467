import { hostname } from 'node:os';

import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import { corsPatternOf, parseCorsOrigin } from '@tandem/alerts';
import { replicaLabelsOfTenants } from '@tandem/dedup';
import type { Log } from '@tandem/log';
import type { ListenAddress } from '@tandem/runtime/server';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { DEFAULT_ALERTS_SETTINGS } from '../alerts/defaults.ts';
import { type AlertsOptions, type AlertsWeb, orThrow, webAddress } from '../alerts/options.ts';
import { type AlertsParts, createAlertsParts } from '../alerts/parts.ts';
import type { ProcessOptions } from './service-parts.ts';

/** Builds the alerts service for `tandem up`. @throws {TandemError} `TANDEM_ALERTS_CONFIG` if a setting is invalid */
export function createSharedAlerts(options: ProcessOptions, log: Log, file: string): Promise<AlertsParts> {
  const { config, defaultAddress } = options;
  return createAlertsParts(sharedOptions(config, file, config.web.listen_address ?? defaultAddress), {
    ...options,
    log,
  });
}

function sharedOptions(config: TandemConfig, file: string, address: ListenAddress): AlertsOptions {
  const { alerts, storage } = config;
  return {
    file,
    settings: { ...DEFAULT_ALERTS_SETTINGS, mode: alerts.mode, ...labelDrops(config) },
    // The peer list shows the API address of each instance.
    peer: { name: '', advertiseAddress: '', listenAddress: `:${address.port}` },
    listen: [address],
    web: sharedWeb(config, address.port),
    receiverNameInMetrics: false,
    snapshotDirectory: storage.path,
  };
}

/** Both replicas of a pair send the same alert, differing only in the replica labels. */
export function labelDrops(config: TandemConfig): Pick<AlertsOptions['settings'], 'dropLabels' | 'dropBeside'> {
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

/** Routes have no prefix here. A reverse proxy must strip any path in the external URL. */
function sharedWeb({ web, alerts }: TandemConfig, port: number): AlertsWeb {
  const address = webAddress({
    externalUrl: web.external_url?.href ?? '',
    routePrefix: '/',
    hostname: hostname(),
    port,
  });
  const cors = orThrow(
    parseCorsOrigin(alerts.cors_origin ?? corsPatternOf(web.allowed_origins)),
    'invalid alerts.cors_origin',
  );
  return { ...orThrow(address), cors, getConcurrency: 0, timeoutMs: 0, isShared: true };
}
