import type { TandemCommand } from '../parsing/tandem-command.ts';

export function addCardinalityCommand(program: TandemCommand): void {
  program
    .command('cardinality')
    .description('show which metrics and labels make the most series, and which have grown')
    .example('tandem cardinality --cluster=prod')
    .option('--cluster <cluster>', 'only series of this cluster')
    .option('--tenant <tenant>', 'only series of this tenant')
    .option('--window <duration>', 'count the series that have a sample within this time', '5m')
    .option('--since <duration>', 'measure growth against this long ago', '1h')
    .option('--limit <count>', 'the length of each list', '10')
    .option('--json', 'print JSON')
    .configured()
    .runs(async () => (await import('./command.ts')).runCardinality);
}
