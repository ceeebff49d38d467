import type { TandemCommand } from '@tandem/admin/command/tandem-command';

export function addRejectsCommands(program: TandemCommand): void {
  const rejects = program.command('rejects').description('inspect and resend records that were refused');
  const add = (name: string, summary: string): TandemCommand =>
    rejects.command(name).description(summary).option('--json', 'print JSON, with RFC 3339 times').configured();
  withFilter(add('list', 'list the most recent open rejects'))
    .example('tandem rejects list --target=store --since=24h')
    .option('--include-retried', 'also list rejects that a retry has closed')
    .option('--limit <number>', 'maximum number of rejects', '100')
    .runs(async () => (await import('./list.ts')).rejectsList);
  add('show', 'show the reason for a reject, and its series')
    .example('tandem rejects show 3-17')
    .argument('<id>', 'an ID from "tandem rejects list"')
    .option('--limit <number>', 'maximum number of series', '100')
    .runs(async () => (await import('./show.ts')).rejectsShow);
  withFilter(add('retry', 'send open rejects again to the targets that refused them'))
    .example('tandem rejects retry 3-17')
    .example('tandem rejects retry --target=store')
    .argument('[id...]', 'IDs from "tandem rejects list"')
    .option('--all', 'retry all open rejects; required without IDs or filters')
    .runs(async () => (await import('./retry.ts')).rejectsRetry);
}

function withFilter(command: TandemCommand): TandemCommand {
  return command
    .option('--target <name>', 'only rejects of this target')
    .option('--cluster <cluster>', 'only rejects of this cluster')
    .option('--tenant <tenant>', 'only rejects of this tenant')
    .option('--reason <reason>', 'only this reason, such as refused or unreadable')
    .option('--since <time>', 'rejected since: a duration before now such as 24h, RFC 3339 or Unix seconds')
    .option('--until <time>', 'same formats as --since');
}
