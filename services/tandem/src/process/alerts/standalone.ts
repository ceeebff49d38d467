import { setMaxListeners } from 'node:events';

import { type AccessConfig, guardEntrance, refusingForgedPosts } from '@tandem/access';
import { defined } from '@tandem/admin/defined';
import { topicName, type TopicSettings, topicSettings } from '@tandem/log';
import type { HttpResponse, ReloadAnswer, Route, ServerSecurity } from '@tandem/runtime/server';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { type LogConfig, topicOptions } from '../../setup/log/drivers.ts';
import { assembleProcess, onStop, type ProcessBasics, type TandemProcess } from '../assemble.ts';
import type { AlertsConsole } from '../context.ts';
import type { AlertsOptions } from './options.ts';
import { ALERTS_TOPICS, createAlertsParts } from './parts.ts';

/** The deadlines for the whole shutdown and for in-flight requests. Alertmanager stops within 5 s. */
const STOP_MS = 4800;
const REQUESTS_STOP_MS = 2000;

interface StandaloneOptions extends ProcessBasics {
  readonly config: LogConfig & Partial<Pick<TandemConfig, 'web' | 'reload'>>;
  readonly security: ServerSecurity | undefined;
  readonly access: AccessConfig;
  readonly console: AlertsConsole;
}

/**
 * Builds `tandem alerts` without starting it. Its server behaves like Alertmanager's, and accepts alerts even before
 * the log is available.
 *
 * @throws {TandemError} if the configuration is invalid
 */
export function composeAlertsProcess(alerts: AlertsOptions, options: StandaloneOptions): Promise<TandemProcess> {
  const { config, security, access, logger, version } = options;
  const { routePrefix, externalUrl } = alerts.web;
  const [listenAddress, ...additionalAddresses] = alerts.listen;
  const entrance = guardEntrance({ ...config.web, external_url: new URL(externalUrl), routePrefix }, security, logger);
  return assembleProcess({ ...options, services: ['alerts'] }, async (log, health) => {
    const { dependencies, service, routes, files, reload } = await createAlertsParts(alerts, {
      ...options,
      log,
      health,
      isTls: security?.tls !== undefined,
    });
    const stopping = new AbortController();
    // Each open page listens to it.
    setMaxListeners(Infinity, stopping.signal);
    const context = { log, config: () => config, localRoutes: routes, version, stopping: stopping.signal };
    const ofConsole = options.console(
      { ...context, logger: logger.child({ component: 'console' }), now: Date.now },
      { access, externalUrl: new URL(externalUrl), routePrefix },
    );
    return {
      server: {
        listenAddress,
        additionalAddresses,
        sendersAddress: config.web?.senders_listen_address,
        listeningMessage: 'Listening on',
        routePrefix,
        logger,
        stopDeadlineMs: REQUESTS_STOP_MS,
        ...defined({ security: entrance }),
      },
      routes: () => [
        refusingForgedPosts(alertsReloadRoute(routePrefix, reload), new URL(externalUrl)),
        ...ofConsole,
        ...routes,
      ],
      reported: { config: () => config },
      gate: { topics: alertsTopicSettings(config) },
      afterServer: [onStop('console', () => stopping.abort())],
      failOpen: [...dependencies, service],
      drainDeadlineMs: STOP_MS,
      reloadables: [{ files, reload }],
    };
  });
}

function alertsTopicSettings(config: LogConfig): readonly TopicSettings[] {
  const options = topicOptions(config);
  const names = new Set(ALERTS_TOPICS.map((id) => topicName(options.prefix, id)));
  if (config.stream.driver === 'embedded') names.add(topicName(options.prefix, 'instances'));
  return topicSettings(options).filter(({ name }) => names.has(name));
}

const ALLOW = 'OPTIONS, POST';

/** Serves `POST /-/reload` with the same responses as Alertmanager. */
function alertsReloadRoute(routePrefix: string, reload: () => Promise<ReloadAnswer>): Route {
  return {
    method: '*',
    path: `${routePrefix}/-/reload`,
    handler: async ({ method }) => {
      if (method === 'OPTIONS') return { status: 200, headers: { allow: ALLOW } };
      if (method !== 'POST') return text(405, 'Method Not Allowed\n', { allow: ALLOW });
      const outcome = await reload();
      return outcome.ok ? { status: 200 } : text(500, `failed to reload config: ${outcome.problem}\n`);
    },
  };
}

function text(status: number, body: string, headers: Readonly<Record<string, string>> = {}): HttpResponse {
  return {
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff', ...headers },
    body,
  };
}
