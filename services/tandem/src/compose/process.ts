import { type Address } from '@tandem/runtime/config';
import { App, Reloader, type Component } from '@tandem/runtime/lifecycle';
import {
  createServer,
  reloadRoute,
  type HttpServer,
  type ReadinessCheck,
  type ReloadAnswer,
  type ServerSecurity,
} from '@tandem/runtime/server';
import { topicName, topicSettings, type LaidOutLog, type Log } from '@tandem/log';
import { type Metrics, type RootLogger } from '@tandem/runtime/telemetry';

import { type TandemConfig } from '../config/schema.ts';
import { besideGate } from './beside-gate.ts';
import { defined } from './defined.ts';
import { layoutWatch } from './layout-watch.ts';
import { openLeases, openLog } from './drivers.ts';
import { LogHealth } from './log-health.ts';
import { RunningConfig } from './reload.ts';
import { openSecurity } from './security.ts';
import { createServices, type BuiltServices, type ServiceName } from './services.ts';
import { followSpread } from './spread-in-force.ts';
import { streamGate } from './stream-gate.ts';
import { topicOptions } from './topics.ts';

/** What a process of Tandem is made of. */
export interface ProcessOptions {
  readonly config: TandemConfig;
  readonly services: readonly ServiceName[];
  /** Where to listen when the configuration does not say. */
  readonly defaultAddress: Address;
  readonly logger: RootLogger;
  readonly metrics: Metrics;
  /** Names this process among its peers: owner of leases, member of groups. */
  readonly instance: string;
  readonly version: string;
  /** Reads the configuration again, from where it came. @throws {Error} with all that is wrong with it */
  readonly readConfig: () => TandemConfig;
  /** Called when the log has another layout than the process goes by, which has to be composed anew then. Absent: nobody looks. */
  readonly onOtherLayout?: () => void;
}

/** A process that can be started and stopped. */
export interface TandemProcess {
  readonly app: App;
  readonly server: HttpServer;
  /** Reads every configuration again, and applies what can be while the process runs; one that cannot be used changes nothing of the others. */
  readonly reload: Reload;
}

type Reload = () => Promise<readonly ReloadAnswer[]>;

/**
 * Composes services into one process. Order of start: what requests are noted in, server (healthy at once, ready at the end), stream, leases,
 * services from the end of the pipeline to its beginning; stopped the other way round, so that what was taken in still
 * moves on for as long as it can.
 */
export async function composeProcess(options: ProcessOptions): Promise<TandemProcess> {
  const logger = options.logger.child({ component: 'log' });
  const { config, onLayout } = followSpread(options.config, logger);
  const health = new LogHealth(options.metrics);
  const log = await openLog(config, logger, { onLayout, health });
  try {
    const composed = await composeOn(log, { ...options, config });
    composed.server.addReadiness('kafka', health.readiness);
    return composed;
  } catch (error) {
    // An open log keeps the process alive.
    await log.close();
    throw error;
  }
}

async function composeOn(log: LaidOutLog, options: ProcessOptions): Promise<TandemProcess> {
  const { config, logger, onOtherLayout: onOther } = options;
  // First: what a process holds once its services are there would keep one alive that cannot be secured.
  const security = await openSecurity(config, logger);
  const built = await createServices(options, {
    log,
    openLeases: () => openLeases(config, logger.child({ component: 'lease' })),
  });
  const reload = reloadOf(options, built);
  const server = listen(options, { log, built, reload, security });
  const createTopics = config.stream.driver === 'embedded';
  const gate = streamGate({
    log,
    topics: topicSettings(topicOptions(config)),
    clustersTopic: topicName(config.stream.kafka.topic_prefix, 'clusters'),
    createTopics,
    logger: logger.child({ component: 'log' }),
  });
  const components: Component[] = [
    closing('log', () => log.close()),
    ...built.beneath,
    server,
    ...besideGate({ gate, failOpen: built.failOpen, createTopics }),
    ...(onOther === undefined ? [] : [layoutWatch({ log, onOther, logger: logger.child({ component: 'log' }) })]),
    ...built.components,
  ];
  const app = new App({ components, logger: logger.child({ component: 'process' }) });
  server.addReadiness('process', () => (app.state === 'running' ? undefined : `the process is ${app.state}`));
  return { app, server, reload };
}

interface Served {
  readonly log: Log;
  readonly built: Pick<BuiltServices, 'routes' | 'readiness'>;
  readonly reload: Reload;
  readonly security: ServerSecurity | undefined;
}

function listen(options: ProcessOptions, { log, built, reload, security }: Served): HttpServer {
  const { config, defaultAddress, logger, metrics } = options;
  return createServer({
    listenAddress: config.web.listen_address ?? defaultAddress,
    routes: [...built.routes, reloadRoute({ enabled: config.web.enable_lifecycle, reload })],
    readiness: { log: pinged(() => log.ping()), ...built.readiness },
    logger: logger.child({ component: 'web' }),
    metrics,
    maxBodyBytes: config.ingest.max_body_size,
    maxBytesInFlight: config.ingest.max_inflight_size,
    ...defined({ security }),
  });
}

function reloadOf(options: ProcessOptions, { onDedup, onTenants, readRules, reloadAlerts }: BuiltServices): Reload {
  const { config, logger, metrics, readConfig } = options;
  const running = new RunningConfig(config, { logger, onDedup, onTenants, readRules });
  const read = () => running.apply(readConfig());
  const reloader = new Reloader({ read, logger: logger.child({ component: 'process' }), metrics, now: Date.now });
  return () => Promise.all([reloader.reload(), ...(reloadAlerts === undefined ? [] : [reloadAlerts()])]);
}

function pinged(ping: () => Promise<void>): ReadinessCheck {
  return () =>
    ping().then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );
}

function closing(name: string, close: () => Promise<void>): Component {
  return { name, start: () => undefined, stop: close };
}
