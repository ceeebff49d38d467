import { existsSync, mkdtempSync, statfsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { reapDirectory, spareDirectory } from './reaper.ts';

const SHARED_MEMORY = '/dev/shm';
/** Tests use /dev/shm only if this much is free. By default, Docker limits it to 64 MiB. */
const MIN_FREE_BYTES = 2 ** 30;

export interface TempDir {
  readonly path: string;
  /** Removes it now; without this it is removed when the test process ends. Idempotent. */
  remove(): Promise<void>;
}

/** Makes an empty directory `tandem-<name>-…`. With `TANDEM_KEEP=1` it is kept, and named on stderr. */
export function tempDir(name = 'test'): TempDir {
  return tempDirIn(tmpdir(), name);
}

/** Like {@link tempDir}, but in memory if there is room, so that writes do not wait for other tests' use of the disk. */
export function memoryDir(name: string): TempDir {
  const { bavail, bsize } = existsSync(SHARED_MEMORY) ? statfsSync(SHARED_MEMORY) : { bavail: 0, bsize: 0 };
  return tempDirIn(bavail * bsize >= MIN_FREE_BYTES ? SHARED_MEMORY : tmpdir(), name);
}

function tempDirIn(parent: string, name: string): TempDir {
  const path = mkdtempSync(join(parent, `tandem-${name}-`));
  if (process.env['TANDEM_KEEP'] === '1') {
    process.stderr.write(`kept: ${path}\n`);
    return { path, remove: () => Promise.resolve() };
  }
  reapDirectory(path);
  return {
    path,
    remove: async () => {
      await rm(path, { recursive: true, force: true, maxRetries: 5 });
      spareDirectory(path);
    },
  };
}
