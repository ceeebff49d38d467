import type { TandemCommand } from '@tandem/admin/command/tandem-command';

export function addDoctorCommand(program: TandemCommand): void {
  program
    .command('doctor')
    .description('check the configuration, log, Redis, clocks, senders and targets')
    .example('tandem doctor --config.file=tandem.yaml')
    .note(
      'It changes no data, and works in any folder, whether or not Tandem runs. It exits with 1 if a check fails, as when samples are lost or doubled, and with 3 if it could not look.',
    )
    .option('--timeout <duration>', 'longest wait for each check', '15s')
    .option('--json', 'print JSON')
    .configured()
    .runs(async () => (await import('./command.ts')).doctor);
}
