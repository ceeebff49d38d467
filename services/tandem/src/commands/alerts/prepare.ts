import { hostname } from 'node:os';

import { openWebSecurity, reportExposure } from '@tandem/access';
import { corsPatternOf } from '@tandem/alerts';
import { TandemError } from '@tandem/runtime/errors';
import type { RootLogger } from '@tandem/runtime/telemetry';

import { machineAddresses, remotePeers } from '../../process/alerts/instance.ts';
import { orThrow } from '../../process/alerts/options.ts';
import { composeAlertsProcess } from '../../process/alerts/standalone.ts';
import { processBasics, type TandemProcess } from '../../process/assemble.ts';
import type { AlertsConsole } from '../../process/context.ts';
import { PASSWORD_WORKER } from '../../setup/security.ts';
import type { AlertFlags, AlertsCommandLine } from './alert-flags.ts';
import { alertsOptions, parseFeatures } from './settings.ts';
import { alertsTandemConfig, type AlertsTandemConfig } from './tandem-config.ts';

/** Builds the process from flags, environment and files. @throws {Error} if any of them is invalid */
export async function prepareAlerts(
  commandLine: AlertsCommandLine,
  logger: RootLogger,
  console: AlertsConsole,
): Promise<TandemProcess> {
  const { values: flags } = commandLine;
  if (flags['web.systemd-socket'])
    throw new TandemError('TANDEM_ALERTS_CONFIG', '--web.systemd-socket is not supported');
  const features = orThrow(parseFeatures(flags['enable-feature']), 'error parsing the feature flag list');
  if (features.unused.length > 0)
    logger.warn({ features: features.unused.join(',') }, 'ignoring features that have no effect in Tandem');
  const config = await tandemConfig(commandLine, logger);
  const { web, ingest, alerts } = config;
  const corsOrigin = alerts.cors_origin ?? corsPatternOf(web?.allowed_origins);
  const options = alertsOptions(commandLine, features, { ...alerts, cors_origin: corsOrigin });
  const source = {
    file: flags['web.config.file'] || undefined,
    setting: '--web.config.file',
    routePrefix: options.web.routePrefix,
  };
  const security = await openWebSecurity(source, web && ingest && { web, ingest }, {
    logger,
    passwordWorker: PASSWORD_WORKER,
  });
  warnAboutRemotePeers(flags, config, logger);
  const access = { web: web ?? {}, ingest: ingest ?? { credentials: [], tenant_header: '' } };
  const basics = processBasics(logger);
  const composed = await composeAlertsProcess(options, { ...basics, config, security, access, console });
  const hasDefaultCors = (flags['web.cors.origin'] ?? corsOrigin) === undefined;
  reportExposure({ web, security, hasDefaultCors }, basics.metrics, logger);
  return composed;
}

/** Only an explicit `--storage.path` overrides the Tandem configuration, so that services can share a log. */
async function tandemConfig(
  { values, given, prefixed }: AlertsCommandLine,
  logger: RootLogger,
): Promise<AlertsTandemConfig> {
  const { config, warnings } = await alertsTandemConfig({
    flags: prefixed,
    file: values['tandem.config-file'],
    storagePath: given.has('storage.path') ? values['storage.path'] : undefined,
    environment: process.env,
  });
  for (const warning of warnings) logger.warn({ warning }, 'configuration');
  return config;
}

/** Machines cannot share an embedded log, so each of them would send its own notifications. */
function warnAboutRemotePeers(flags: AlertFlags, { stream }: AlertsTandemConfig, logger: RootLogger): void {
  if (stream.driver !== 'embedded' || flags['cluster.peer'].length === 0) return;
  const machine = { hostname: hostname(), addresses: new Set(machineAddresses({ loopback: true })) };
  void remotePeers(flags['cluster.peer'], machine).then((peers) => {
    if (peers.length === 0) return;
    const remedy =
      'set stream.driver to kafka in the Tandem configuration, or each machine will send its own notifications';
    logger.warn({ peers: peers.join(' '), remedy }, 'peers on other machines need the log on Kafka');
  });
}
