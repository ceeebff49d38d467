import type { TandemCommand } from '@tandem/admin/command/tandem-command';
import { formatShortHelp } from '@tandem/alerts/help';

/** Passes all flags, including --help, to the Alertmanager-compatible parser. */
export function addAlertsCommand(program: TandemCommand): void {
  const alerts = program
    .enablePositionalOptions()
    .command('alerts')
    .description('run a drop-in Alertmanager replacement that clusters through the log')
    .passThroughOptions()
    .allowUnknownOption()
    .allowExcessArguments()
    .helpOption(false)
    .action(async (_flags, { args }: TandemCommand) => {
      process.exitCode = await (await import('./command.ts')).runAlerts(args);
    });
  alerts.helpInformation = formatShortHelp;
}
