import { rm, stat, writeFile } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';

/** A lock of this age is that of a process which has died. */
const LAPSE_MS = 2000;
const RETRY_MS = 10;

/** Runs short work while no other process does so for the same file. @throws {Error} if the disk fails */
export async function withFileLock(file: string, now: () => number, work: () => Promise<void>): Promise<void> {
  const lock = `${file}.lock`;
  while (!(await create(lock))) {
    const takenAtMs = (await stat(lock).catch(() => undefined))?.mtimeMs ?? now();
    if (Math.abs(now() - takenAtMs) >= LAPSE_MS) await rm(lock, { force: true });
    else await setTimeout(RETRY_MS);
  }
  await work().finally(() => rm(lock, { force: true }));
}

/** Returns false if the file exists. */
async function create(file: string): Promise<boolean> {
  try {
    await writeFile(file, '', { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}
