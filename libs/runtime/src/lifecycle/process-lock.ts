import { randomUUID } from 'node:crypto';
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { hasEnded, isSameScope, type ProcessIdentity, thisProcess } from './process-identity.ts';

const LOCKED = Buffer.from('1');
const UNLOCKED = Buffer.from('0');
const POLL_MS = 1;
/** Files of a process whose liveness cannot be checked count as abandoned after this long. */
const ABANDONED_AFTER_MS = 30_000;

/**
 * A shared/exclusive lock between processes that use the same folder. It is built on files, so a killed process blocks
 * nobody. Taking the shared lock costs four system calls.
 *
 * Each process has a flag file that says whether it holds the shared lock. An exclusive locker creates a mark file and
 * then waits for all flags to clear. A shared locker sets its flag and then checks for marks. So at least one of the
 * two always sees the other.
 */
export class ProcessLock {
  readonly #folder: string;
  readonly #name: string;
  #flag: number;

  /** @param folder a folder used only for this lock, created if missing */
  constructor(folder: string) {
    this.#folder = folder;
    this.#name = `${encode(thisProcess())}.${randomUUID().slice(0, 8)}`;
    mkdirSync(folder, { recursive: true });
    this.#flag = openSync(join(folder, `flag.${this.#name}`), 'wx');
    this.#setFlag(UNLOCKED);
  }

  /**
   * Runs work under the shared lock. Calls must not overlap. A process that exits during the work is killed instead
   * (see `killSelf`).
   */
  async shared<T>(work: () => Promise<T>): Promise<T> {
    await this.#lockShared();
    process.on('exit', killSelf);
    try {
      return await work();
    } finally {
      process.off('exit', killSelf);
      this.#setFlag(UNLOCKED);
    }
  }

  /** Runs work under the exclusive lock. */
  async exclusive<T>(work: () => T): Promise<T> {
    const mark = join(this.#folder, `mark.${this.#name}`);
    await this.#lockExclusive(mark);
    try {
      return work();
    } finally {
      unlinkSync(mark);
    }
  }

  close(): void {
    closeSync(this.#flag);
    remove(join(this.#folder, `flag.${this.#name}`));
  }

  async #lockShared(): Promise<void> {
    for (;;) {
      this.#setFlag(LOCKED);
      if (fstatSync(this.#flag).nlink === 0) this.#restoreFlag();
      if (this.#others('mark').length === 0) return;
      this.#setFlag(UNLOCKED);
      await delay(POLL_MS);
    }
  }

  /** A process in another container may mistake a long-idle flag file for an abandoned one and remove it. */
  #restoreFlag(): void {
    const flag = openSync(join(this.#folder, `flag.${this.#name}`), 'w');
    closeSync(this.#flag);
    this.#flag = flag;
    this.#setFlag(LOCKED);
  }

  async #lockExclusive(mark: string): Promise<void> {
    createMark(mark);
    for (;;) {
      const marks = this.#others('mark');
      // Among concurrent lockers the lowest name wins, and the others back off.
      if (marks.some((name) => name < this.#name)) {
        unlinkSync(mark);
        await delay(POLL_MS);
        createMark(mark);
      } else if (marks.length === 0 && !this.#hasSharedHolder()) return;
      else await delay(POLL_MS);
    }
  }

  #hasSharedHolder(): boolean {
    return this.#others('flag').some((name) => readFlag(join(this.#folder, `flag.${name}`)).equals(LOCKED));
  }

  /** Lists the other processes that have a file of this kind, and removes abandoned files. */
  #others(kind: 'flag' | 'mark'): readonly string[] {
    const others: string[] = [];
    for (const file of readdirSync(this.#folder)) {
      const name = file.slice(kind.length + 1);
      if (!file.startsWith(`${kind}.`) || name === this.#name) continue;
      const path = join(this.#folder, file);
      if (isAbandoned(path, name)) remove(path);
      else others.push(name);
    }
    return others;
  }

  #setFlag(state: Buffer): void {
    writeSync(this.#flag, state, 0, state.length, 0);
  }
}

/**
 * On exit, Node waits for its threads, while a committing thread waits for the main thread. That would deadlock while
 * holding a lock that other processes need. Killing the process releases the lock.
 */
function killSelf(): void {
  process.kill(process.pid, 'SIGKILL');
  // PID 1 of a container cannot kill itself, but it can abort.
  process.abort();
}

function createMark(mark: string): void {
  closeSync(openSync(mark, 'wx'));
}

function remove(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // Another process removed it first.
  }
}

function readFlag(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch {
    return UNLOCKED;
  }
}

function isAbandoned(path: string, name: string): boolean {
  const identity = decode(name);
  if (identity === undefined) return false;
  if (isSameScope(identity)) return hasEnded(identity);
  return Date.now() - modifiedMs(path) > ABANDONED_AFTER_MS;
}

function modifiedMs(path: string): number {
  try {
    return statSync(path).mtimeMs;
  } catch {
    return 0;
  }
}

function encode(identity: ProcessIdentity): string {
  return Buffer.from([identity.pid, identity.began, identity.scope].join('\n')).toString('base64url');
}

function decode(name: string): ProcessIdentity | undefined {
  const [pid = '', began = '', scope = ''] = Buffer.from(name.split('.')[0] ?? '', 'base64url')
    .toString()
    .split('\n');
  return pid === '' ? undefined : { pid: Number(pid), began, scope };
}
