import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';

import { defined } from '@tandem/admin/defined';
import { closeToOthers } from '@tandem/admin/log/private-files';
import type { OwnReports } from '@tandem/admin/status/instance-reader';
import { Reporter, type ReporterOptions } from '@tandem/admin/status/reporter';
import { REPORTED } from '@tandem/doctor/process';
import type { Log, LogLayout, RepartitionedLog } from '@tandem/log';
import type { Needs } from '@tandem/log/embedded';
import { App, type Component, onStop, Supervisor } from '@tandem/runtime/lifecycle';
import { reportSecretFiles, type SecretFiles } from '@tandem/runtime/secret-files';
import { createServer, type HttpServer, type ServerOptions } from '@tandem/runtime/server';
import { createMetrics, type Metrics, type RootLogger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../setup/config/schema.ts';
import { instancesTopicOf, type LogConfig, openLog } from '../setup/log/drivers.ts';
import { earlierFormatRefusal } from '../setup/log/format.ts';
import { LogHealth } from '../setup/log/health.ts';
import { behindGate, streamGate, type StreamGateOptions } from '../setup/log/stream-gate.ts';
import { topicWatch } from '../setup/log/topic-watch.ts';
import { VERSION } from '../version.ts';
import { autoReload, type Reloadable } from './auto-reload.ts';
import { type Listening, listeningNote, whileUsersLast } from './listening.ts';
import { checkLogOrigin } from './log-origin.ts';
import { fileTroubles, type LoadedFiles, reportRefusals } from './refused-files.ts';
import { troublePages, type TroubleSource } from './trouble-pages.ts';

/** What every process is started with. */
export interface ProcessBasics {
  readonly logger: RootLogger;
  readonly metrics: Metrics;
  /** Identifies this process in its reports, as a lease owner and as a consumer group member. */
  readonly instance: string;
  readonly version: string;
}

export function processBasics(logger: RootLogger): ProcessBasics {
  const instance = `${hostname()}-${randomBytes(4).toString('hex')}`;
  return { logger, metrics: createMetrics({ version: VERSION }), instance, version: VERSION };
}

interface AssemblyOptions extends ProcessBasics {
  readonly config: LogConfig & Partial<Pick<TandemConfig, 'reload'>>;
  /** The names under which the process reports. */
  readonly services: readonly string[];
  /** Either empty or a path such as `/alerts`. */
  readonly routePrefix?: string;
  /** Says why the process has its address, unless its caller has chosen that freely. */
  readonly listening?: Listening;
  readonly onLayout?: (layout: LogLayout) => void;
  /** By default nothing is freed early, and a log that is full of samples still takes this process' records. */
  readonly needs?: Needs;
  /** Migrates an embedded log of an earlier format. Without it, the process refuses such a log. */
  readonly migrate?: (() => Promise<void>) | undefined;
}

/** What every process has before its services are built. */
export interface ProcessCore {
  readonly log: RepartitionedLog;
  readonly health: LogHealth;
  readonly supervisor: Supervisor;
  /** It has no report before the process has started. */
  readonly ownReports: OwnReports;
  /** Aborts before the server waits for its requests. */
  readonly stopping: AbortSignal;
}

/** What distinguishes one process from another. Each list of components is in start order. */
export interface ProcessParts {
  readonly server: Omit<ServerOptions, 'routePrefix' | 'metrics'>;
  readonly reported: Pick<ReporterOptions, 'config' | 'rules'>;
  /** The topics that must be in order before `components` start. */
  readonly gate: Pick<StreamGateOptions, 'topics' | 'awaitsTopics'>;
  /** Components that request handlers use. They stop after the server's last response. */
  readonly beforeServer?: readonly Component[];
  /** Components that also work while the log is unavailable. */
  readonly failOpen: readonly Component[];
  /** Components that start once the log is available. */
  readonly components?: readonly Component[];
  readonly drainDeadlineMs?: number;
  /** Hands over the partitions of the threads that have their own client of the log. */
  readonly handOver?: (() => Promise<void>) | undefined;
  /** What SIGHUP and `reload.poll_interval` read again. */
  readonly reloadables: readonly Reloadable[];
  readonly loadedFiles: readonly LoadedFiles[];
  /** What the process pages for besides refused files, and whom. */
  readonly pages: TroubleSource;
  /** Lists the certificates, passwords and tokens of the configuration in force. */
  readonly secretFiles: () => readonly SecretFiles[];
}

export interface TandemProcess {
  readonly app: App;
  readonly server: HttpServer;
  /** The app closes it when it stops. */
  readonly log: Log;
  readonly health: LogHealth;
  readonly reload: () => Promise<void>;
}

/**
 * Opens the log and builds a process on it, without starting it. The server starts early, so the process is healthy at
 * once and ready at the end. Shutdown runs in reverse, and closes the log last.
 */
export async function assembleProcess(
  options: AssemblyOptions,
  build: (core: ProcessCore) => Promise<ProcessParts>,
): Promise<TandemProcess> {
  const { config, logger, metrics, onLayout, needs = () => undefined } = options;
  const health = new LogHealth(metrics);
  closeToOthers(config.storage.path, logger.child({ component: 'process' }));
  const refusal = await earlierFormatRefusal(config);
  if (refusal !== undefined && options.migrate === undefined) throw refusal;
  if (refusal !== undefined) await options.migrate?.();
  const log = await openLog(config, logger.child({ component: 'log' }), defined({ onLayout, health, needs }));
  try {
    return await assembleOn(log, health, options, build);
  } catch (error) {
    // An open log keeps the process alive.
    await log.close();
    throw error;
  }
}

async function assembleOn(
  log: RepartitionedLog,
  health: LogHealth,
  options: AssemblyOptions,
  build: (core: ProcessCore) => Promise<ProcessParts>,
): Promise<TandemProcess> {
  const { config, services, routePrefix = '', instance, version, logger, metrics } = options;
  const ofLog = logger.child({ component: 'log' });
  const originGates = await checkLogOrigin(options, log.driver, ofLog);
  const stopping = new AbortController();
  const supervisor = new Supervisor({ logger: logger.child({ component: 'process' }), metrics });
  const reporter: Reporter = new Reporter({
    supervisor,
    config: () => parts.reported.config(),
    rules: async () => parts.reported.rules?.(),
    id: instance,
    services,
    version,
    server: () => server,
    routePrefix,
    topic: instancesTopicOf(config, log),
    metrics,
    reported: REPORTED,
    logger: logger.child({ component: 'status' }),
    now: Date.now,
  });
  const parts = await build({ log, health, supervisor, ownReports: reporter, stopping: stopping.signal });
  const { beforeServer = [], failOpen, components = [], drainDeadlineMs, reloadables, loadedFiles } = parts;
  reportRefusals(loadedFiles, metrics, logger.child({ component: 'process' }));
  const pages = troublePages({
    ...parts.pages,
    troubles: async () => [...loadedFiles.flatMap(fileTroubles), ...(await parts.pages.troubles())],
    supervisor,
    logger: logger.child({ component: 'notifier' }),
    version,
  });
  // Refused files are tried at each poll, as after a failed reload.
  const loadedAfterMs = loadedFiles.some(({ refusal }) => refusal !== undefined) ? 0 : undefined;
  reportSecretFiles({
    files: parts.secretFiles,
    metrics,
    logger: logger.child({ component: 'secrets' }),
    now: Date.now,
  });
  const pollIntervalMs = config.reload?.poll_interval ?? 0;
  const { listening } = options;
  const { security } = parts.server;
  const server: HttpServer = createServer({
    ...parts.server,
    ...defined({ security: listening && security && whileUsersLast(listening, security) }),
    listeningNote: listening && listeningNote(listening),
    routePrefix,
    metrics,
    reportsMisdirectedWrites: true,
    unhealthy: () => reporter.brokenTasks(),
  });
  const createTopics = config.stream.driver === 'embedded';
  const gate = streamGate({ ...parts.gate, log, createTopics, logger: ofLog });
  const watch = topicWatch({ ...parts.gate, log, health, supervisor, logger: ofLog });
  const app = new App({
    components: [
      onStop('log', () => log.close()),
      ...beforeServer,
      server,
      onStop('console', () => stopping.abort()),
      reporter,
      ...(pollIntervalMs > 0 ? [autoReload(reloadables, pollIntervalMs, supervisor, loadedAfterMs)] : []),
      // A gate that creates the topics has to go first. That only applies to the embedded log, which is always there.
      ...(createTopics ? [gate, ...failOpen, pages] : [...failOpen, pages, gate, ...originGates, watch]),
      ...components.map(behindGate),
    ],
    logger: logger.child({ component: 'process' }),
    handOver: () => Promise.all([log.handOver(), parts.handOver?.()]),
    ...defined({ drainDeadlineMs }),
  });
  reporter.stopWith(app);
  const reload = async (): Promise<void> => {
    await Promise.all(reloadables.map((each) => each.reload()));
  };
  return { app, server, log, health, reload };
}
