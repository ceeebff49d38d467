import type { Clock } from '@tandem/runtime/time';

import type { WorkSettings } from '../settings/settings.ts';

/** So many commits in a row do not wait, and one more for each second. Lone requests and bursts thus stay quick. */
const FREE_COMMITS = 50;
const FREE_COMMIT_MS = 1000;
/** Beats follow each other sooner if more input than this would pile up between them. */
const BEAT_BYTES = 4 * 1_048_576;
/** The rate of input is averaged over about this time. */
const RATE_MS = 1000;

/**
 * Under a steady load, lets an instance's partitions rest and then work at the same moment. Each then reads and
 * commits several records at once, and their commits share a write to the disk.
 */
export class CommitBeat {
  readonly #settings: Pick<WorkSettings, 'commitIntervalMs' | 'commitSpacingMs'>;
  readonly #clock: Pick<Clock, 'now'>;
  /** The start of the latest beat, which may lie ahead. */
  #beatMs = -Infinity;
  #freeCommits = FREE_COMMITS;
  #bytesPerMs = 0;
  #countedAtMs: number;

  constructor(settings: Pick<WorkSettings, 'commitIntervalMs' | 'commitSpacingMs'>, clock: Pick<Clock, 'now'>) {
    this.#settings = settings;
    this.#clock = clock;
    this.#countedAtMs = clock.now();
  }

  /** Notes a commit of any partition. */
  count(inputBytes: number): void {
    this.#age();
    this.#freeCommits = Math.max(0, this.#freeCommits - 1);
    this.#bytesPerMs += inputBytes / RATE_MS;
  }

  /** Returns when a partition that has just got input should begin to collect it. That may be a moment ago. */
  next(): number {
    const { commitIntervalMs, commitSpacingMs } = this.#settings;
    const nowMs = this.#age();
    const spacingMs = Math.min(commitSpacingMs, BEAT_BYTES / this.#bytesPerMs);
    if (this.#freeCommits >= 1 || spacingMs <= commitIntervalMs) return nowMs;
    if (nowMs >= this.#beatMs + commitIntervalMs) this.#beatMs = Math.max(nowMs, this.#beatMs + spacingMs);
    return this.#beatMs;
  }

  /** Returns the current time. */
  #age(): number {
    const nowMs = this.#clock.now();
    const passedMs = nowMs - this.#countedAtMs;
    this.#countedAtMs = nowMs;
    this.#freeCommits = Math.min(FREE_COMMITS, this.#freeCommits + passedMs / FREE_COMMIT_MS);
    this.#bytesPerMs *= Math.exp(-passedMs / RATE_MS);
    return nowMs;
  }
}
