import { createDedup, dedupTopics, type DedupService } from '@tandem/dedup';
import { createForward } from '@tandem/forward';
import { createIngest } from '@tandem/ingest';
import { type LeaseStore } from '@tandem/leases';
import { SYSTEM_CLOCK, type Component } from '@tandem/runtime/lifecycle';
import { type ReadinessCheck, type ReloadAnswer, type Route } from '@tandem/runtime/server';
import { type Log } from '@tandem/log';

import { type TandemConfig } from '../config/schema.ts';
import { dedupSettings, forwardSettings, ingestSettings, recordsForTargets, tenantSettings } from './settings.ts';
import { type ProcessOptions } from './process.ts';
import { type ReadRules } from './reload.ts';
import { stoppingEarly } from './stopping-early.ts';

/** The services of Tandem; alerts run beside others where `alerts.config_file` is set. */
export const SERVICES = ['ingest', 'dedup', 'rollup', 'forward', 'alerts'] as const;

/** One of them. */
export type ServiceName = (typeof SERVICES)[number];

/** What services are given. */
export interface Drivers {
  readonly log: Log;
  /** Called only where a service needs leases. */
  readonly openLeases: () => Promise<LeaseStore>;
}

/** What services add to a process. */
export interface BuiltServices {
  /** What does its work while the log is away, too, in the order of starting. */
  readonly failOpen: readonly Component[];
  /** What needs the log, in the order of starting, after it. */
  readonly components: readonly Component[];
  /** Started before the server, and stopped when it has answered its last request: what requests are noted in. */
  readonly beneath: readonly Component[];
  readonly routes: readonly Route[];
  readonly readiness: Readonly<Record<string, ReadinessCheck>>;
  /** Told of a configuration that was read again, where dedup is to decide by it; and where it says something else of tenants. */
  readonly onDedup: (config: TandemConfig) => void;
  readonly onTenants: (config: TandemConfig) => void;
  /** Reads rule files again, where rules are computed. */
  readonly readRules: ReadRules | undefined;
  /** Reads alertmanager.yml again, where there is one. Never rejects. */
  readonly reloadAlerts: (() => Promise<ReloadAnswer>) | undefined;
}

/** What one service adds. */
interface Part extends Partial<BuiltServices> {
  /** To be started after all others. */
  readonly last?: Component;
}

/** How each service is built, in the order of starting: from the end of the pipeline to its beginning. */
const BUILDERS: Readonly<Record<ServiceName, (options: ProcessOptions, drivers: Drivers) => Part | Promise<Part>>> = {
  alerts,
  forward,
  rollup,
  dedup,
  ingest,
};

/** Creates the services asked for. */
export async function createServices(options: ProcessOptions, drivers: Drivers): Promise<BuiltServices> {
  const parts: Part[] = [];
  for (const name of Object.keys(BUILDERS) as ServiceName[]) {
    if (options.services.includes(name)) parts.push(await BUILDERS[name](options, drivers));
  }
  return {
    failOpen: parts.flatMap(({ failOpen = [] }) => failOpen),
    components: [...parts.flatMap(({ components = [] }) => components), ...parts.flatMap(({ last }) => last ?? [])],
    beneath: parts.flatMap(({ beneath = [] }) => beneath),
    routes: parts.flatMap(({ routes = [] }) => routes),
    readiness: Object.assign({}, ...parts.map(({ readiness }) => readiness)) as BuiltServices['readiness'],
    onDedup: (config) => {
      for (const { onDedup } of parts) onDedup?.(config);
    },
    onTenants: (config) => {
      for (const { onTenants } of parts) onTenants?.(config);
    },
    readRules: parts.find(({ readRules }) => readRules !== undefined)?.readRules,
    reloadAlerts: parts.find(({ reloadAlerts }) => reloadAlerts !== undefined)?.reloadAlerts,
  };
}

/** Alerts are started first, so that no other service keeps them back. */
async function alerts(options: ProcessOptions, { log }: Drivers): Promise<Part> {
  const { config_file: file } = options.config.alerts;
  if (file === undefined) return {};
  const { alertsBeside } = await import('./alerts/alerts-beside.ts');
  const { beneath, service, routes, readiness, reload, onTenants } = await alertsBeside(options, log, file);
  const { component, last } = stoppingEarly(service);
  return {
    failOpen: [...beneath, component],
    last,
    routes,
    readiness: { alerts: readiness },
    onTenants,
    reloadAlerts: async () => {
      const outcome = await reload();
      return outcome.ok ? { ok: true, applied: [file], restart: [] } : outcome;
    },
  };
}

function forward({ config, logger, metrics, version }: ProcessOptions, { log }: Drivers): Part {
  const service = createForward({
    log,
    groupPrefix: config.stream.kafka.topic_prefix,
    settings: forwardSettings(config),
    logger: logger.child({ component: 'forward' }),
    metrics,
    userAgent: `tandem/${version}`,
    now: Date.now,
  });
  return { components: [service] };
}

/** Whether there is something to roll up, or to federate. */
export function hasRollups(config: TandemConfig): boolean {
  return recordsForTargets(config) || config.rollup.federate.match.length > 0;
}

/** Loaded where there are rules: nobody else has to wait for it. */
async function rollup(options: ProcessOptions, { log }: Drivers): Promise<Part> {
  if (!hasRollups(options.config)) return {};
  const { rollupOf } = await import('./rollup.ts');
  return rollupOf(options, log);
}

async function dedup(options: ProcessOptions, { log, openLeases }: Drivers): Promise<Part> {
  const { config, logger, metrics, instance } = options;
  const leases = await openLeases();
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
  });
  return {
    components: [{ name: 'leases', start: () => undefined, stop: () => leases.close() }, service],
    routes: [statusRoute(service)],
    readiness: { dedup: () => service.readiness() },
    onDedup: (changed) => {
      service.reload(dedupSettings(changed));
    },
  };
}

function ingest({ config, logger, metrics }: ProcessOptions, { log }: Drivers): Part {
  const service = createIngest({
    log,
    settings: ingestSettings(config),
    logger: logger.child({ component: 'ingest' }),
    metrics,
    clock: SYSTEM_CLOCK,
    now: Date.now,
  });
  return {
    beneath: service.components,
    routes: service.routes,
    onTenants: (changed) => {
      service.reload(tenantSettings(changed));
    },
  };
}

/** What dedup does now, for people and programs. */
function statusRoute(service: DedupService): Route {
  return {
    method: 'GET',
    path: '/api/v1/ha/clusters',
    handler: () => ({
      status: 200,
      headers: { 'content-type': 'application/json' },
      body: `${JSON.stringify(service.status())}\n`,
    }),
  };
}
