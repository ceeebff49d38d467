import type { RecordBatch } from '@tandem/log';
import type { PlannedGroup } from '@tandem/rules/groups';
import { withTimeout } from '@tandem/runtime/time';

/** A partition is quiet once it has had nothing to record for this share of the longest delay. */
const QUIET_SHARE = 1 / 2;
/** The next partials may be this much later than their interval says. */
const GRACE_MS = 1000;

/**
 * Lets a merge partition that has no results commit its progress less often than its groups tick. To others it looks
 * like a partition that lags a little, and its next owner repeats only evaluations that record nothing.
 */
export class QuietCommits {
  readonly #maxDelayMs: number;
  /** If no partials come for this long they have stopped, and somebody may be waiting for the commit. */
  readonly #pauseMs: number;
  #newsAtMs = performance.now();
  #committedAtMs = performance.now();
  #isOwed = false;

  /** @param maxDelayMs 0 makes every commit due */
  constructor(groups: readonly PlannedGroup[], maxDelayMs: number) {
    this.#pauseMs = Math.min(...groups.map(({ group }) => group.intervalMs)) + GRACE_MS;
    // Slow groups would save nothing.
    this.#maxDelayMs = 2 * this.#pauseMs <= maxDelayMs ? maxDelayMs : 0;
  }

  /** Notes results, or a change of the rules, for which other partitions wait for this one's progress. */
  noteNews(): void {
    this.#newsAtMs = performance.now();
  }

  /** Says whether the commit after a batch is due now. Otherwise {@link withPauses} watches for a pause. */
  isDue(): boolean {
    const nowMs = performance.now();
    const isQuiet = nowMs - this.#newsAtMs >= QUIET_SHARE * this.#maxDelayMs;
    this.#isOwed = isQuiet && nowMs - this.#committedAtMs < this.#maxDelayMs;
    if (!this.#isOwed) this.#committedAtMs = nowMs;
    return !this.#isOwed;
  }

  /** Passes batches on, with `pause` in between if they stop while a commit is owed. */
  async *withPauses(batches: AsyncIterable<RecordBatch>): AsyncGenerator<RecordBatch | 'pause'> {
    const iterator = batches[Symbol.asyncIterator]();
    try {
      for (;;) {
        const reading = iterator.next();
        if (this.#isOwed && (await withTimeout(reading, this.#pauseMs, () => 'pause' as const)) === 'pause') {
          this.#isOwed = false;
          yield 'pause';
        }
        const next = await reading;
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      // A read that is still waiting ends with its claim.
      iterator.return?.().catch(() => undefined);
    }
  }
}
