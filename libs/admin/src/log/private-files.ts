import { chmodSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import { COPIES_FOLDER, entriesOf, hasCopies, LOG_FOLDERS, SNAPSHOT_FILES } from './storage-folder.ts';

const GROUP = 0o070;
const OTHERS = 0o007;
const SET_GROUP_ID = 0o2000;
const STICKY = 0o1000;
const PERMISSIONS = 0o7777;

const WITH_DATA: readonly string[] = [...LOG_FOLDERS, ...SNAPSHOT_FILES, 'last-good', 'log.partial'];

/** The marks and notes that the services keep beside their data. */
const NOTE = /^(?:loopback-by-default|all-interfaces-|left-behind|short-of-memory|tandem-imported|(?:un)?clustered@)/u;

/**
 * Makes every file and folder private that this process creates from now on. A umask that keeps other users out
 * already, such as 027, stays, because the operator has chosen it to let a group in.
 */
export function createFilesPrivately(): void {
  const before = process.umask(GROUP | OTHERS);
  if ((before & OTHERS) === OTHERS) process.umask(before);
}

/**
 * Closes the data in `storage.path` that is open to all users. The folder itself is closed too, unless it has other
 * contents, as a home or `/tmp` has.
 */
export function closeToOthers(folder: string, logger: Pick<Logger, 'warn'>): void {
  const names = entriesOf(folder);
  const withData = names.filter((name) => WITH_DATA.includes(name) || (name === COPIES_FOLDER && hasCopies(folder)));
  const isOwnFolder = names.every((name) => withData.includes(name) || NOTE.test(name));
  try {
    if (isOwnFolder) close(folder);
  } catch {
    // The root of a volume belongs to root, and it is enough to close what is in it.
  }
  for (const name of withData) {
    const path = join(folder, name);
    try {
      close(path);
    } catch (error) {
      logger.warn({ path, reason: describeError(error) }, 'cannot close the data to other users');
    }
  }
}

function close(path: string): void {
  const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
  if ((mode & OTHERS) === 0 || (mode & STICKY) !== 0) return;
  // Kubernetes shares a volume with its fsGroup in this way, and would change every file again if the group lost it.
  const isOfGroup = (mode & SET_GROUP_ID) !== 0;
  chmodSync(path, mode & PERMISSIONS & ~(isOfGroup ? OTHERS : GROUP | OTHERS));
}
