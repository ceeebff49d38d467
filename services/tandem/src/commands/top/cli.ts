import type { TandemCommand } from '@tandem/admin/command/tandem-command';

const NOTE =
  'It reads the log, so it needs the configuration of the services. q or Ctrl-C quits. Without a terminal it prints ' +
  'once, and NO_COLOR turns the colours off.';

export function addTopCommand(program: TandemCommand): void {
  program
    .command('top')
    .description('watch the stream: rates, ages and what needs attention')
    .example('tandem top --config.file=tandem.yaml')
    .option('--once', 'print once and exit')
    .option('--json', 'print JSON once and exit')
    .note(NOTE)
    .configured()
    .runs(async () => (await import('./command.ts')).top);
}
