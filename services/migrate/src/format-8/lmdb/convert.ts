import { randomUUID } from 'node:crypto';
import {
  chownSync,
  copyFileSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { LogError } from '@tandem/log';
import { listSegments, syncFolder, writeWhole } from '@tandem/log/embedded/journal';
import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import { copyLog, DAMAGED_FILE, DATA_FILE } from './copy.ts';
import { LmdbFile } from './lmdb-file.ts';
import { formatOf, OldLog } from './old-log.ts';
import { type Needs, noRoomError } from './room.ts';
import { shrink } from './shrink.ts';
import { FORMAT, signpost } from './signpost.ts';
import { enterAlone, filesIn, TURNSTILE } from './turnstile.ts';

/** Each attempt works in a folder of its own with this prefix. */
const WORK = 'converting.';
/** The finished copy waits here until its files are moved into the log's folder. */
const FINISHED = 'converted';
const OLD_FILES = ['lock.mdb', 'changed', TURNSTILE];
/** The errors of an attempt that another process has overtaken. */
const OVERTAKEN = ['ENOENT', 'ENOTEMPTY', 'ESTALE'];
const MAX_ATTEMPTS = 5;

/**
 * Turns a folder of LMDB into a journal, with a signpost at which the releases that used LMDB refuse to start.
 *
 * The converting process copies the log into a work folder, and commits by renaming the signpost over `data.mdb`. If it
 * dies before that, the old log is untouched. If it dies later, the next process moves the copy into place. The
 * turnstile only keeps two processes from copying at once. Only one can commit, because each takes away the others'
 * work folders first.
 *
 * @param needs says which delivered records may be left out if the volume has no room for all
 * @throws {LogError} `misconfigured` while an old version uses the folder, `full` if there is no room for a copy
 */
export async function convertLmdb(path: string, logger: Logger, needs?: Needs): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      if (needsConversion(path)) await convert(path, logger, needs);
      else if (listSegments(path).length > 0) await keepSignpost(path);
      // Earlier releases wrote the signpost before their journal. By itself, the driver takes it for an old log.
      else rmSync(join(path, DATA_FILE), { force: true });
      return;
    } catch (cause) {
      if (cause instanceof LogError) throw cause;
      const { code = '' } = cause as NodeJS.ErrnoException;
      if (isFull(cause)) throw noRoomError(path);
      if (attempt < MAX_ATTEMPTS && OVERTAKEN.includes(code)) continue;
      throw new LogError('unavailable', `cannot convert the log in "${path}": ${describeError(cause)}`, { cause });
    }
  }
}

/** Other processes may convert meanwhile, so the signs are read in the order in which they appear. */
function needsConversion(path: string): boolean {
  const data = join(path, DATA_FILE);
  const hasFile = lstatSync(data, { throwIfNoEntry: false }) !== undefined;
  const format = hasFile ? formatIn(path) : 1;
  const hasJournal = listSegments(path).length > 0;
  if (hasFile && filesIn(path).some(isUnfinished)) return true;
  if (format === FORMAT || (format > FORMAT && hasJournal)) return false;
  if (hasFile && !hasJournal) return true;
  if (hasFile) expectNoOldLog(path);
  return false;
}

/** Replaces a signpost that is missing or damaged. A full disk must not stop the start, and the next one tries again. */
async function keepSignpost(path: string): Promise<void> {
  if (existsSync(join(path, DATA_FILE)) && formatIn(path) >= FORMAT) return;
  await writeWhole(join(path, DATA_FILE), signpost(), { isDurable: true }).catch(() => undefined);
}

/** Returns the format that `data.mdb` names. */
function formatIn(path: string): number {
  return withOldFile(path, formatOf) ?? 1;
}

function expectKnownFormat(path: string): void {
  const format = formatIn(path);
  if (format <= FORMAT) return;
  const problem = `"${join(path, DATA_FILE)}" has format ${format}, but this version supports only up to ${FORMAT}`;
  throw new LogError('misconfigured', `cannot open the log: ${problem}; upgrade Tandem`);
}

async function convert(path: string, logger: Logger, needs: Needs | undefined): Promise<void> {
  const leave = await enterAlone(path, logger);
  try {
    if (formatIn(path) < FORMAT) {
      const fields = { path, bytes: statSync(join(path, DATA_FILE)).size };
      logger.warn(fields, "converting the log to this version's format, after which older versions cannot open it");
    }
    await convertAlone(path, logger, needs).catch(async (error: unknown) => {
      if (!isFull(error) || needs === undefined || !(await shrink(path, logger, needs))) throw error;
      await convertAlone(path, logger, needs).catch((cause: unknown) => {
        throw isFull(cause) ? noRoomError(path, undefined, true) : cause;
      });
    });
  } finally {
    leave();
  }
}

function isFull(error: unknown): boolean {
  if (error instanceof LogError) return error.reason === 'full';
  return ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
}

async function convertAlone(path: string, logger: Logger, needs: Needs | undefined): Promise<void> {
  const work = join(path, WORK + randomUUID());
  try {
    mkdirSync(work);
    for (const name of filesIn(path)) {
      if (name.startsWith(WORK) && join(path, name) !== work) discard(join(path, name), work);
    }
    if (formatIn(path) !== FORMAT) await replace(path, work, logger, needs);
    for (const name of filesIn(join(path, FINISHED))) move(join(path, FINISHED, name), join(path, name));
    await syncFolder(path);
    // An old process in another container that was too idle to be noticed cannot commit without its turnstile.
    for (const name of [FINISHED, ...OLD_FILES]) discard(join(path, name), work);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function isUnfinished(name: string): boolean {
  return name === FINISHED || name.startsWith(WORK);
}

async function replace(path: string, work: string, logger: Logger, needs: Needs | undefined): Promise<void> {
  const data = join(path, DATA_FILE);
  const before = statSync(data);
  writeFileSync(join(work, DATA_FILE), signpost(), { flush: true });
  expectKnownFormat(path);
  if (listSegments(path).length > 0) expectNoOldLog(path);
  else {
    discard(join(path, FINISHED), work);
    const copy = join(work, 'log');
    const isDamaged = await copyLog({ path, to: copy, damagedFile: DAMAGED_FILE, logger, needs });
    if (isDamaged) keep(data, join(copy, DAMAGED_FILE));
    // A command that root runs must not lock the service's user out.
    if (process.getuid?.() === 0 && before.uid !== 0) {
      for (const name of ['.', `../${DATA_FILE}`, ...filesIn(copy)])
        chownSync(join(copy, name), before.uid, before.gid);
    }
    // An old version ignores the turnstile of a process in another container that was suspended for long.
    if (statSync(data).mtimeMs !== before.mtimeMs) {
      throw Object.assign(new Error(`another process changed ${DATA_FILE} meanwhile`), { code: 'ESTALE' });
    }
    await syncFolder(copy);
    renameSync(copy, join(path, FINISHED));
    await syncFolder(path);
  }
  renameSync(join(work, DATA_FILE), data);
  await syncFolder(path);
}

/** Beside a journal, the file should be the signpost. */
function expectNoOldLog(path: string): void {
  if (withOldFile(path, (file) => new OldLog(file).topics.length === 0)) return;
  throw new LogError(
    'misconfigured',
    `cannot open the log in "${path}": the folder holds two logs, an older version's ${DATA_FILE} and this version's ` +
      `files. To keep this version's, move ${DATA_FILE} away. To keep the older one, move all other files away`,
  );
}

function withOldFile<T>(path: string, read: (file: LmdbFile) => T): T {
  const file = new LmdbFile(join(path, DATA_FILE));
  try {
    return read(file);
  } finally {
    file.close();
  }
}

/** Removes by way of the work folder, so that it takes one step, and fails in a process that has lost that folder. */
function discard(path: string, work: string): void {
  const trash = join(work, 'trash');
  if (move(path, trash)) rmSync(trash, { recursive: true, force: true });
}

/** Returns `false` if there is nothing to move. */
function move(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT' && !existsSync(from)) return false;
    throw error;
  }
}

function keep(file: string, name: string): void {
  try {
    linkSync(file, name);
  } catch {
    // Some file systems have no hard links.
    copyFileSync(file, name);
  }
}
