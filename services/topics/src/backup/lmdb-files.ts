// The first releases kept the embedded log in one file, which only the migration can read. It is copied as it is.
import { existsSync } from 'node:fs';
import { chmod, copyFile, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { copyOrigin, entriesOf } from '@tandem/admin/log/storage-folder';
import { giveToFolderOwner } from '@tandem/log/embedded';
import { sleep } from '@tandem/runtime/time';

import { sync, writeWholeFolder } from './whole-folder.ts';

const DATA_FILE = 'data.mdb';
/** While a conversion puts its files in place, this folder has the log. */
const CONVERTED_FOLDER = 'converted';
/** A process that runs writes to the file every second. */
const QUIET_MS = 2000;

/** Whether the log in a `storage.path` is such a file. A later log has a file of that name beside its segments. */
export function isLmdbFolder(folder: string): boolean {
  const names = entriesOf(join(folder, 'log'));
  return names.includes(DATA_FILE) && !names.some((name) => /\.(?:log|packed)$/u.test(name));
}

/** Copies the log and the leases, and returns the log's size. @throws {CommandExit} 1 if a process writes meanwhile */
export function copyLmdbFolder(from: string, to: string): Promise<number> {
  const source = join(from, 'log', DATA_FILE);
  if (existsSync(join(from, 'log', CONVERTED_FOLDER)))
    throw CommandExit.failed(
      `cannot copy "${resolve(from)}": its conversion was interrupted; run "tandem migrate" first`,
    );
  return writeWholeFolder(join(to, 'log'), async (partial) => {
    const { mtimeMs, size } = await stat(source);
    await Promise.all([copyDataFile(join(from, 'log'), partial), sleep(QUIET_MS)]);
    if ((await stat(source)).mtimeMs !== mtimeMs)
      throw CommandExit.failed(`cannot copy "${resolve(source)}": a process writes to it; stop Tandem first`);
    if (existsSync(join(from, 'leases', DATA_FILE))) {
      await rm(join(to, 'leases'), { recursive: true, force: true });
      await writeWholeFolder(join(to, 'leases'), (leases) => copyDataFile(join(from, 'leases'), leases));
    }
    copyOrigin(from, to);
    return size;
  });
}

async function copyDataFile(from: string, to: string): Promise<void> {
  const file = join(to, DATA_FILE);
  await copyFile(join(from, DATA_FILE), file);
  await chmod(file, 0o600);
  giveToFolderOwner(file);
  await sync(file);
}
