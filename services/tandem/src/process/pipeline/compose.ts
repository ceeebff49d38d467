import { guardEntrance, refusingForgedPosts } from '@tandem/access';
import { InstanceReader } from '@tandem/admin/status/instance-reader';
import type { Instances } from '@tandem/admin/status/instances';
import { findingsInLog } from '@tandem/doctor/process';
import type { LogLayout } from '@tandem/log';
import { isMemoryTight, nearLimitCheck, processBudget, readKernelKills } from '@tandem/runtime/memory';
import { type ReloadAnswer, reloadRoute } from '@tandem/runtime/server';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';
import { followSpread, layoutWatch } from '@tandem/topics/setup';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { publishBodyPasses } from '../../setup/log/body-passes.ts';
import { instancesTopicOf } from '../../setup/log/drivers.ts';
import { needsOf, type Readers } from '../../setup/log/needs.ts';
import { pauseWatch } from '../../setup/log/pause-watch.ts';
import { Trimmer } from '../../setup/log/trimmer.ts';
import { requiredTopics } from '../../setup/log/window-topics.ts';
import { clientSecretFiles } from '../../setup/secret-files.ts';
import { alertsHostsOf, securityOf } from '../../setup/security.ts';
import { assembleProcess, type ProcessCore, type ProcessParts, type TandemProcess } from '../assemble.ts';
import type { Reloadable } from '../auto-reload.ts';
import type { ProcessContext } from '../context.ts';
import { MemoryWatch } from '../threads/memory-watch.ts';
import { consoleRedirect } from './console-redirect.ts';
import { acceptingConfig, configReloads } from './file-reloads.ts';
import { pipelinePages } from './pages.ts';
import { refusedReadiness } from './refused-readiness.ts';
import { RunningConfig } from './reload.ts';
import type { ProcessOptions } from './service-parts.ts';
import { createServices } from './services.ts';

/** Even an idle reader hears from Kafka this often, so readiness needs no request of its own. */
const ANSWERED_MS = 3500;

/**
 * Builds `tandem up`, or one of its services, without starting it. The services start from the end of the pipeline to
 * its start and stop in reverse, so that accepted samples keep flowing for as long as possible.
 */
export async function composeProcess(options: ProcessOptions): Promise<TandemProcess> {
  const { config, ...spread } = followSpread(options.config, options.logger.child({ component: 'log' }));
  const services = [...options.services, ...(options.console === undefined ? [] : ['console'])];
  const readers: Readers = { services, initial: config, current: () => config, layoutVersion: 0 };
  const onLayout = (layout: LogLayout): void => {
    spread.onLayout(layout);
    readers.layoutVersion = layout.version;
  };
  const readConfig = (): TandemConfig => spread.reloaded(options.readConfig());
  const assembled = await assembleProcess({ ...options, services, onLayout, needs: needsOf(readers) }, (core) =>
    pipelineParts(core, { ...options, config, readConfig }, readers),
  );
  publishBodyPasses(options.metrics);
  const { app, server, health } = assembled;
  server.addReadiness('process', () => (app.state === 'running' ? undefined : `the process is ${app.state}`));
  server.addReadiness('kafka', health.readiness);
  server.addReadiness('disk', health.diskReadiness);
  return assembled;
}

async function pipelineParts(
  { log, health, supervisor, ownReports, stopping }: ProcessCore,
  options: ProcessOptions,
  readers: Readers,
): Promise<ProcessParts> {
  const { config, logger, metrics, version, onLayoutChange } = options;
  // This comes first because the services open handles that would keep the process alive if it failed.
  const security = await securityOf(config, logger);
  const reader = new InstanceReader({
    topic: instancesTopicOf(config, log),
    own: ownReports,
    signal: stopping,
    now: Date.now,
  });
  const instances = (): Promise<Instances> => reader.logged();
  const current = (): TandemConfig => running.current;
  const isTls = security.tls !== undefined;
  const built = await createServices({ ...options, isTls, instances, isLogFull: health.isFull }, log);
  const running: RunningConfig = new RunningConfig(config, {
    ...built,
    logger,
    partitions: () => log.layoutPartitions,
  });
  readers.current = current;
  readers.rulesLookbackMs = built.rulesLookbackMs;
  // An error in the Tandem configuration does not affect alertmanager.yml, nor the other way round.
  const reloadables: readonly Reloadable[] = [
    configReloads(options, running),
    ...(built.alertsConfig === undefined ? [] : [built.alertsConfig]),
  ];
  const reload = (): Promise<readonly ReloadAnswer[]> => Promise.all(reloadables.map((each) => each.reload()));
  const context: ProcessContext = {
    log,
    config: current,
    instances: () => reader.current(),
    awaitingRestart: () => running.awaitingRestart,
    localRoutes: built.routes,
    security,
    logger: logger.child({ component: 'console' }),
    version,
    stopping,
    now: Date.now,
  };
  const watch = onLayoutChange && layoutWatch(log, onLayoutChange, supervisor);
  const pause = pauseWatch({ log, config, supervisor, logger: logger.child({ component: 'log' }) });
  const trimmer = new Trimmer({ readers, health, supervisor, logger: logger.child({ component: 'log' }) });
  const hasAlerts = built.routes.some(({ path }) => path === '/api/v2/*');
  // The other services share the configuration, and often the machine, so they must leave that port free.
  const hasSenders = hasAlerts || built.routes.some(({ takesSamples }) => takesSamples);
  const sendersAddress = hasSenders ? config.web.senders_listen_address : undefined;
  const webLogger = logger.child({ component: 'web' });
  const entrance = guardEntrance(
    {
      ...config.web,
      senders_listen_address: sendersAddress,
      ownHosts: hasAlerts ? alertsHostsOf(config) : [],
      corsOrigin: config.alerts.cors_origin,
    },
    security,
    webLogger,
  );
  const findings = findingsInLog(
    { ...context, ownReports },
    {
      ...built,
      services: options.services,
      supervisor,
      logger: logger.child({ component: 'findings' }),
    },
  );
  const memory = new MemoryWatch({
    budget: processBudget(),
    folder: config.storage.path,
    services: options.services,
    isNearLimit: nearLimitCheck(),
    isTight: isMemoryTight,
    kernelKills: readKernelKills,
    logger: logger.child({ component: 'process' }),
    metrics,
    clock: SYSTEM_CLOCK,
  });
  const toConsole = options.services.includes('rollup') ? [consoleRedirect(context.instances)] : [];
  const ofConsole = options.console?.(context) ?? toConsole;
  // The alerts API, whose routes take any method, accepts only JSON and has its own rules for other origins.
  const routes = [...ofConsole, ...built.routes, reloadRoute({ enabled: config.web.enable_lifecycle, reload })].map(
    (route) => (route.method === 'POST' ? refusingForgedPosts(route, config.web.external_url) : route),
  );
  return {
    server: {
      routes,
      listenAddress: config.web.listen_address ?? options.defaultAddress,
      sendersAddress,
      readiness: {
        log: () => log.ping(ANSWERED_MS).then(() => undefined, messageOf),
        files: refusedReadiness(options, instances),
        ...built.readiness,
      },
      logger: webLogger,
      maxBodyBytes: config.ingest.max_body_size,
      maxBytesInFlight: config.ingest.max_inflight_size,
      security: entrance,
    },
    reported: { config: context.config, rules: built.packedRules },
    gate: { topics: requiredTopics(config) },
    beforeServer: built.beforeServer,
    failOpen: built.failOpen,
    handOver: built.handOver,
    components: [
      memory,
      ...(watch === undefined ? [] : [watch]),
      ...built.components,
      ...(options.services.includes('ingest') ? [pause] : []),
      trimmer,
      findings,
      acceptingConfig(options),
    ],
    reloadables,
    loadedFiles: options.files?.all ?? [],
    pages: pipelinePages({ ...options, log, trimmer, isTls, instances, config: current, putAlerts: built.putAlerts }),
    secretFiles: () => [...clientSecretFiles(current()), ...security.secretFiles()],
  };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
