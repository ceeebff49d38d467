import { addOperations } from '@tandem/admin/command/add-operations';
import { addOutputOptions } from '@tandem/admin/command/output-option';
import { TandemCommand } from '@tandem/admin/command/tandem-command';
import { addCompletionCommand } from '@tandem/admin/completion/cli';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import type { Command } from 'commander';

import { OPERATIONS } from './catalogue.ts';
import { addAlertsCommand } from './commands/alerts/cli.ts';
import { addHelpCommand } from './commands/help/cli.ts';
import { addServiceCommands } from './commands/run/cli.ts';
import { describeVersion } from './version.ts';

/** The help and the reference begin with these commands. */
export const MOST_USED: ReadonlySet<string> = new Set(
  'up alerts top doctor ha oncall nflog check rules demo help'.split(' '),
);

/** Defines the command line. */
export function createProgram(): Command {
  const program = new TandemCommand('tandem')
    .description('two Prometheus replicas in, one gapless stream out')
    .example('tandem up --config.file=tandem.yaml')
    .version(describeVersion(), '--version', 'print the version and the commit')
    .showHelpAfterError('(tandem --help lists the commands)')
    .exitOverride((error) => {
      process.exitCode = error.exitCode === 0 ? 0 : EXIT_CODES.usage;
      throw error;
    });
  program.commandsGroup('Advanced:');
  addServiceCommands(program);
  addAlertsCommand(program);
  addOperations(program, OPERATIONS, async () => (await import('./commands/hosting.ts')).HOSTING);
  addCompletionCommand(program, async () => (await import('./commands/parsing/other-flags.ts')).OTHER_FLAGS);
  addHelpCommand(program);
  for (const command of program.commands) if (MOST_USED.has(command.name())) command.helpGroup('Most used:');
  addOutputOptions(program);
  return program;
}
