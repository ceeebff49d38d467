import { join } from 'node:path';

import type { CommandAccess } from '@tandem/admin/operation/operation';
import type { LogLayout, RepartitionedLog } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { hasFiles, openExistingDriver, withActiveLayout } from '@tandem/topics/setup';

import type { TandemConfig } from '../config/schema.ts';
import { openLog } from './drivers.ts';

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
