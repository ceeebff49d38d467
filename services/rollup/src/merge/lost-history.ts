import { isFarAhead } from '@tandem/prometheus/series';
import type { LostTime } from '@tandem/rules/reads';

import type { StoredCheckpoint } from '../checkpoint/checkpoint.ts';
import { readRetainedFromMs } from '../records/log-start.ts';
import type { LogAccess } from '../settings.ts';

interface LostHistoryOptions extends LogAccess {
  readonly partition: number;
  readonly now: () => number;
}

/** Finds out which of a merge partition's results `rollups` no longer has (SPEC.md, "Lost samples"). */
export class LostHistory {
  readonly #options: LostHistoryOptions;
  /** When the topic was found to be deleted (Unix ms), or 0. It is absent until the first checkpoint. */
  #deletedMs: number | undefined;
  #lost: LostTime | undefined;

  constructor(options: LostHistoryOptions, progress: string | undefined) {
    this.#options = options;
    this.#deletedMs = progress === undefined ? undefined : Number(progress) || 0;
  }

  /** What the partition commits with its offset, which outlasts `rollups`. */
  get progress(): string | undefined {
    return this.#deletedMs?.toString();
  }

  /** What the history in memory lacks. */
  get lost(): LostTime | undefined {
    return this.#lost;
  }

  noteCheckpoint(): void {
    this.#deletedMs ??= 0;
  }

  lookForDeletion({ writtenAtMs }: StoredCheckpoint): void {
    if (writtenAtMs === undefined && this.#deletedMs !== undefined) this.#deletedMs = this.#options.now();
  }

  /** @param neededMs the time from which the history has just been read */
  async lookForShortLog(neededMs: number): Promise<void> {
    const { log, settings, partition, signal, now } = this.#options;
    const retainedFromMs = await readRetainedFromMs(log, { topic: settings.topics.rollups, partition, signal });
    const noticedMs = now();
    const toMs = Math.max(this.#deletedMs ?? 0, retainedFromMs === Infinity ? noticedMs : retainedFromMs);
    const isLost = toMs > Math.max(0, neededMs) && !isFarAhead(toMs, noticedMs);
    this.#lost = isLost ? { fromMs: 0, lastMs: 0, toMs, noticedMs, isOfHistory: true } : undefined;
  }
}
