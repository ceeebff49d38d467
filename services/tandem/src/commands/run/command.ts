import { tellStoragePath } from '@tandem/admin/status/whereabouts';
import { hasRollups } from '@tandem/rollup/setup';
import { logProcessWarnings, runUntilSignal } from '@tandem/runtime/lifecycle';
import { createLogger } from '@tandem/runtime/telemetry';

import { processBasics } from '../../process/assemble.ts';
import { exitSoon } from '../../process/failed-start.ts';
import { followGarbagePolicy, letHeapsDouble } from '../../process/garbage-policy.ts';
import { chooseListening, type Listening } from '../../process/listening.ts';
import { composeProcess } from '../../process/pipeline/compose.ts';
import { JobFiles } from '../../process/pipeline/job-files.ts';
import type { ProcessOptions, ServiceName } from '../../process/pipeline/service-parts.ts';
import { RestartableProcess } from '../../process/restartable.ts';
import { ConfigFile } from '../../setup/config/config-file.ts';
import { sourcesOf } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { echoesFullDisk } from '../../setup/log/health.ts';
import { securityOf } from '../../setup/security.ts';
import { VERSION } from '../../version.ts';

interface RunCommand extends Pick<ProcessOptions, 'console'> {
  readonly services: readonly ServiceName[];
  readonly defaultPort: number;
}

/** `up` skips services that are not configured. A service that is started on its own always runs. */
function shouldRun(name: ServiceName, config: TandemConfig, requested: readonly ServiceName[]): boolean {
  if (name === 'alerts') return config.alerts.config_file !== undefined;
  return name !== 'rollup' || requested.length === 1 || hasRollups(config);
}

/** Runs services until SIGTERM or SIGINT, restarting them whenever the log's layout changes. */
export async function runServices(command: RunCommand, argv: readonly string[]): Promise<number> {
  const host = new RestartableProcess(process);
  const source = new ConfigFile(() => sourcesOf(argv));
  try {
    for (;;) {
      const exitCode = await runOnce(command, source, host);
      if (!host.shouldRestart()) return exitCode;
      rereadOrKeep(source);
    }
  } catch (error) {
    exitSoon();
    throw error;
  }
}

/** Keeps the previous configuration if the new one is invalid. */
function rereadOrKeep(source: ConfigFile): void {
  try {
    source.reread();
    source.lastGood.refusal = undefined;
  } catch (error) {
    const { level, format } = source.loaded.config.log;
    createLogger({ level, format }).error({ error }, 'invalid configuration, keeping the previous one');
  }
}

/** @throws {CommandExit} 2 if the operator has to name the address */
async function listeningOf(
  { defaultPort }: RunCommand,
  config: TandemConfig,
  services: readonly ServiceName[],
): Promise<Listening> {
  const { web, storage, stream, lease, log } = config;
  const named = web.listen_address;
  // The process opens the web configuration again, and logs its warnings then.
  const security =
    named === undefined ? await securityOf(config, createLogger({ level: 'error', format: log.format })) : undefined;
  const hasLeases = lease.driver === 'embedded' && services.includes('dedup');
  const needsFolder = stream.driver === 'embedded' || hasLeases || services.includes('alerts');
  return chooseListening({
    named,
    defaultPort,
    environment: process.env,
    hasKey: true,
    security,
    folder: storage.path,
    needsFolder,
  });
}

async function runOnce(command: RunCommand, source: ConfigFile, host: RestartableProcess): Promise<number> {
  const { config, file, warnings } = source.loaded;
  const logger = createLogger({ level: config.log.level, format: config.log.format, isEcho: echoesFullDisk });
  logProcessWarnings(logger);
  for (const warning of warnings) logger.warn({ warning }, 'configuration');
  const configured = command.services.filter((name) => shouldRun(name, config, command.services));
  const files = new JobFiles(source);
  const services = await files.load(configured, logger);
  const listening = await listeningOf(command, config, services);
  logger.info(
    { version: VERSION, services: services.join(','), file, node: process.version, pid: process.pid },
    'starting',
  );
  const migrate = async (): Promise<void> => {
    const { migrateAtStart } = await import('../../process/migration/at-start.ts');
    const security = await securityOf(config, createLogger({ level: 'error', format: config.log.format }));
    await migrateAtStart(config, { listenAddress: listening.address, security }, logger);
  };
  const { app, reload } = await composeProcess({
    config,
    services,
    defaultAddress: listening.address,
    listening,
    ...processBasics(logger),
    configFile: file,
    readConfig: () => source.reread().config,
    files,
    onMended: () => {
      logger.info({}, 'the files of a stopped service are valid now, restarting');
      host.restart(app);
    },
    console: command.console,
    // A single service shares its log with others, and its configuration may leave them out.
    migrate: command.services.length > 1 ? migrate : undefined,
    onLayoutChange: () => {
      logger.info({}, 'the log layout has changed, restarting');
      host.restart(app);
    },
  });
  // Changing a flag makes V8 reject Node's cached code, so this comes after the imports. Alerts and the
  // series of rules live on the heap, and the flags hold for all threads.
  if (services.includes('rollup')) letHeapsDouble();
  else if (!services.includes('alerts')) followGarbagePolicy();
  return runUntilSignal(app, { logger, reload, host }).finally(tellStoragePath(file, config.storage.path));
}
