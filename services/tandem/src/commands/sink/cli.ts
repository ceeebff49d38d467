import type { TandemCommand } from '@tandem/admin/command/tandem-command';

export function addSinkCommand(program: TandemCommand): void {
  program
    .command('sink')
    .summary('run a remote-write target that checks for reordering, gaps and duplicates')
    .description('run a remote-write target that checks for reordering, gaps and duplicates, with results at /report')
    .example('tandem sink --listen-address=localhost:9470')
    .option('--listen-address <address>', 'address to listen on', ':9470')
    .option('--replica-label <label>', 'label that series must not have', '__replica__')
    .option('--max-series <number>', 'maximum number of series to check', '100000')
    .runs(async () => (await import('./command.ts')).runSink);
}
