import { hostname } from 'node:os';

import { linkHost } from '@tandem/runtime/config/address';
import type { ListenAddress } from '@tandem/runtime/server';

import { corsPatternOf, parseCorsOrigin } from '../api/cors.ts';
import type { AlertsSection } from '../config.ts';
import { DEFAULT_ALERTS_SETTINGS } from '../flags/defaults.ts';
import type { AlertsSettings } from '../service/options.ts';
import { type AlertsOptions, type AlertsWeb, orThrow, webAddress } from './options.ts';

interface Sections {
  readonly alerts: AlertsSection;
  readonly storage: { readonly path: string };
  readonly web: {
    readonly external_url?: Pick<URL, 'href'> | undefined;
    readonly allowed_origins?: readonly string[] | undefined;
  };
}

export type LabelDrops = Pick<AlertsSettings, 'dropLabels' | 'dropBeside'>;

/** Resolves the settings for `tandem up`, which takes no flags of Alertmanager. @throws {TandemError} if one is invalid */
export function optionsFromConfig(
  config: Sections,
  file: string,
  address: ListenAddress,
  drops: LabelDrops,
): AlertsOptions {
  return {
    file,
    settings: { ...DEFAULT_ALERTS_SETTINGS, mode: config.alerts.mode, ...drops },
    // The peer list shows the API address of each instance.
    peer: { name: '', advertiseAddress: '', listenAddress: `:${address.port}` },
    listen: [address],
    web: sharedWeb(config, address),
    receiverNameInMetrics: false,
    storagePath: config.storage.path,
    snapshotDirectory: config.storage.path,
  };
}

/** Routes have no prefix here. A reverse proxy must strip any path in the external URL. */
function sharedWeb({ web, alerts }: Sections, listen: ListenAddress): AlertsWeb {
  const address = webAddress({
    externalUrl: web.external_url?.href ?? '',
    routePrefix: '/',
    hostname: linkHost(listen, hostname()),
    port: listen.port,
  });
  const cors = orThrow(
    parseCorsOrigin(alerts.cors_origin ?? corsPatternOf(web.allowed_origins)),
    'invalid alerts.cors_origin',
  );
  return { ...orThrow(address), cors, getConcurrency: 0, timeoutMs: 0, isShared: true };
}
