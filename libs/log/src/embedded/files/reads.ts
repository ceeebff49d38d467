// A disk that is reached over a network fails reads for a moment, and a bad sector fails them for good. Only time
// tells them apart.
import { fstatSync, readSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

/** Reads of a file must fail for this long before they count as damage. */
const PATIENCE_MS = 10_000;
/** A failure that has not recurred for this long is over. */
const FORGET_MS = 60_000;
export const READ_RETRY_MS = 100;
const ATTEMPTS = 2;

/** Thrown while it is too early to call a failure damage. The caller tries again later. */
export class ReadFailed extends Error {}

interface Failure {
  readonly sinceMs: number;
  readonly lastMs: number;
  /** Where the first failed read began. The failure is over once that succeeds. */
  readonly position: number;
}

/** One bad range has many records, which must not each be waited for. So failures are kept by file. */
const failures = new Map<string, Failure>();

/**
 * Fills a buffer as far as possible, and returns how far. What the disk keeps failing to read counts as missing.
 *
 * @throws {ReadFailed}
 */
export function readAt(fd: number, into: Buffer, position: number): number {
  for (let attempt = 1; ; attempt++) {
    try {
      const length = readSync(fd, into, 0, into.length, position);
      if (failures.size > 0) noteSuccess(fileOf(fd), position);
      return length;
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'EIO') throw cause;
      if (attempt < ATTEMPTS) continue;
      if (noteFailure(fileOf(fd), position) >= PATIENCE_MS) return 0;
      throw new ReadFailed((cause as Error).message, { cause });
    }
  }
}

/** Repeats work until its reads succeed or count as damage. */
export async function patiently<T>(work: () => T | Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ReadFailed)) throw error;
      await delay(READ_RETRY_MS);
    }
  }
}

function fileOf(fd: number): string {
  const { dev, ino } = fstatSync(fd);
  return `${dev} ${ino}`;
}

function noteSuccess(file: string, position: number): void {
  forgetOld();
  if (failures.get(file)?.position === position) failures.delete(file);
}

/** Returns for how long the file's reads have failed, in ms. */
function noteFailure(file: string, position: number): number {
  forgetOld();
  const lastMs = performance.now();
  const failure = { sinceMs: lastMs, position, ...failures.get(file), lastMs };
  failures.set(file, failure);
  return lastMs - failure.sinceMs;
}

function forgetOld(): void {
  for (const [file, { lastMs }] of failures) if (performance.now() - lastMs > FORGET_MS) failures.delete(file);
}
