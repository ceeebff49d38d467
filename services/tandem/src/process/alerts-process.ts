import { guardEntrance, openWebSecurity, refusingForgedPosts } from '@tandem/access';
import { LastGood } from '@tandem/admin/last-good';
import type { AlertsCommandLine } from '@tandem/alerts/flags';
import { ALERTS_TOPICS, alertsReloadRoute, createAlertsParts, optionsFromFlags } from '@tandem/alerts/start';
import { topicName, type TopicSettings, topicSettings } from '@tandem/log';
import { formatAddress } from '@tandem/runtime/config/address';
import type { Route, ServerOptions } from '@tandem/runtime/server';
import { NO_LOGGER, type RootLogger } from '@tandem/runtime/telemetry';
import { topicOptions } from '@tandem/topics/setup';

import type { LoadedAlertsTandem } from '../setup/config/alerts-config.ts';
import type { LogConfig } from '../setup/log/drivers.ts';
import { clientSecretFiles } from '../setup/secret-files.ts';
import { alertsHostsOf, PASSWORD_WORKER } from '../setup/security.ts';
import { assembleProcess, processBasics, type TandemProcess } from './assemble.ts';
import type { AlertsContext, ConsoleSite } from './context.ts';
import { chooseListening } from './listening.ts';
import { localService } from './trouble-pages.ts';

/** The deadlines for the whole shutdown and for in-flight requests. Alertmanager stops within 5 s. */
const STOP_MS = 4800;
const REQUESTS_STOP_MS = 2000;

/**
 * Builds `tandem alerts` without starting it. Its server behaves like Alertmanager's, and accepts alerts even before
 * the log is available.
 *
 * @throws {TandemError} if the configuration is invalid
 */
export async function composeAlertsProcess(
  commandLine: AlertsCommandLine,
  { config, drops, source: configFile }: LoadedAlertsTandem,
  logger: RootLogger,
  consoleRoutes: (context: AlertsContext, site: ConsoleSite) => readonly Route[],
  migrateOwnLog: (site: Pick<ServerOptions, 'listenAddress' | 'routePrefix' | 'security'>) => Promise<void>,
): Promise<TandemProcess> {
  const { values: flags } = commandLine;
  const { web, ingest } = config;
  const stated = optionsFromFlags(commandLine, config, drops, logger);
  const { routePrefix } = stated.web;
  const source = {
    file: flags['web.config.file'] || web?.config_file,
    setting: '--web.config.file or web.config_file',
    routePrefix,
  };
  const access = { web: web ?? {}, ingest };
  const security = await openWebSecurity(source, access, { logger, passwordWorker: PASSWORD_WORKER });
  const hasFlag = commandLine.given.has('web.listen-address');
  const listening = chooseListening({
    named: hasFlag ? stated.listen[0] : undefined,
    defaultPort: stated.listen[0].port,
    environment: process.env,
    hasKey: false,
    security,
    folder: stated.storagePath,
    needsFolder: true,
    snapshotFolder: stated.snapshotDirectory,
  });
  // Links and the address in the member's record follow from the listen address.
  const withAddress = {
    ...commandLine,
    values: { ...flags, 'web.listen-address': [formatAddress(listening.address)] },
  };
  const alerts = hasFlag ? stated : optionsFromFlags(withAddress, config, drops, NO_LOGGER);
  const externalUrl = new URL(alerts.web.externalUrl);
  const [listenAddress, ...additionalAddresses] = alerts.listen;
  const entrance = guardEntrance(
    {
      ...web,
      external_url: externalUrl,
      ownHosts: [...alerts.listen.map(({ host }) => host), web?.external_url?.hostname ?? '', ...alertsHostsOf(config)],
      corsOrigin: flags['web.cors.origin'] ?? config.alerts.cors_origin,
      routePrefix,
    },
    security,
    logger,
  );
  const ofKafka = clientSecretFiles({ stream: config.stream });
  const migrate = (): Promise<void> => migrateOwnLog({ listenAddress, routePrefix, security });
  const options = { ...processBasics(logger), config, services: ['alerts'], routePrefix, listening, migrate };
  const { version } = options;
  return assembleProcess(options, async ({ log, health: { readiness }, stopping }) => {
    const lastGood = new LastGood<string>('alerts', alerts.storagePath, alerts.file);
    const host = { ...options, log, lastGood, readiness, isTls: security.tls !== undefined };
    const {
      dependencies,
      service,
      routes,
      files,
      reload: reloadRoutes,
      secretFiles,
      putAlerts,
      peerProblem,
    } = await createAlertsParts(alerts, host);
    if (configFile?.lastGood.refusal === undefined) configFile?.accept(logger);
    const checkKeys =
      configFile && (await import('./alerts-restart-keys.ts')).restartCheck(configFile, logger, options.metrics);
    const reload: typeof reloadRoutes = () => {
      checkKeys?.();
      return reloadRoutes();
    };
    const context = { log, config: () => config, localRoutes: routes, version, stopping };
    const ofConsole = consoleRoutes(
      { ...context, logger: logger.child({ component: 'console' }), now: Date.now },
      { access, externalUrl, routePrefix },
    );
    return {
      server: {
        listenAddress,
        additionalAddresses,
        sendersAddress: web?.senders_listen_address,
        readiness: { peers: peerProblem },
        listeningMessage: 'Listening on',
        routes: [refusingForgedPosts(alertsReloadRoute(routePrefix, reload), externalUrl), ...ofConsole, ...routes],
        logger,
        stopDeadlineMs: REQUESTS_STOP_MS,
        security: entrance,
      },
      reported: { config: () => config },
      gate: { topics: alertsTopicSettings(config), awaitsTopics: true },
      failOpen: [...dependencies, service],
      drainDeadlineMs: STOP_MS,
      reloadables: [
        {
          files: () => [...files(), ...(configFile?.loaded.file === undefined ? [] : [configFile.loaded.file])],
          reload,
        },
      ],
      loadedFiles: [lastGood, { kind: 'tandem', refusal: configFile?.lastGood.refusal, needsRestart: true }],
      pages: {
        troubles: () => Promise.resolve([]),
        settings: () => Promise.resolve({ externalUrl: alerts.web.externalUrl, tenant: '' }),
        findOwn: localService(putAlerts),
      },
      secretFiles: () => [...ofKafka, ...security.secretFiles(), ...secretFiles()],
    };
  });
}

function alertsTopicSettings(config: LogConfig): readonly TopicSettings[] {
  const options = topicOptions(config);
  const names = new Set(ALERTS_TOPICS.map((id) => topicName(options.prefix, id)));
  if (config.stream.driver === 'embedded')
    for (const id of ['instances', 'layout'] as const) names.add(topicName(options.prefix, id));
  return topicSettings(options).filter(({ name }) => names.has(name));
}
