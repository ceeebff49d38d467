import type { TandemCommand } from '@tandem/admin/command/tandem-command';

import type { Installations } from '../installation.ts';

type Load = () => Promise<Installations>;

const TOP_NOTE =
  'It reads the log, so it needs the configuration of the services. q or Ctrl-C quits. Without a terminal it prints ' +
  'once, and NO_COLOR turns the colours off.';

export function addTopCommand(program: TandemCommand, load: Load): void {
  program
    .command('top')
    .description('watch the stream: rates, ages and what needs attention')
    .example('tandem top --config.file=tandem.yaml')
    .option('--once', 'print once and exit')
    .option('--json', 'print JSON once and exit')
    .note(TOP_NOTE)
    .configured()
    .runs(async () => (await import('./top.ts')).top.bind(undefined, await load()));
}

export function addDoctorCommand(program: TandemCommand, load: Load): void {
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
    .runs(async () => (await import('./doctor.ts')).doctor.bind(undefined, await load()));
}

const WHY_NOTE =
  'Shows the evaluations and values that made an alert pending and firing, the replicas that sent the samples, and ' +
  'who was told. If it did not fire, it names the step at which it stopped.';

/** Adds `tandem rules why`, which asks rollup, dedup and the alerts service. */
export function addWhyCommand(rules: TandemCommand, load: Load): void {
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
    .runs(async () => (await import('./why.ts')).why.bind(undefined, await load()));
}
