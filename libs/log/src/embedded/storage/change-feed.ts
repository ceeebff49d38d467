import { closeSync, constants, type FSWatcher, openSync, watch, writeSync } from 'node:fs';
import { join } from 'node:path';

import type { Logger } from '@tandem/runtime/telemetry';

import { messageOf } from '../../log-error.ts';
import type { Tables } from './tables.ts';
import { countChanges } from './write-transaction.ts';

const FILE = 'changed';
const MARK = Buffer.of(1);
/** Polling covers a writer that dies after its commit but before touching the file. */
const POLL_MS = 250;
/** The polling interval if the file cannot be watched. */
const FAST_POLL_MS = 10;

/** Returns the key on which to wait for appends to a partition. */
export function partitionChange(id: number): string {
  return `partition ${id}`;
}

/** Returns the key on which to wait for changes to a group. */
export function groupChange(group: string): string {
  return `group ${group}`;
}

interface Waiter {
  readonly key: string;
  readonly condition: () => boolean;
  readonly wake: () => void;
}

/**
 * Wakes callers that wait for a table change by any process. Writers touch a file after each change and every process
 * watches it (inotify on Linux), so waiting costs nothing while the log is idle.
 */
export class ChangeFeed {
  readonly #tables: Tables;
  readonly #file: number;
  readonly #watcher: FSWatcher | undefined;
  readonly #poll: NodeJS.Timeout;
  readonly #waiters = new Map<string, Set<Waiter>>();
  /** The value of {@link countChanges} when the waiters were last checked. */
  #seen = 0;

  constructor(path: string, tables: Tables, logger: Logger) {
    this.#tables = tables;
    const file = join(path, FILE);
    this.#file = openSync(file, constants.O_WRONLY | constants.O_CREAT);
    this.#watcher = this.#watch(file, logger);
    // Keeps the process alive while the log is open, as a connection would.
    this.#poll = setInterval(() => this.#checkForChanges(), this.#watcher === undefined ? FAST_POLL_MS : POLL_MS);
  }

  /** Announces a local commit to the waiters on `keys` and to other processes. `changes` is the new change count. */
  committed(changes: number, keys: Iterable<string>): void {
    // If no other process committed in between, only these keys can have changed.
    if (changes === this.#seen + 1) this.#seen = changes;
    for (const key of keys) this.#wake(key);
    try {
      writeSync(this.#file, MARK, 0, MARK.length, 0);
    } catch {
      // The first write to the file can fail on a full disk. The commit stands, and other processes find it by
      // polling.
    }
  }

  /** Resolves when the condition holds or the signal aborts. Any change that may affect the key triggers a recheck. */
  wait(key: string, condition: () => boolean, signal: AbortSignal): Promise<void> {
    if (signal.aborted || condition()) return Promise.resolve();
    return new Promise((resolve) => {
      const waiters = this.#waiters.get(key) ?? new Set();
      this.#waiters.set(key, waiters);
      const wake = (): void => {
        waiters.delete(waiter);
        if (waiters.size === 0 && this.#waiters.get(key) === waiters) this.#waiters.delete(key);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const waiter: Waiter = { key, condition, wake };
      waiters.add(waiter);
      signal.addEventListener('abort', wake, { once: true });
    });
  }

  close(): void {
    clearInterval(this.#poll);
    this.#watcher?.close();
    closeSync(this.#file);
  }

  #watch(file: string, logger: Logger): FSWatcher | undefined {
    const failed = (error: unknown): void =>
      logger.warn(
        { file, error: messageOf(error) },
        'cannot watch for changes by other processes, falling back to polling',
      );
    try {
      const watcher = watch(file, { persistent: false }, () => this.#checkForChanges());
      watcher.on('error', failed);
      return watcher;
    } catch (error) {
      failed(error);
      return undefined;
    }
  }

  #checkForChanges(): void {
    // A caller that is about to wait must not check its condition on an older snapshot.
    this.#tables.root.resetReadTxn();
    if (this.#waiters.size === 0) return;
    const changes = countChanges(this.#tables);
    if (changes === this.#seen) return;
    this.#seen = changes;
    for (const key of [...this.#waiters.keys()]) this.#wake(key);
  }

  #wake(key: string): void {
    for (const waiter of [...(this.#waiters.get(key) ?? [])]) {
      if (waiter.condition()) waiter.wake();
    }
  }
}
