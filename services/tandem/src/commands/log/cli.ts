import type { TandemCommand } from '@tandem/admin/command/tandem-command';

export function addLogCommands(program: TandemCommand): void {
  const log = program.command('log').description('verify, repair, back up and restore the embedded log');
  const add = (name: string, summary: string, note: string): TandemCommand =>
    log.command(name).description(summary).note(note).option('--json', 'print JSON').configured();
  add('verify', 'check every record against its checksum', 'It works while Tandem runs, and exits with 1 on damage.')
    .example('tandem log verify --storage.path=data')
    .runs(async () => (await import('./command.ts')).verifyLog);
  add(
    'repair',
    'keep all that can be read, and list what is lost',
    'It works while Tandem runs, and exits with 0 once the log is sound, even if records are lost.',
  )
    .example('tandem log repair --storage.path=data')
    .runs(async () => (await import('./command.ts')).repairLog);
  add(
    'backup',
    'copy the log as it is at one moment',
    'It works while Tandem runs, and exits with 1 if it had to leave out damaged records.',
  )
    .example('tandem log backup /backup/monday --storage.path=data')
    .argument('<folder>', 'a folder that holds no backup yet')
    .option('--state-only', 'only silences, alerts, the notification log, elections and long windows')
    .runs(async () => (await import('./command.ts')).backUpLog);
  add(
    'restore',
    'make a backup the configured log, or move a data folder to Kafka',
    'It replaces no log, and exits with 1 if it had to leave out damaged records.',
  )
    .example('tandem log restore /backup/monday --storage.path=data')
    .example('tandem log restore data --config.file=kafka.yaml')
    .argument('<folder>', 'a folder that "tandem log backup" has written, or that of a stopped Tandem')
    .runs(async () => (await import('./command.ts')).restoreLog);
}
