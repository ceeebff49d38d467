import { defined } from '@tandem/admin/defined';
import { json } from '@tandem/admin/json-response';
import { abandonedAmong } from '@tandem/admin/status/abandoned';
import { dedupTopics, joinStatuses } from '@tandem/dedup';
import { sendingSchedule } from '@tandem/forward';
import { createIngest } from '@tandem/ingest';
import { type RepartitionedLog, topicName } from '@tandem/log';
import { createFederation, type FederationOptions } from '@tandem/rollup/federate';
import { federationSettings, hasRollups } from '@tandem/rollup/setup';
import { type Component, onStop } from '@tandem/runtime/lifecycle';
import { processBudget } from '@tandem/runtime/memory';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import { destinationsOf } from '../../setup/config/destinations.ts';
import { ingestSettings, tenantSettings } from '../../setup/config/service-settings.ts';
import { dedupParts, forwardParts, type PartitionOptions } from '../partitions/partition-services.ts';
import { PartitionThreads } from '../partitions/partition-threads.ts';
import { Reception } from './reception.ts';
import type { BuiltServices, ServiceName, ServiceOptions } from './service-parts.ts';
import { untilCurrent } from './until-current.ts';

interface Part extends Partial<BuiltServices> {
  /** Starts after all other components. */
  readonly last?: Component;
  /** The rules that the process evaluates. */
  readonly rules?: FederationOptions['rules'];
}

export async function createServices(options: ServiceOptions, log: RepartitionedLog): Promise<BuiltServices> {
  const { samples: topic } = dedupTopics(options.config.stream.kafka.topic_prefix);
  const instances = options.services.includes('ingest') ? undefined : options.instances;
  const isLogFull = options.config.stream.driver === 'embedded' ? options.isLogFull : undefined;
  const reception = new Reception({ log, topic, instances, isLogFull, now: Date.now });
  const runs = (name: ServiceName): boolean => options.services.includes(name);
  const ofAlerts = runs('alerts') ? await alerts(options, log) : {};
  const partitioned = await partitionServices(options, log, reception);
  const ofRollup = runs('rollup') ? await rollup(options, log, reception) : {};
  // Without rules, `tandem up` runs no rollup, but still has series to serve.
  const servesSeries = runs('rollup') || (runs('ingest') && runs('dedup'));
  const ofFederation = servesSeries ? federation(options, log, ofRollup.rules) : {};
  // The services start in this order, from the end of the pipeline to its start.
  const { forward = {}, dedup = {}, threads = {} } = partitioned;
  const ofIngest = runs('ingest') ? ingest(options, log) : {};
  const parts: Part[] = [ofAlerts, threads, forward, ofRollup, ofFederation, dedup, ofIngest];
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
    putAlerts: ofAlerts.putAlerts,
    handOver: threads.handOver,
  };
}

/** Alerts start first so that no other service can delay them. */
async function alerts(options: ServiceOptions, log: RepartitionedLog): Promise<Part> {
  const { config_file: file } = options.config.alerts;
  if (file === undefined) return {};
  const { createSharedAlerts } = await import('./alerts.ts');
  const { tenantLabelDrops } = await import('../../setup/config/label-drops.ts');
  const service = await createSharedAlerts(options, log, file);
  const { component, last } = stopConcurrently(service);
  return {
    failOpen: [component],
    last,
    routes: service.routes,
    readiness: { alerts: () => service.readiness() },
    onTenants: (changed) => service.dropBeside(tenantLabelDrops(changed)),
    alertsConfig: service,
    putAlerts: service.putAlerts,
  };
}

/** Rollup is imported lazily to keep startup fast for processes without rules. */
async function rollup(options: ServiceOptions, log: RepartitionedLog, reception: Reception): Promise<Part> {
  if (!hasRollups(options.config)) return {};
  const { createRollupParts } = await import('./rollup.ts');
  return createRollupParts(options, log, reception);
}

function federation(
  { config, logger, metrics }: ServiceOptions,
  log: RepartitionedLog,
  rules: Part['rules'] = { configured: [] },
): Part {
  const service = createFederation({
    log,
    rules,
    settings: federationSettings(config),
    budget: processBudget(),
    logger: logger.child({ component: 'rollup' }),
    metrics,
    now: Date.now,
  });
  return {
    components: [service],
    routes: [service.route],
    readiness: { federation: service.readiness },
    onReloaded: (changed) => service.keepWarm(changed.rollup.federate.match),
  };
}

async function partitionServices(
  options: ServiceOptions,
  log: RepartitionedLog,
  reception: Reception,
): Promise<Partial<Record<'forward' | 'dedup' | 'threads', Part>>> {
  const { services, logger } = options;
  if (!services.includes('dedup') && !services.includes('forward')) return {};
  const isReceiving = (): Promise<boolean> => reception.isOpen();
  const isAbandoned = abandonedAmong('dedup', options.instances, () => performance.now());
  const book = sendingSchedule(() => performance.now());
  const threads: PartitionThreads = new PartitionThreads({
    ...options,
    log,
    isReceiving,
    isAbandoned,
    book,
    logger: logger.child({ component: 'process' }),
    settingsRead: () => dedup?.service.settingsRead,
  });
  const cpuMs = (): number => threads.ownCpuMs();
  const { component, last } = stopConcurrently(threads);
  const own: PartitionOptions = { ...options, log, groups: threads.groups, isReceiving, isAbandoned, book, cpuMs };
  const forward = services.includes('forward') ? forwardParts(own) : {};
  const dedup = services.includes('dedup') ? await dedupParts(own) : undefined;
  return {
    forward,
    dedup:
      dedup === undefined
        ? {}
        : {
            ...dedup,
            routes: [
              {
                method: 'GET',
                path: '/api/v1/ha/clusters',
                handler: async () => {
                  const others = await threads.statuses();
                  return json(200, joinStatuses(dedup.service.status(), others));
                },
              },
            ],
            readiness: {
              dedup: () => dedup.service.readiness(),
              partitions: untilCurrent(
                options,
                () =>
                  dedup.service.readiness() === undefined &&
                  log.isSettled &&
                  !dedup.service.isTakingOver &&
                  threads.areCurrent,
              ),
            },
            leads: () => dedup.service.holds(0) || threads.leads(),
          },
    threads: {
      components: [component],
      last,
      readiness: { threads: () => threads.readiness() },
      handOver: () => threads.handOver(),
      onReloaded: (config) => threads.reload(config),
    },
  };
}

function ingest(options: ServiceOptions, log: RepartitionedLog): Part {
  const { config, logger, metrics } = options;
  const { driver, kafka } = config.stream;
  let inForce = config;
  const service = createIngest({
    log,
    reader: log,
    unpairedPartitions: () => log.originalPartitions(),
    // Kafka's ACLs need not let ingest read `samples`.
    lastTimesTopic: topicName(kafka.topic_prefix, driver === 'kafka' ? 'clusters' : 'samples'),
    settings: ingestSettings(config),
    encoding: () => inForce.stream.encoding,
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
