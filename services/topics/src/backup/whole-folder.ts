import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

import { giveToFolderOwner } from '@tandem/log/embedded';

import { requireWritable } from '../setup/storage-path.ts';

/**
 * Lets `write` fill a private folder, which gets its name only when it is whole, so that an interrupted copy is never
 * taken for a log or a backup. `write` must sync its files.
 */
export async function writeWholeFolder<T>(path: string, write: (partial: string) => Promise<T>): Promise<T> {
  const partial = `${path}.partial`;
  requireWritable(dirname(path));
  await rm(partial, { recursive: true, force: true });
  await mkdir(partial, { mode: 0o700 });
  giveToFolderOwner(partial);
  try {
    const result = await write(partial);
    await sync(partial);
    await rename(partial, path);
    await sync(dirname(path));
    return result;
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
}

/** Writes a file or a folder to the disk. */
export async function sync(path: string): Promise<void> {
  await using handle = await open(path);
  await handle.sync();
}
