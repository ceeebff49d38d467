import { defined } from '@tandem/admin/defined';
import { json } from '@tandem/admin/json-response';
import { createDedup, dedupTopics } from '@tandem/dedup';
import { createForward, targetSettings } from '@tandem/forward';
import { createIngest } from '@tandem/ingest';
import { type RepartitionedLog, topicName } from '@tandem/log';
import { Auditor } from '@tandem/pairs';
import { hasRollups } from '@tandem/rollup/setup';
import { changedKeys } from '@tandem/runtime/config';
import { type Component, onStop } from '@tandem/runtime/lifecycle';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import { destinationsOf } from '../../setup/config/destinations.ts';
import { dedupSettings, forwardSettings, ingestSettings, tenantSettings } from '../../setup/config/service-settings.ts';
import { openLeases } from '../../setup/log/drivers.ts';
import { Reception } from './reception.ts';
import type { BuiltServices, ServiceName, ServiceOptions } from './service-parts.ts';

interface Part extends Partial<BuiltServices> {
  /** Starts after all other components. */
  readonly last?: Component;
}

/** The services start in this order, from the end of the pipeline to its start. */
const BUILDERS: Readonly<
  Record<ServiceName, (options: ServiceOptions, log: RepartitionedLog, reception: Reception) => Part | Promise<Part>>
> = {
  alerts,
  forward,
  rollup,
  dedup,
  ingest,
};

export async function createServices(options: ServiceOptions, log: RepartitionedLog): Promise<BuiltServices> {
  const parts: Part[] = [];
  const { samples: topic } = dedupTopics(options.config.stream.kafka.topic_prefix);
  const instances = options.services.includes('ingest') ? undefined : options.instances;
  const reception = new Reception({ log, topic, instances, now: Date.now });
  for (const name of Object.keys(BUILDERS) as ServiceName[]) {
    if (options.services.includes(name)) parts.push(await BUILDERS[name](options, log, reception));
  }
  return {
    failOpen: parts.flatMap(({ failOpen = [] }) => failOpen),
    components: [...parts.flatMap(({ components = [] }) => components), ...parts.flatMap(({ last }) => last ?? [])],
    beforeServer: parts.flatMap(({ beforeServer = [] }) => beforeServer),
    routes: parts.flatMap(({ routes = [] }) => routes),
    readiness: Object.assign({}, ...parts.map(({ readiness }) => readiness)) as BuiltServices['readiness'],
    onDedup: (config) => {
      for (const { onDedup } of parts) onDedup?.(config);
    },
    onTenants: (config) => {
      for (const { onTenants } of parts) onTenants?.(config);
    },
    onReloaded: (config) => {
      for (const { onReloaded } of parts) onReloaded?.(config);
    },
    leads: () => parts.some(({ leads }) => leads?.() === true),
    onTargets: parts.find(({ onTargets }) => onTargets !== undefined)?.onTargets,
    readRules: parts.find(({ readRules }) => readRules !== undefined)?.readRules,
    packedRules: parts.find(({ packedRules }) => packedRules !== undefined)?.packedRules,
    rulesLookbackMs: parts.find(({ rulesLookbackMs }) => rulesLookbackMs !== undefined)?.rulesLookbackMs,
    alertsConfig: parts.find(({ alertsConfig }) => alertsConfig !== undefined)?.alertsConfig,
  };
}

/** Alerts start first so that no other service can delay them. */
async function alerts(options: ServiceOptions, log: RepartitionedLog): Promise<Part> {
  const { config_file: file } = options.config.alerts;
  if (file === undefined) return {};
  const { createSharedAlerts, tenantLabelDrops } = await import('./alerts.ts');
  const { dependencies, service, routes, readiness, files, reload, dropBeside } = await createSharedAlerts(
    options,
    log,
    file,
  );
  const { component, last } = stopConcurrently(service);
  return {
    failOpen: [...dependencies, component],
    last,
    routes,
    readiness: { alerts: readiness },
    onTenants: (changed) => dropBeside(tenantLabelDrops(changed)),
    alertsConfig: { files, reload },
  };
}

function forward({ config, logger, metrics, version }: ServiceOptions, log: RepartitionedLog): Part {
  const service = createForward({
    log,
    groupPrefix: config.stream.kafka.topic_prefix,
    settings: forwardSettings(config),
    logger: logger.child({ component: 'forward' }),
    metrics,
    userAgent: `tandem/${version}`,
    now: Date.now,
  });
  return {
    components: [service],
    onTargets: (before, after) => {
      const unchanged = after.filter((target) => before.some((old) => changedKeys(old, target).length === 0));
      service.reload(after.map(targetSettings), new Set(unchanged.map(({ name }) => name)));
    },
  };
}

/** Rollup is imported lazily to keep startup fast for processes without rules. */
async function rollup(options: ServiceOptions, log: RepartitionedLog, reception: Reception): Promise<Part> {
  if (!hasRollups(options.config)) return {};
  const { createRollupParts } = await import('./rollup.ts');
  return createRollupParts(options, log, reception);
}

async function dedup(options: ServiceOptions, log: RepartitionedLog, reception: Reception): Promise<Part> {
  const { config, logger, metrics, instance } = options;
  const leases = await openLeases(config, logger.child({ component: 'lease' }));
  const service = createDedup({
    log,
    leases,
    topics: dedupTopics(config.stream.kafka.topic_prefix),
    settings: dedupSettings(config),
    instance,
    logger: logger.child({ component: 'dedup' }),
    metrics,
    clock: SYSTEM_CLOCK,
    now: Date.now,
    isReceiving: () => reception.isOpen(),
  });
  const auditor = new Auditor({
    ...{ log, config, metrics, logger: logger.child({ component: 'audit' }), now: Date.now, random: Math.random },
    status: () => service.status(),
    series: () => service.seriesCount(),
    cpuMs: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1000;
    },
  });
  return {
    components: [onStop('leases', () => leases.close()), service, auditor],
    routes: [{ method: 'GET', path: '/api/v1/ha/clusters', handler: () => json(200, service.status()) }],
    readiness: { dedup: () => service.readiness() },
    leads: () => service.holds(0),
    onDedup: (changed) => {
      service.reload(dedupSettings(changed));
      auditor.reload(changed);
    },
  };
}

function ingest({ config, logger, metrics, encoding }: ServiceOptions, log: RepartitionedLog): Part {
  const { driver, kafka } = config.stream;
  let inForce = config;
  const service = createIngest({
    log,
    reader: log,
    // Kafka's ACLs need not let ingest read `samples`.
    lastTimesTopic: topicName(kafka.topic_prefix, driver === 'kafka' ? 'clusters' : 'samples'),
    settings: ingestSettings(config),
    encoding,
    destinations: () => destinationsOf(inForce),
    logger: logger.child({ component: 'ingest' }),
    metrics,
    clock: SYSTEM_CLOCK,
    now: Date.now,
  });
  return {
    beforeServer: service.components,
    routes: service.routes,
    onTenants: (changed) => {
      service.reload(tenantSettings(changed));
    },
    onReloaded: (changed) => {
      inForce = changed;
    },
  };
}

interface ConcurrentStop {
  readonly component: Component;
  /** Must start last so that it stops first. Stopping it begins the shutdown that `component` later awaits. */
  readonly last: Component;
}

/** Lets a component stop concurrently with those started after it, since each may need most of the deadline. */
export function stopConcurrently(component: Component): ConcurrentStop {
  const { name, startDeadlineMs, stopDeadlineMs } = component;
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= Promise.resolve().then(() => component.stop()));
  return {
    component: {
      name,
      start: (signal) => component.start(signal),
      stop,
      ...defined({ startDeadlineMs, stopDeadlineMs }),
    },
    // A failure is reported when `component.stop` awaits the same promise.
    last: onStop(`${name} (early stop)`, () => void stop().catch(() => undefined)),
  };
}
