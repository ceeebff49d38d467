import type { TandemCommand } from '../parsing/tandem-command.ts';

export function addDoctorCommand(program: TandemCommand): void {
  program
    .command('doctor')
    .description('check the configuration, log, Redis, clocks, senders and targets')
    .example('tandem doctor --config.file=tandem.yaml')
    .note(
      'It changes no data, works whether or not Tandem runs, and exits with 1 if a check fails, as when samples are lost or doubled.',
    )
    .option('--timeout <duration>', 'longest wait for each check', '15s')
    .option('--json', 'print JSON')
    .configured()
    .runs(async () => (await import('./command.ts')).doctor);
}
