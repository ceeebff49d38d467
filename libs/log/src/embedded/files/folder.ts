import { randomBytes } from 'node:crypto';
import { existsSync, lchownSync, readdirSync, rmSync, statSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { ReadFailed } from './reads.ts';

/** A `log` is a segment of the journal. A `packed` segment has what was left of one or more others. */
type SegmentKind = 'log' | 'packed';

const SEGMENT_NAME = /^\d{10}-[\da-f]+\.(?:log|packed)$/;
const NUMBER_DIGITS = 10;
const TEMPORARY = '.tmp';

export const HEAD_FILE = 'head';

/** Processes that create a log at the same time must agree on its first segment. */
export const FIRST_SEGMENT = '0000000000-0.log';

/** Names sort in the order of their records. */
export function newSegmentName(number: number, kind: SegmentKind): string {
  return `${String(number).padStart(NUMBER_DIGITS, '0')}-${randomBytes(4).toString('hex')}.${kind}`;
}

export function numberOf(name: string): number {
  return Number(name.slice(0, NUMBER_DIGITS));
}

export function isPacked(name: string): boolean {
  return name.endsWith('.packed');
}

export function indexName(segment: string): string {
  return `${segment}.index`;
}

/** Returns the segment to which a file belongs: itself, its index, or an index that is being written. */
export function segmentOf(file: string): string | undefined {
  const name = file.split('.', 2).join('.');
  return SEGMENT_NAME.test(name) ? name : undefined;
}

export function listSegments(path: string): string[] {
  return readdirSync(path)
    .filter((name) => SEGMENT_NAME.test(name))
    .sort();
}

export function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';
}

/**
 * Checks that the folder of a segment is still in its place. Open files work on without it, but what is written to them
 * may be gone at the next start, and no file that is missing then is damage.
 *
 * @throws {ReadFailed}
 */
export function checkPresent(segmentFile: string): void {
  const path = dirname(segmentFile);
  if (existsSync(segmentFile) || existsSync(join(path, HEAD_FILE))) return;
  throw new ReadFailed('the folder is gone or empty; is its volume mounted?');
}

export function removeSegment(path: string, name: string): void {
  for (const file of [name, indexName(name)]) rmSync(join(path, file), { force: true });
}

/**
 * Gives a new file to the owner of its folder, if root has made it. Otherwise a command that is run with sudo would
 * leave segments to which the service cannot write.
 */
export function giveToFolderOwner(file: string): void {
  if (process.geteuid?.() !== 0) return;
  const { uid, gid } = statSync(dirname(file));
  try {
    if (uid !== 0) lchownSync(file, uid, gid);
  } catch (error) {
    // A container's root may lack the right to do so, and still be the only writer.
    if (!['EPERM', 'EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** Makes the names of new files durable. */
export async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r');
  await folder.sync().finally(() => folder.close());
}

/** Writes a file that is either whole or absent. */
export async function writeWhole(file: string, content: Buffer, { isDurable } = { isDurable: false }): Promise<void> {
  const temporary = `${file}.${randomBytes(4).toString('hex')}${TEMPORARY}`;
  try {
    const handle = await open(temporary, 'wx');
    try {
      giveToFolderOwner(temporary);
      await handle.writeFile(content);
      if (isDurable) await handle.datasync();
    } finally {
      await handle.close();
    }
    await rename(temporary, file);
  } finally {
    await rm(temporary, { force: true });
  }
}
