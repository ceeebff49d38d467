import { setFlagsFromString } from 'node:v8';

import { ALERT_FLAGS, type AlertsCommandLine, formatFlagHelp, parseFlags } from '@tandem/alerts/flags';
import { formatShortHelp } from '@tandem/alerts/help';
import { describeError } from '@tandem/runtime/errors';
import { EXIT_CODES, type HostProcess, logProcessWarnings, runUntilSignal } from '@tandem/runtime/lifecycle';
import { createLogger, type RootLogger } from '@tandem/runtime/telemetry';

import { exitSoon } from '../../process/failed-start.ts';
import type { Site } from '../../process/migration/at-start.ts';
import { alertsTandemConfig, type LoadedAlertsTandem } from '../../setup/config/alerts-config.ts';
import { VERSION } from '../../version.ts';

const NAME = 'tandem alerts';
const TANDEM_PREFIX = 'tandem.';

const ANSWERS = {
  help: formatShortHelp,
  'help-long': () => formatFlagHelp(NAME, ALERT_FLAGS),
  version: versionText,
};

/**
 * Runs `tandem alerts` until SIGTERM or SIGINT. The exit codes are Alertmanager's: 0 after a requested shutdown and 1
 * for any failure, including invalid flags and configuration.
 */
export async function runAlerts(argv: readonly string[]): Promise<number> {
  const isPrefixedSwitch = await tandemSwitches(argv);
  const outcome = parseFlags(argv, { flags: ALERT_FLAGS, prefix: TANDEM_PREFIX, isPrefixedSwitch });
  if (outcome.kind === 'parsed') return run(outcome.flags);
  if (outcome.kind === 'refused') {
    process.stderr.write(`${NAME}: error: ${outcome.error}, try --help\n`);
    return EXIT_CODES.failed;
  }
  process.stdout.write(await ANSWERS[outcome.kind]());
  return EXIT_CODES.clean;
}

/**
 * Makes V8 collect once the heap has grown by half of its live size. By default it grows several times that much,
 * which wastes memory when there are many alerts.
 */
const HEAP_GROWTH = '--heap-growing-percent=50';

async function run(commandLine: AlertsCommandLine): Promise<number> {
  const { values } = commandLine;
  const logger = createLogger({ level: values['log.level'], format: values['log.format'], style: 'slog' });
  logProcessWarnings(logger);
  logger.info({ version: VERSION, node: process.version, pid: process.pid }, 'Starting Tandem alerts');
  logIgnoredFlags(commandLine, logger);
  try {
    const [{ composeAlertsProcess }, { alertsConsoleRoutes }] = await Promise.all([
      import('../../process/alerts-process.ts'),
      import('../../console/routes.ts'),
    ]);
    const config = await tandemConfig(commandLine, logger);
    const migrate = async (site: Site): Promise<void> => {
      const { migrateAtStart } = await import('../../process/migration/at-start.ts');
      const { configFromText } = await import('../../setup/config/load.ts');
      const { storage, stream } = config.config;
      await migrateAtStart({ ...configFromText('{}'), storage, stream }, site, logger, { isAlertsOnly: true });
    };
    const { app, reload } = await composeAlertsProcess(commandLine, config, logger, alertsConsoleRoutes, migrate);
    // Changing a flag makes V8 reject Node's cached code, so this comes after the imports.
    setFlagsFromString(HEAP_GROWTH);
    return await runUntilSignal(app, { logger, reload, host: UPSTREAM_EXITS });
  } catch (error) {
    logger.error({ err: describeError(error) }, 'tandem alerts exited with error');
    exitSoon();
    return EXIT_CODES.failed;
  }
}

/** Only an explicit `--storage.path` overrides the Tandem configuration, so that services can share a log. */
async function tandemConfig(
  { values, given, prefixed }: AlertsCommandLine,
  logger: RootLogger,
): Promise<LoadedAlertsTandem> {
  const loaded = await alertsTandemConfig({
    flags: prefixed,
    file: values['tandem.config-file'],
    storagePath: given.has('storage.path') ? values['storage.path'] : undefined,
    environment: process.env,
  });
  for (const warning of loaded.warnings) logger.warn({ warning }, 'configuration');
  return loaded;
}

/** An incomplete shutdown still exits with 0, which is what supervisors expect from Alertmanager. */
const UPSTREAM_EXITS: HostProcess = {
  on: (event, listener) => process.on(event, listener),
  off: (event, listener) => process.off(event, listener),
  exit: (code) => process.exit(code === EXIT_CODES.incomplete ? EXIT_CODES.clean : code),
};

function logIgnoredFlags({ given }: AlertsCommandLine, logger: RootLogger): void {
  const ignored = Object.entries(ALERT_FLAGS).filter(([name, flag]) => given.has(name) && flag.ignored !== undefined);
  if (ignored.length === 0) return;
  logger.debug(
    { flags: ignored.map(([name]) => `--${name}`).join(' ') },
    'ignoring flags that have no effect in Tandem',
  );
}

/** The schema is slow to load, so it is imported only if a `--tandem.…` flag is present. */
async function tandemSwitches(argv: readonly string[]): Promise<(name: string) => boolean | undefined> {
  if (!argv.some((argument) => /^--(?:no-)?tandem\./u.test(argument))) return () => undefined;
  const { tandemFlags } = await import('../parsing/key-flags.ts');
  return tandemFlags();
}

async function versionText(): Promise<string> {
  const { COMPATIBLE_VERSION } = await import('@tandem/alerts');
  return `${NAME}, version ${VERSION}\n  alertmanager:     ${COMPATIBLE_VERSION}\n  node version:     ${process.version}\n  platform:         ${process.platform}/${process.arch}\n`;
}
