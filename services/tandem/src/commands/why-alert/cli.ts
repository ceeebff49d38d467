import type { TandemCommand } from '@tandem/admin/command/tandem-command';

const WHY_NOTE =
  'Shows the evaluations and values that made an alert pending and firing, the replicas that sent the samples, and ' +
  'who was told. If it did not fire, it names the step at which it stopped.';

/** Adds `tandem rules why`, which asks rollup, dedup and the alerts service. */
export function addWhyCommand(rules: TandemCommand): void {
  rules
    .command('why')
    .description('explain why an alert fired, or why it did not')
    .example(`tandem rules why TargetDown 'instance="a"' --at 20m`)
    .argument('<alert>', 'the name of an alerting rule')
    .argument('[labels...]', 'labels of the alert, from its rule or from a notification')
    .option('--at <time>', 'time ago, RFC 3339 or Unix seconds', 'now')
    .option('--tenant <tenant>', 'tenant of the alert (default: ingest.default_tenant)')
    .option('--json', 'print JSON')
    .note(WHY_NOTE)
    .configured()
    .runs(async () => (await import('./command.ts')).why);
}
