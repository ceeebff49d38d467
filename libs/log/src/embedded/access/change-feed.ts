import { type FSWatcher, watch } from 'node:fs';
import { join } from 'node:path';

import type { Logger } from '@tandem/runtime/telemetry';

import { messageOf } from '../../log-error.ts';
import { HEAD_FILE } from '../files/folder.ts';
import type { WrittenCommit } from '../journal/contents.ts';

/** Polling finds another process's first commit, and one whose writer died before it could tell anybody. */
const POLL_MS = 250;
/** The polling interval if the file cannot be watched. */
const FAST_POLL_MS = 10;
/** A process stops watching after so many polls without another's commit, because its own commits wake it too. */
const QUIET_POLLS = 120;

/** Returns the key on which to wait for changes to a group. For appends, wait on the partition's key. */
export function groupChange(group: string): string {
  return `group ${group}`;
}

interface Waiter {
  readonly condition: () => boolean;
  readonly wake: () => void;
}

interface ChangeFeedOptions {
  readonly path: string;
  readonly logger: Logger;
  /** Reads and publishes the commits of other processes. */
  readonly refresh: () => Promise<void>;
}

/** Wakes callers that wait for a commit of any process. Writers note each commit in a file that the others watch. */
export class ChangeFeed {
  /** The feed calls these with each batch of commits, or with `undefined` if anything may have changed. */
  readonly listeners = new Set<(commits: readonly WrittenCommit[] | undefined) => void>();
  readonly #options: ChangeFeedOptions;
  readonly #waiters = new Map<string, Set<Waiter>>();
  #watcher: FSWatcher | undefined;
  #poll: NodeJS.Timeout | undefined;
  #canWatch = true;
  #quietPolls = 0;
  #isFailing = false;

  constructor(options: ChangeFeedOptions) {
    this.#options = options;
  }

  /** The timer keeps the process alive while the log is open, as a connection would. */
  start(intervalMs = POLL_MS): void {
    clearInterval(this.#poll);
    this.#poll = setInterval(() => {
      if (++this.#quietPolls === QUIET_POLLS) this.#stopWatching();
      this.#refresh();
    }, intervalMs);
  }

  /** Takes note that another process writes. */
  expectOthers(): void {
    this.#quietPolls = 0;
    if (this.#watcher !== undefined || !this.#canWatch || this.#poll === undefined) return;
    const file = join(this.#options.path, HEAD_FILE);
    try {
      this.#watcher = watch(file, { persistent: false }, () => this.#refresh()).on('error', () => this.#stopWatching());
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
      const fields = { file, error: messageOf(error) };
      this.#options.logger.warn(fields, 'cannot watch for changes by other processes, falling back to polling');
      this.#canWatch = false;
      this.start(FAST_POLL_MS);
    }
  }

  publish(commits: readonly WrittenCommit[] | undefined): void {
    if (commits === undefined) for (const key of [...this.#waiters.keys()]) this.#wake(key);
    for (const { commit } of commits ?? []) {
      for (const entry of commit.entries ?? []) this.#wake(entry[0]);
      for (const [table, key] of commit.rows ?? []) if (table === 'groups') this.#wake(groupChange(key));
    }
    for (const listener of this.listeners) listener(commits);
  }

  /** Resolves when the condition holds or the signal aborts. Any change that may affect the key triggers a recheck. */
  wait(key: string, condition: () => boolean, signal: AbortSignal): Promise<void> {
    if (signal.aborted || condition()) return Promise.resolve();
    return new Promise((resolve) => {
      const waiters = this.#waiters.getOrInsertComputed(key, () => new Set());
      const wake = (): void => {
        waiters.delete(waiter);
        if (waiters.size === 0 && this.#waiters.get(key) === waiters) this.#waiters.delete(key);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const waiter: Waiter = { condition, wake };
      waiters.add(waiter);
      signal.addEventListener('abort', wake, { once: true });
    });
  }

  close(): void {
    clearInterval(this.#poll);
    this.#poll = undefined;
    this.#stopWatching();
  }

  #stopWatching(): void {
    this.#watcher?.close();
    this.#watcher = undefined;
  }

  #refresh(): void {
    const { path, logger, refresh } = this.#options;
    refresh().then(
      () => (this.#isFailing = false),
      (error: unknown) => {
        if (!this.#isFailing) logger.error({ path, error: messageOf(error) }, 'cannot read the log, will retry');
        this.#isFailing = true;
      },
    );
  }

  #wake(key: string): void {
    for (const waiter of this.#waiters.get(key) ?? []) if (waiter.condition()) waiter.wake();
  }
}
