import { collect, type TandemCommand } from '@tandem/admin/command/tandem-command';

const NOTE =
  'A backfill works beside the running services, which use its samples without a restart. If it is interrupted, ' +
  'run the same command again: it resumes. It leaves out the last hour, so for new recording rules run it once ' +
  'more an hour after they have started.';

export function addBackfillCommand(program: TandemCommand): void {
  program
    .command('backfill')
    .description('fill the long windows of rules from a Prometheus-compatible store')
    .example('tandem backfill --url=http://victoria:8428 --dry-run')
    .requiredOption('--url <url>', 'base URL of the store, the part before /api/v1/query')
    .option('--http.config.file <file>', 'authentication, TLS and headers, with the keys of forward.targets')
    .option('--from <time>', 'time ago such as 7d, RFC 3339 or Unix seconds (default: whole windows)')
    .option('--tenant <tenant>', 'tenant to fill and to send (default: ingest.default_tenant)')
    .option('--drop-label <name>', 'label that the store adds to series (repeatable)', collect)
    .option('--reevaluate', 'compute recorded series from their rules, even where the store has them')
    .option('--force', 'go on although the store’s series have other labels than Tandem’s')
    .option('--dry-run', 'check the store, print what would be read, and write nothing')
    .option('--json', 'print JSON, with RFC 3339 times')
    .note(NOTE)
    .configured()
    .runs(async () => (await import('./command.ts')).runBackfill);
}
