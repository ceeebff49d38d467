import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { LogError } from '@tandem/log';
import { hasEnded, isSameScope, type ProcessIdentity, thisProcess } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';

// The versions that used LMDB keep a file `flag.<process>` in this folder while they run, and write to it at each
// commit. They neither open the data nor commit while there is another process' file `mark.<process>`.
export const TURNSTILE = 'turnstile';
/** As in those versions, the file of a process in another container counts as abandoned after this long. */
const ABANDONED_AFTER_MS = 30_000;
const TOUCH_MS = 1000;
const POLL_MS = 50;

interface Visitor {
  readonly file: string;
  readonly pid: number;
  /** Whether it is known to run. A process in another container cannot be seen. */
  readonly isSeen: boolean;
  readonly modifiedMs: number;
}

/**
 * Keeps old versions and other conversions out of a folder, and returns the function that lets them in again.
 *
 * @throws {LogError} `misconfigured` if an old version uses the folder
 */
export async function enterAlone(path: string, logger: Logger): Promise<() => void> {
  const { pid, began, scope } = thisProcess();
  const name = `mark.${Buffer.from([pid, began, scope].join('\n')).toString('base64url')}.${randomUUID().slice(0, 8)}`;
  const mark = join(path, TURNSTILE, name);
  const others = watchOthers(path, name);
  for (let hasSaid = false; ; hasSaid = true) {
    if (others() === 0 && create(path, mark) && isAlone(others, mark)) break;
    if (!hasSaid) logger.info({ path }, 'waiting for another process to finish with the log in the old format');
    await delay(POLL_MS * (1 + Math.random()));
  }
  const timer = setInterval(() => touch(mark), TOUCH_MS).unref();
  return () => {
    clearInterval(timer);
    rmSync(mark, { force: true });
  };
}

/** Returns `false` if a conversion that has just ended removed the folder. */
function create(path: string, mark: string): boolean {
  try {
    mkdirSync(join(path, TURNSTILE), { recursive: true });
    writeFileSync(mark, '');
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** Each process makes its file before it looks for those of others, so of any two at least one sees the other. */
function isAlone(others: () => number, mark: string): boolean {
  let count = 1;
  try {
    count = others();
  } finally {
    if (count > 0) rmSync(mark, { force: true });
  }
  return count === 0;
}

function touch(mark: string): void {
  try {
    utimesSync(mark, new Date(), new Date());
  } catch {
    // Another process has taken over, which the conversion finds out when it tries to end.
  }
}

/** Returns a function that counts the processes to wait for, and throws if one is an old version that runs. */
function watchOthers(path: string, own: string): () => number {
  const seen = new Map<string, { readonly modifiedMs: number; readonly atMs: number }>();
  const isWaitedFor = ({ file, pid, isSeen, modifiedMs }: Visitor): boolean => {
    const before = seen.get(file);
    const hasChanged = before !== undefined && before.modifiedMs !== modifiedMs;
    if (file.startsWith('flag.') && (isSeen || hasChanged)) {
      throw new LogError(
        'misconfigured',
        `cannot convert the log in "${path}" to this version's format: an older version of Tandem is using it (process ` +
          `${pid}${isSeen ? '' : ' of another container'}). Stop all processes of that version, then start this one`,
      );
    }
    if (before === undefined || hasChanged) seen.set(file, { modifiedMs, atMs: performance.now() });
    // The time of a file may lie ahead of this clock.
    return isSeen || performance.now() - (seen.get(file)?.atMs ?? 0) < ABANDONED_AFTER_MS;
  };
  return () => visitors(path).filter((visitor) => visitor.file !== own && isWaitedFor(visitor)).length;
}

function visitors(path: string): Visitor[] {
  const folder = join(path, TURNSTILE);
  return filesIn(folder).flatMap((file) => {
    const identity = identityOf(file);
    const modifiedMs = statSync(join(folder, file), { throwIfNoEntry: false })?.mtimeMs;
    if (identity === undefined || modifiedMs === undefined) return [];
    const isSeen = isSameScope(identity);
    const isAbandoned = isSeen ? hasEnded(identity) : Date.now() - modifiedMs > ABANDONED_AFTER_MS;
    return isAbandoned ? [] : [{ file, pid: identity.pid, isSeen, modifiedMs }];
  });
}

function identityOf(file: string): ProcessIdentity | undefined {
  const encoded = /^(?:flag|mark)\.([\w-]+)\./.exec(file)?.[1];
  if (encoded === undefined) return undefined;
  const [pid, began = '', scope = ''] = Buffer.from(encoded, 'base64url').toString().split('\n');
  return { pid: Number(pid), began, scope };
}

/** Lists a folder that another process may have removed. */
export function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
