import { CommandExit } from '@tandem/admin/command-exit';
import { commandPath, type TandemCommand } from '@tandem/admin/command/tandem-command';
import type { Command } from 'commander';

export function addHelpCommand(program: TandemCommand): void {
  const help = program
    .helpCommand(false)
    .command('help')
    .description('show the help of a command, or with "help configuration" the keys')
    .usage('[command...] | configuration [section]')
    .example('tandem help ha failover')
    .example('tandem help configuration dedup')
    .argument('[command...]', 'a command, with its subcommand')
    .action((names: readonly string[]) => {
      process.stdout.write(names.reduce(subcommand, program).helpInformation());
    });
  help
    .command('configuration')
    .description('list the configuration keys, with their flags and defaults')
    .example('tandem help configuration dedup')
    .argument('[section]', 'a section such as dedup or stream.kafka, or one key (default: list the sections)')
    .action(async (section: string | undefined) => {
      const { configurationHelp } = await import('./configuration-help.ts');
      console.log(configurationHelp(section));
    });
}

function subcommand(parent: Command, name: string): Command {
  const found = parent.commands.find((command) => command.name() === name);
  if (found !== undefined) return found;
  const names = parent.commands.map((command) => command.name());
  const hint = names.length === 0 ? `"${commandPath(parent)}" has no subcommands` : `expected ${names.join(', ')}`;
  throw CommandExit.usage(`unknown command ${JSON.stringify(name)}: ${hint}`);
}
