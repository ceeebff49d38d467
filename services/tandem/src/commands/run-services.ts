import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { setFlagsFromString } from 'node:v8';

import { runUntilSignal } from '@tandem/runtime/lifecycle';
import { createLogger, createMetrics } from '@tandem/runtime/telemetry';

import { composeProcess } from '../compose/process.ts';
import { hasRollups, type ServiceName } from '../compose/services.ts';
import { loadConfig, type LoadedConfig } from '../config/load.ts';
import { type TandemConfig } from '../config/schema.ts';
import { VERSION } from '../version.ts';
import { RunsAnew } from './runs-anew.ts';

/** A command that runs services until it is told to stop. */
export interface RunCommand {
  readonly services: readonly ServiceName[];
  readonly defaultPort: number;
}

/**
 * Bodies pass through at hundreds of megabytes a second, in buffers outside of the heap which V8 counts as its growth. Its limit
 * for the next full collection, half as much again as what lives, is then reached several times a second, and collecting
 * costs a tenth of dedup's work and as much as ingest's. Three times what lives is still small. Not with alerts, which live in
 * the heap.
 */
function letGarbageWait(): void {
  setFlagsFromString('--heap-growing-percent=200');
}

/** `up` runs what the configuration has something for; a service that is asked for by itself runs. */
function isWanted(name: ServiceName, config: TandemConfig, asked: readonly ServiceName[]): boolean {
  if (name === 'alerts') return config.alerts.config_file !== undefined;
  return name !== 'rollup' || asked.length === 1 || hasRollups(config);
}

/** Runs services until SIGTERM or SIGINT, anew whenever the log has another layout. @returns the exit code */
export async function runServices(command: RunCommand, argv: readonly string[]): Promise<number> {
  const runs = new RunsAnew(process);
  let loaded = loadConfig(argv);
  for (;;) {
    const exitCode = await runOnce(command, loaded, { argv, runs });
    if (!runs.again()) return exitCode;
    loaded = loadAgain(argv, loaded);
  }
}

/** One that cannot be used is no reason to stop: the one before stays. */
function loadAgain(argv: readonly string[], before: LoadedConfig): LoadedConfig {
  try {
    return loadConfig(argv);
  } catch (error) {
    const { level, format } = before.config.log;
    createLogger({ level, format }).error({ error }, 'the configuration cannot be used, the one before stays');
    return before;
  }
}

async function runOnce(
  command: RunCommand,
  { config, file, warnings }: LoadedConfig,
  { argv, runs }: { readonly argv: readonly string[]; readonly runs: RunsAnew },
): Promise<number> {
  const logger = createLogger({ level: config.log.level, format: config.log.format });
  for (const warning of warnings) logger.warn({ warning }, 'configuration');
  const services = command.services.filter((name) => isWanted(name, config, command.services));
  if (!services.includes('alerts')) letGarbageWait();
  else {
    const { refuseBadAlerts } = await import('../alerts/refuse-bad-alerts.ts');
    refuseBadAlerts(config);
  }
  logger.info(
    { version: VERSION, services: services.join(','), file, node: process.version, pid: process.pid },
    'starting',
  );
  const { app, reload } = await composeProcess({
    config,
    services,
    defaultAddress: { host: '', port: command.defaultPort },
    logger,
    metrics: createMetrics({ version: VERSION }),
    instance: `${hostname()}-${randomBytes(4).toString('hex')}`,
    version: VERSION,
    readConfig: () => loadConfig(argv).config,
    onOtherLayout: () => {
      logger.info({}, 'the log has another layout, beginning anew');
      runs.endOne(app);
    },
  });
  return runUntilSignal(app, { logger, reload: () => reload().then(() => undefined), host: runs });
}
