import type { Integration } from '@tandem/alertmanager';
import {
  type AlertmanagerConfig,
  type HttpConfig,
  type ReceiverConfig,
  receiversOf,
} from '@tandem/alertmanager/config';
import { Templates } from '@tandem/alertmanager/templates';
import { TandemError } from '@tandem/runtime/errors';
import { checkTls, type Environment, Redactor } from '@tandem/runtime/http-client';
import type { Logger } from '@tandem/runtime/telemetry';

import type { RouteLabelRenderer } from '../dispatch/routing.ts';
import { MAX_REQUESTS } from '../dispatch/send-slots.ts';
import { Driver } from './common/driver.ts';
import type { OwnLog } from './common/receiver-type.ts';
import { integrationsOf } from './registry.ts';
import { routeLabelRenderer } from './route-labels.ts';
import { refersToSecretManager, unsupportedReceivers } from './unsupported.ts';

/** An instance whose packets are dropped has to fail this soon, so that the next one can send. */
const CONNECT_TIMEOUT_MS = 15_000;

export interface IntegrationsOptions {
  /** `--web.external-url` without a trailing slash. */
  readonly externalUrl: string;
  /** Version for `User-Agent: Alertmanager/<version>`. */
  readonly version: string;
  /** Environment variables, for `proxy_from_environment`. */
  readonly environment: Environment;
  /** Default: the built-in templates alone. */
  readonly templates?: Templates;
  /** Receives warnings, such as about a truncated title. */
  readonly logger?: Pick<Logger, 'warn'>;
  /** For `kafka_configs` without brokers. */
  readonly ownLog?: OwnLog | undefined;
  /** Wall clock, Unix ms. Default `Date.now`. */
  readonly now?: () => number;
}

export interface Integrations {
  /** Integrations by receiver name, in Alertmanager's order. Only receivers that a route uses are included. */
  readonly byReceiver: ReadonlyMap<string, readonly Integration[]>;
  readonly renderRouteLabels: RouteLabelRenderer;
  /** Waits for requests in flight, then closes all connections. Idempotent. */
  close(): Promise<void>;
}

/**
 * Creates the integrations of every receiver that a route uses.
 *
 * @throws {TandemError} `TANDEM_RECEIVERS_CONFIG` for unsupported settings and unusable TLS files
 */
export function createIntegrations(config: AlertmanagerConfig, options: IntegrationsOptions): Integrations {
  const { refused } = unsupportedReceivers(config);
  if (refused.length > 0) throw new TandemError('TANDEM_RECEIVERS_CONFIG', refused.join('; '));
  const used = receiversOf(config.route);
  const receivers = config.receivers.filter(({ name }) => used.has(name));
  const { now = Date.now, templates = new Templates([], { now, authoredLabels: config.global.authored_labels }) } =
    options;
  const byReceiver = receivers.map((receiver) => [receiver.name, createDrivers(receiver, templates, options)] as const);
  let closed: Promise<unknown> | undefined;
  return {
    byReceiver: new Map(byReceiver),
    renderRouteLabels: routeLabelRenderer(templates, options.externalUrl, options.logger),
    close: async () => {
      closed ??= Promise.all(byReceiver.flatMap(([, drivers]) => drivers.map((driver) => driver.close())));
      await closed;
    },
  };
}

function createDrivers(
  receiver: ReceiverConfig,
  templates: Templates,
  options: IntegrationsOptions,
): readonly Driver[] {
  const { externalUrl, version, environment, logger, now = Date.now } = options;
  const shared = {
    userAgent: `Alertmanager/${version}`,
    environment,
    now,
    templates,
    externalUrl,
    ownLog: options.ownLog,
    maxConnections: MAX_REQUESTS,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
  };
  return integrationsOf(receiver).map(({ definition, config, index, path }) => {
    const source = { receiver: receiver.name, integration: `${definition.type}[${index}]` };
    const warn = (message: string): void => logger?.warn(source, message);
    try {
      checkHttp(config.http_config);
      if (refersToSecretManager(config.tls_config))
        throw new TypeError('tls_config refers to a secret manager (…_ref), which is not supported');
      return new Driver(definition, config, index, { ...shared, warn, redactor: new Redactor() });
    } catch (cause) {
      const message = `cannot use receiver "${receiver.name}", ${path}`;
      throw new TandemError('TANDEM_RECEIVERS_CONFIG', message, { cause });
    }
  });
}

/** Validates the settings that can be checked without sending anything. */
function checkHttp(http: HttpConfig | undefined): void {
  if (http === undefined) return;
  checkTls(http.tls_config);
  if (http.oauth2 === undefined) return;
  checkTls(http.oauth2.tls_config);
  if (!URL.canParse(http.oauth2.token_url)) throw new TypeError('oauth2.token_url is not a valid URL');
}
