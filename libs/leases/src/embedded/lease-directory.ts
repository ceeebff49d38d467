import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';

import { ProcessLock } from '@tandem/runtime/lifecycle';

import { type LeaseListener, LeaseStoreError } from '../lease.ts';
import { LeaseTables, messageOf } from './lease-tables.ts';

/** The polling interval for changes by other processes. Polling only reads shared memory, so it is nearly free. */
const POLL_MS = 50;

interface Watch {
  readonly listener: LeaseListener;
  /** The number of the last change reported to this watcher. */
  seen: number;
}

/** A lease directory shared by all stores in this process, because a process must not open LMDB twice. */
export class LeaseDirectory {
  static readonly #open = new Map<string, LeaseDirectory>();
  static readonly #opening = new Map<string, Promise<LeaseDirectory>>();

  readonly tables: LeaseTables;
  readonly queue: WriteQueue;
  readonly #path: string;
  readonly #turnstile: ProcessLock;
  readonly #watches = new Set<Watch>();
  #poll: NodeJS.Timeout | undefined;
  #refCount = 1;
  #closing: Promise<void> | undefined;

  private constructor(path: string, turnstile: ProcessLock, tables: LeaseTables) {
    this.#path = path;
    this.#turnstile = turnstile;
    this.tables = tables;
    this.queue = new WriteQueue(tables, turnstile, () => this.#notifyWatchers());
  }

  /** @throws {LeaseStoreError} */
  static async open(folder: string): Promise<LeaseDirectory> {
    const path = makeFolder(folder);
    for (let other; (other = LeaseDirectory.#opening.get(path)) !== undefined;) await other.catch(() => undefined);
    const open = LeaseDirectory.#open.get(path);
    if (open !== undefined && open.#closing === undefined) {
      open.#refCount += 1;
      return open;
    }
    if (open !== undefined) {
      await open.#closing;
      return LeaseDirectory.open(folder);
    }
    const opening = LeaseDirectory.#create(path);
    LeaseDirectory.#opening.set(path, opening);
    return opening.finally(() => LeaseDirectory.#opening.delete(path));
  }

  /**
   * LMDB 1 must not be opened during a commit. `mdb_env_open2` reads the latest transaction id and republishes it
   * without a lock, which undoes any commit made in between.
   */
  static async #create(path: string): Promise<LeaseDirectory> {
    const turnstile = makeTurnstile(path);
    try {
      const tables = await turnstile.exclusive(() => new LeaseTables(path));
      const directory = new LeaseDirectory(path, turnstile, tables);
      LeaseDirectory.#open.set(path, directory);
      return directory;
    } catch (error) {
      turnstile.close();
      throw error;
    }
  }

  /** Releases one reference. The last release closes the directory. */
  async release(): Promise<void> {
    this.#refCount -= 1;
    if (this.#refCount > 0) return;
    this.#closing ??= this.#close();
    await this.#closing;
  }

  async #close(): Promise<void> {
    clearInterval(this.#poll);
    await this.queue.idle();
    await this.tables.root.close();
    this.#turnstile.close();
    LeaseDirectory.#open.delete(this.#path);
  }

  /** Reports every change from now on. Returns a function that ends the watch. */
  watch(listener: LeaseListener): () => void {
    this.tables.root.resetReadTxn();
    const watch = { listener, seen: this.tables.lastChange() };
    this.#watches.add(watch);
    this.#poll ??= setInterval(() => this.#notifyWatchers(), POLL_MS);
    return () => {
      this.#watches.delete(watch);
      if (this.#watches.size > 0) return;
      clearInterval(this.#poll);
      this.#poll = undefined;
    };
  }

  /** Notifies watchers of the changes that any process has committed since the last poll. */
  #notifyWatchers(): void {
    if (this.#watches.size === 0) return;
    this.tables.root.resetReadTxn();
    const last = this.tables.lastChange();
    for (const watch of [...this.#watches]) {
      const { seen } = watch;
      watch.seen = last;
      if (seen === last) continue;
      for (const { lease } of this.tables.changedAfter(seen)) {
        if (this.#watches.has(watch)) watch.listener(lease);
      }
    }
  }
}

function makeTurnstile(path: string): ProcessLock {
  try {
    return new ProcessLock(join(path, 'turnstile'));
  } catch (cause) {
    throw new LeaseStoreError(`cannot open the leases in "${path}": ${messageOf(cause)}`, { cause });
  }
}

function makeFolder(folder: string): string {
  try {
    mkdirSync(folder, { recursive: true });
    return realpathSync(folder);
  } catch (cause) {
    throw new LeaseStoreError(`cannot open the leases in "${folder}": ${messageOf(cause)}`, { cause });
  }
}

/** The maximum number of queued changes. */
const CAPACITY = 10_000;

interface QueuedChange {
  readonly run: () => unknown;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** Implements group commit. One transaction runs at a time, and changes queued meanwhile share the next one. */
class WriteQueue {
  readonly #tables: LeaseTables;
  readonly #turnstile: ProcessLock;
  readonly #onCommit: () => void;
  #waiting: QueuedChange[] = [];
  #running: Promise<void> | undefined;

  /** @param turnstile blocks commits while a process opens the directory */
  constructor(tables: LeaseTables, turnstile: ProcessLock, onCommit: () => void) {
    this.#tables = tables;
    this.#turnstile = turnstile;
    this.#onCommit = onCommit;
  }

  /**
   * Runs a function in an exclusive write transaction and resolves after the commit.
   *
   * @param run must not throw after its first write
   * @throws {LeaseStoreError} if the queue is full, the commit fails or the timeout expires. A change that is still
   * queued at its timeout never runs.
   */
  run<T>(run: () => T, timeoutMs: number): Promise<T> {
    if (this.#waiting.length >= CAPACITY) {
      return Promise.reject(new LeaseStoreError(`cannot change a lease: ${CAPACITY} changes are already queued`));
    }
    return new Promise<T>((resolve, reject) => {
      const change: QueuedChange = {
        run,
        resolve: (value) => {
          clearTimeout(timer);
          resolve(value as T);
        },
        reject: (error) => {
          clearTimeout(timer);
          reject(error);
        },
      };
      const timer = setTimeout(() => {
        this.#waiting = this.#waiting.filter((queued) => queued !== change);
        reject(new LeaseStoreError(`cannot change a lease: not written within ${timeoutMs} ms`));
      }, timeoutMs);
      this.#waiting.push(change);
      this.#running ??= this.#drain();
    });
  }

  /** Resolves when the queue is empty. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  async #drain(): Promise<void> {
    // Calls made in the same event loop turn share the first transaction.
    await Promise.resolve();
    while (this.#waiting.length > 0) await this.#commit();
    this.#running = undefined;
  }

  async #commit(): Promise<void> {
    let group: QueuedChange[] = [];
    const commit = () =>
      this.#tables.root.childTransaction(() => {
        // Take the group only once LMDB's write lock is held, to include changes that arrived during the wait.
        group = this.#waiting.splice(0);
        return group.map(({ run }) => run());
      });
    try {
      const values = await this.#turnstile.shared(commit);
      this.#tables.root.resetReadTxn();
      for (const [index, { resolve }] of group.entries()) resolve(values[index]);
      this.#onCommit();
    } catch (cause) {
      if (group.length === 0) group = this.#waiting.splice(0);
      const reason = await reasonOf(cause);
      const error = new LeaseStoreError(`cannot change a lease: ${messageOf(reason)}`, { cause: reason });
      for (const { reject } of group) reject(error);
    }
  }
}

/** lmdb-js reports the cause of a failed commit in a rejected promise, which would crash the process if unhandled. */
async function reasonOf(error: unknown): Promise<unknown> {
  if (typeof error !== 'object' || error === null || !('commitError' in error)) return error;
  return Promise.resolve(error.commitError).then(
    () => error,
    (reason: unknown) => reason,
  );
}
