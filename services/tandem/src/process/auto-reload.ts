import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';

import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import type { ReloadAnswer } from '@tandem/runtime/server';

/** Something that is loaded from files, and can be loaded again. */
export interface Reloadable {
  /** Lists the files as they are now, so that a new match of a pattern is among them. */
  readonly files: () => readonly string[];
  /** Never rejects. */
  readonly reload: () => Promise<ReloadAnswer>;
}

interface Snapshot {
  readonly checksum: string;
  /** When the newest of the files was changed, in Unix ms. */
  readonly changedAtMs: number;
}

/**
 * Reloads when the contents of files have changed. It compares contents because the kubelet replaces every file of a
 * volume when one of them changes, and it polls because that swap sends no event for the files' own names.
 */
export class FilePoller {
  readonly #source: Reloadable;
  readonly #loadedAfterMs: number;
  #previous: string | undefined;
  /** It is undefined after a failure, so that the reload is tried again: what it lacked may be none of these files. */
  #loaded: string | undefined;
  #isPolling = false;

  /** @param loadedAfterMs a time before the files were first read, in Unix ms */
  constructor(source: Reloadable, loadedAfterMs: number) {
    this.#source = source;
    this.#loadedAfterMs = loadedAfterMs;
  }

  /** Does nothing while an earlier call is running. Never rejects. */
  async poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    const { checksum, changedAtMs } = await snapshotOf(this.#source.files());
    if (this.#previous === undefined && changedAtMs < this.#loadedAfterMs) this.#loaded = checksum;
    // A half-written file can be valid, so two polls have to agree.
    if (checksum === this.#previous && checksum !== this.#loaded) {
      this.#loaded = (await this.#source.reload()).ok ? checksum : undefined;
    }
    this.#previous = checksum;
    this.#isPolling = false;
  }
}

async function snapshotOf(files: readonly string[]): Promise<Snapshot> {
  const hash = createHash('sha256');
  let changedAtMs = 0;
  for (const file of files) {
    hash.update(`\0${file}\0`);
    try {
      const status = await stat(file);
      // A pipe can be read only once.
      if (!status.isFile()) continue;
      hash.update(await readFile(file));
      changedAtMs = Math.max(changedAtMs, status.ctimeMs);
    } catch {
      // The reload says what is wrong with the file.
      hash.update('\0unreadable');
      changedAtMs = Infinity;
    }
  }
  return { checksum: hash.digest('hex'), changedAtMs };
}

/** Polls each source by itself, so that a changed rule file does not reload the receivers. */
export function autoReload(
  sources: readonly Reloadable[],
  intervalMs: number,
  supervisor: Supervisor,
  loadedAfterMs = performance.timeOrigin,
): Component {
  const pollers = sources.map((source) => new FilePoller(source, loadedAfterMs));
  const stopping = new AbortController();
  const task = { name: 'auto-reload', problem: 'cannot look for changed files', signal: stopping.signal };
  return {
    name: 'auto-reload',
    start: async () => {
      for (const poller of pollers) void supervisor.repeat(task, { intervalMs }, () => poller.poll());
      await Promise.all(pollers.map((poller) => poller.poll()));
    },
    stop: () => stopping.abort(),
  };
}
