import { accessSync, constants, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { resolve } from 'node:path';

import { TandemError } from '@tandem/runtime/errors';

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
