import { accessSync, constants, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';

import type { CommandAccess } from '@tandem/admin/operation/operation';
import { LogError } from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
import { TandemError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import type { LogKeys } from '../config.ts';

export function hasFiles(folder: string): boolean {
  try {
    return readdirSync(folder).length > 0;
  } catch (error) {
    // Whoever opens it reports why it cannot be read. Without permission, it may well be there.
    return existsSync(folder) || (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

/** Creates a folder of `storage.path`. @throws {TandemError} if that fails, or the process may not write to it */
export function requireWritable(folder: string): void {
  try {
    mkdirSync(folder, { recursive: true });
    accessSync(folder, constants.W_OK);
  } catch (cause) {
    const user = process.getuid === undefined ? '' : ` as user ${process.getuid()}`;
    throw new TandemError('TANDEM_STORAGE_PATH', `cannot write to "${resolve(folder)}"${user}`, { cause });
  }
}

/**
 * Opens the embedded log for a command, which leaves the freeing of records to the services. It checks that the log
 * exists first, because the driver would otherwise create it.
 */
export async function openExistingDriver(
  { storage }: Pick<LogKeys, 'storage'>,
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
