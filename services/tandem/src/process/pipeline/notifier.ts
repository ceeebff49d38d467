import { hostname } from 'node:os';

import { labelsOfTenants } from '@tandem/dedup';
import { type RepartitionedLog, topicName } from '@tandem/log';
import { type Destination, Notifier, type NotifierSettings } from '@tandem/notifier';
import { type ActiveRules, ROLLUP_METRICS } from '@tandem/rollup';
import { tenantLabelling } from '@tandem/rollup/setup';
import { isAlerting } from '@tandem/rule-sources/config';
import { linkHost } from '@tandem/runtime/config/address';
import { processBudget } from '@tandem/runtime/memory';
import { WALL_CLOCK } from '@tandem/runtime/time';

import type { TandemConfig } from '../../setup/config/schema.ts';
import type { ServiceOptions } from './service-parts.ts';

interface NotifierParts {
  readonly notifier: Notifier;
  readonly settings: () => NotifierSettings;
  /** Whether the alerts service runs in this process. */
  readonly hasAlertsApi: boolean;
  readonly reload: (config: TandemConfig) => void;
}

/** Builds the sender of the alerts that rules produce. */
export function createNotifier(
  options: ServiceOptions,
  log: RepartitionedLog,
  rules: ActiveRules,
  isLogFull: () => boolean,
): NotifierParts {
  const { logger, metrics, version, services } = options;
  let { config } = options;
  let current = notifierSettings(options);
  const settings = (): NotifierSettings => current;
  const prefix = config.stream.kafka.topic_prefix;
  const hasAlertsApi = services.includes('alerts') && config.alerts.config_file !== undefined;
  let isExpected = false;
  const find = async (): Promise<readonly Destination[]> => {
    const { findOwnService } = await import('./own-alerts-service.ts');
    const found = await findOwnService({ log, config: () => config, isLocal: hasAlertsApi, isExpected });
    isExpected = found.length > 0;
    return found;
  };
  const notifier = new Notifier({
    log,
    rules,
    settings,
    isLogFull,
    metrics,
    budget: processBudget(),
    clock: WALL_CLOCK,
    logger: logger.child({ component: 'notifier' }),
    topics: { clusters: topicName(prefix, 'clusters'), rollups: topicName(prefix, 'rollups') },
    group: `${prefix}rollup-notifier`,
    ownService: { name: 'tandem', find },
    userAgent: `tandem/${version}`,
    environment: process.env,
    onUnreadable: () => metrics.instruments(ROLLUP_METRICS).unreadable.inc({ topic: 'rollups' }),
  });
  const reload = (changed: TandemConfig): void => {
    config = changed;
    current = notifierSettings({ ...options, config });
    notifier.start();
  };
  return { notifier, settings, hasAlertsApi, reload };
}

export function notifierSettings({
  config,
  defaultAddress,
  isTls = false,
}: Pick<ServiceOptions, 'config' | 'defaultAddress'> & { readonly isTls?: boolean }): NotifierSettings {
  const { rollup, web, ingest, dedup } = config;
  const { alerting } = rollup;
  const address = web.listen_address ?? defaultAddress;
  const own = `${isTls ? 'https' : 'http'}://${linkHost(address, hostname())}:${address.port}`;
  const labelsOf = labelsOfTenants(dedup);
  return {
    isEnabled: isAlerting(config),
    alerting,
    externalUrl: ((alerting.external_url ?? web.external_url)?.href ?? own).replace(/\/+$/u, ''),
    tenantHeader: ingest.tenant_header.toLowerCase(),
    ...tenantLabelling(config),
    clusterLabelOf: (tenant) => labelsOf(tenant).clusterLabel,
  };
}
