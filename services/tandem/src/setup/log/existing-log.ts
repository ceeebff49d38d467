import { join } from 'node:path';

import type { CommandAccess } from '@tandem/admin/command/host';
import { LogError, type LogLayout, type RepartitionedLog } from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../config/schema.ts';
import { withActiveLayout } from './active-layout.ts';
import { openLog } from './drivers.ts';
import { hasFiles } from './storage-path.ts';

/** Whether the log is embedded and has not been created. */
export function isLogMissing({ stream, storage }: TandemConfig): boolean {
  return stream.driver === 'embedded' && !hasFiles(join(storage.path, 'log'));
}

interface ExistingLogOptions {
  readonly access?: CommandAccess;
  readonly onLayout?: (layout: LogLayout) => void;
}

export async function openExistingLog(
  config: TandemConfig,
  logger: Logger,
  { access = 'read', onLayout = () => undefined }: ExistingLogOptions = {},
): Promise<RepartitionedLog> {
  if (config.stream.driver !== 'embedded') return openLog(config, logger, { onLayout });
  return withActiveLayout(await openExistingDriver(config, logger, access), config, onLayout);
}

/**
 * Opens the embedded log for a command, which leaves the freeing of records to the services. It checks that the log
 * exists first, because the driver would otherwise create it.
 */
export async function openExistingDriver(
  { storage }: Pick<TandemConfig, 'storage'>,
  logger: Logger,
  access: CommandAccess = 'read',
): Promise<EmbeddedLog> {
  const path = join(storage.path, 'log');
  if (!hasFiles(path)) {
    throw new LogError('misconfigured', `cannot open the log: there is none in "${path}"; check storage.path`);
  }
  const { openEmbeddedLog } = await import('@tandem/log/embedded');
  return openEmbeddedLog({ path, access, logger, maxBytes: storage.max_size, housekeepingMs: Infinity });
}
