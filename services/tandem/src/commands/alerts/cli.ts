import type { TandemCommand } from '@tandem/admin/command/tandem-command';
import { formatShortHelp } from '@tandem/alerts/help';

import type { AlertsConsole } from '../../process/context.ts';

/** Passes all flags, including --help, to the Alertmanager-compatible parser. */
export function addAlertsCommand(program: TandemCommand, loadConsole: () => Promise<AlertsConsole>): void {
  const alerts = program
    .enablePositionalOptions()
    .command('alerts')
    .description('run a drop-in Alertmanager replacement that clusters through the log')
    .passThroughOptions()
    .allowUnknownOption()
    .allowExcessArguments()
    .helpOption(false)
    .runs(async () => {
      const { runAlerts } = await import('./command.ts');
      return (argv) => runAlerts(argv, loadConsole);
    });
  alerts.helpInformation = formatShortHelp;
}
