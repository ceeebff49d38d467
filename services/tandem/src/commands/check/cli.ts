import { groupOf } from '@tandem/admin/command/add-operations';
import type { TandemCommand } from '@tandem/admin/command/tandem-command';
import { CHECK } from '@tandem/admin/operation/operation';

import type { TandemConfig } from '../../setup/config/schema.ts';

export function addCheckCommands(program: TandemCommand<TandemConfig>): void {
  const check = groupOf(program, CHECK);
  check
    .command('config')
    .description('check the configuration from the file, flags and environment')
    .example('tandem check config tandem.yaml --print')
    .argument('[file]', 'the file to check (default: --config.file, or tandem.yaml)')
    .option('--print', 'print the effective configuration with secrets masked')
    .configured()
    .runs(async () => (await import('./config.ts')).checkConfig);
}
