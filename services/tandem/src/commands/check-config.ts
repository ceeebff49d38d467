import { CommandExit } from '@tandem/admin/command-exit';
import { validateAlertsConfig } from '@tandem/alerts/setup';
import { hasRuleSets, readRules, requireDestination, SetPlanner } from '@tandem/rule-sources';
import { printConfig } from '@tandem/runtime/config';
import { describeErrorInLines } from '@tandem/runtime/errors';
import { createLogger } from '@tandem/runtime/telemetry';

import { loadConfig } from '../setup/config/load.ts';
import { tandemSchema } from '../setup/config/schema.ts';
import { securityOf } from '../setup/security.ts';

interface CheckArguments {
  readonly file: string | undefined;
  readonly print: boolean;
}

/** Runs `tandem check config`, which also checks the files that the configuration refers to. */
export async function checkConfig(
  { file, print }: CheckArguments,
  { argv }: { readonly argv: readonly string[] },
): Promise<number> {
  const loaded = loadConfig(argv, file);
  const warnings = [...loaded.warnings, ...validateAlertsConfig(loaded.config)];
  const logger = createLogger({ level: 'error', format: 'logfmt' });
  const security = await securityOf(loaded.config, logger).catch((error: unknown) => {
    throw CommandExit.usage(describeErrorInLines(error));
  });
  warnings.push(...security.warnings);
  const rules = readRules(loaded.config, {
    warn: ({ reason }, message) => {
      console.error(`warning: ${message}: ${String(reason)}`);
    },
  });
  requireDestination(loaded.config, rules);
  // A tenant's mistake does not keep Tandem from starting.
  if (hasRuleSets(loaded.config.rollup)) warnings.push(...new SetPlanner(loaded.config).problemsOfSets());
  for (const warning of warnings) console.error(`warning: ${warning}`);
  if (print) console.log(printConfig(tandemSchema, loaded.config));
  else console.log(`${loaded.file ?? 'the defaults, flags and environment'}: ok`);
  return 0;
}
