import { printConfig } from '@tandem/runtime/config';
import { describeError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger } from '@tandem/runtime/telemetry';

import { refuseBadAlerts } from '../alerts/refuse-bad-alerts.ts';
import { readRules } from '../compose/rollup-settings.ts';
import { openSecurity } from '../compose/security.ts';
import { CommandExit } from '../config/command-exit.ts';
import { loadConfig } from '../config/load.ts';
import { tandemSchema } from '../config/schema.ts';

/** Checks a configuration, with the files that are a part of it; with `print` writes it as it is in effect, secrets masked. @returns the exit code */
export async function checkConfig(file: string | undefined, argv: readonly string[], print: boolean): Promise<number> {
  const loaded = loadConfig(argv, file);
  refuseBadAlerts(loaded.config);
  await openSecurity(loaded.config, createLogger({ level: 'error', format: 'logfmt' })).catch((error: unknown) => {
    throw new CommandExit(EXIT_CODES.usage, describeError(error));
  });
  readRules(loaded.config, {
    warn: ({ reason }, message) => {
      console.error(`warning: ${message}: ${String(reason)}`);
    },
  });
  for (const warning of loaded.warnings) console.error(`warning: ${warning}`);
  if (print) console.log(printConfig(tandemSchema, loaded.config));
  else console.log(`${loaded.file ?? 'the defaults, flags and environment'}: ok`);
  return 0;
}
