import type { TandemCommand } from '@tandem/admin/command/tandem-command';

const NOTE =
  'A replay has its own consumer group, and works whether or not the services are running. If it is ' +
  'interrupted, run the same command again: it resumes, with the times that it first resolved.';

export function addReplayCommand(program: TandemCommand): void {
  program
    .command('replay')
    .description('send a time range of the log to a new or repaired target')
    .example('tandem replay --target=store --from=3h --to=1h --dry-run')
    .requiredOption('--target <name>', 'one of forward.targets')
    .requiredOption('--from <time>', 'a duration before now such as 2h, RFC 3339 or Unix seconds')
    .option('--to <time>', 'same formats as --from (default: now)')
    .option('--cluster <cluster>', 'only samples of this cluster')
    .option('--tenant <tenant>', 'only samples of this tenant')
    .option('--restart', 'start over instead of resuming an interrupted replay')
    .option('--dry-run', 'print the range and any warnings, and send nothing')
    .option('--json', 'print JSON, with RFC 3339 times')
    .note(NOTE)
    .configured()
    .runs(async () => (await import('./command.ts')).runReplay);
}
