import { CHECK, type Host, type Operation, operation } from '@tandem/admin/operation/operation';
import { takes } from '@tandem/admin/operation/parameters';
import { ALERTS_OPERATIONS } from '@tandem/alerts/operations';
import { COMPARE_OPERATIONS } from '@tandem/compare/operations';
import { DEMO_OPERATIONS } from '@tandem/demo/operations';
import type { DemoHost } from '@tandem/demo/tour/stage';
import type { DoctorHost } from '@tandem/doctor';
import { DOCTOR_OPERATIONS, RULES_WHY } from '@tandem/doctor/operations';
import { FORWARD_OPERATIONS, type ForwardHost } from '@tandem/forward/operations';
import { MIGRATE_OPERATIONS, type MigrateHost } from '@tandem/migrate/operations';
import { PAIRS_OPERATIONS } from '@tandem/pairs/operations';
import { ROLLUP_OPERATIONS, type RollupHost } from '@tandem/rule-tools/operations';
import type { TopicsHost } from '@tandem/topics';
import { TOPICS_OPERATIONS } from '@tandem/topics/operations';

import type { TandemConfig } from './setup/config/schema.ts';

/** All that the packages' local operations need from this one. */
export type TandemHost = Host<TandemConfig> &
  TopicsHost &
  DemoHost &
  DoctorHost &
  ForwardHost &
  RollupHost &
  MigrateHost;

const CHECK_CONFIG: Operation<TandemConfig, TandemHost> = operation({
  group: CHECK,
  name: 'config',
  summary: 'check the configuration from the file, flags and environment',
  examples: ['tandem check config tandem.yaml --print'],
  role: 'local',
  isConfigured: true,
  parameters: {
    file: takes.text('[file]', 'the file to check (default: --config.file, or tandem.yaml)'),
    print: takes.switch('--print', 'print the effective configuration with secrets masked'),
  },
  load: async () => (await import('./commands/check-config.ts')).checkConfig,
});

const HASH_PASSWORD: Operation<TandemConfig, TandemHost> = operation({
  name: 'hash-password',
  summary: 'print the bcrypt hash of a password, for basic_auth_users in web.yml',
  examples: ['tandem hash-password'],
  note: 'It asks for the password, or reads the first line of standard input.',
  role: 'local',
  parameters: {},
  load: async () => (await import('./commands/hash-password.ts')).printHash,
});

/** The operations of all packages, in the order of the help. */
export const OPERATIONS: readonly Operation<TandemConfig, TandemHost>[] = [
  ...DOCTOR_OPERATIONS,
  ...PAIRS_OPERATIONS,
  CHECK_CONFIG,
  ...ALERTS_OPERATIONS,
  ...FORWARD_OPERATIONS,
  ...ROLLUP_OPERATIONS,
  RULES_WHY,
  ...COMPARE_OPERATIONS,
  ...TOPICS_OPERATIONS,
  ...MIGRATE_OPERATIONS,
  ...DEMO_OPERATIONS,
  HASH_PASSWORD,
];
