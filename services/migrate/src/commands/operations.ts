import { type Host, type Operation, operation } from '@tandem/admin/operation/operation';
import { takes } from '@tandem/admin/operation/parameters';

import type { Installation } from '../run/installation.ts';
import type { MigrationConfig } from '../step/step.ts';

export interface MigrateHost extends Host<MigrationConfig> {
  /** @throws {CommandExit} 2 if the configuration is invalid */
  toMigrate(): Promise<Installation>;
}

export const MIGRATE = {
  waitMs: takes.duration('--wait <duration>', 'how long to wait for running processes to stop', '0s'),
};

export const MIGRATE_OPERATIONS: readonly Operation<MigrationConfig, MigrateHost>[] = [
  operation({
    name: 'migrate',
    summary: 'take the log of an earlier release to this version’s format',
    examples: ['tandem migrate --config.file=tandem.yaml'],
    note:
      'Stop all processes and back the log up first, because earlier releases cannot use it afterwards. It exits with 1 ' +
      'while a process runs, can be interrupted and repeated, and leaves a log of this format alone.',
    role: 'local',
    isConfigured: true,
    parameters: MIGRATE,
    load: async () => (await import('./migrate.ts')).migrateLog,
  }),
];
