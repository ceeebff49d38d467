import type { Logger } from '@tandem/runtime/telemetry';

import { messageOf } from '../../log-error.ts';
import { recordTimeMs } from './record-codec.ts';
import { parseTombstoneKey, readState, recordKey, type Tables, tombstoneKey } from './tables.ts';
import type { StoredTopic, TopicCatalogue } from './topic-catalogue.ts';
import type { WriteQueue } from './write-queue.ts';
import type { WriteTransaction } from './write-transaction.ts';

/** These limit the work of one transaction, so that appends wait only milliseconds. */
const STEP_RECORDS = 256;
const STEP_BYTES = 8 * 1_048_576;

interface RetentionOptions {
  readonly tables: Tables;
  readonly topics: TopicCatalogue;
  readonly queue: WriteQueue;
  readonly now: () => number;
  readonly logger: Logger;
  readonly housekeepingMs: number;
  /** The time for which tombstones are kept for lagging readers. */
  readonly tombstoneMs: number;
}

/** Periodically removes expired records and tombstones. It is idempotent, so every process runs it. */
export class Retention {
  readonly #options: RetentionOptions;
  #running: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(options: RetentionOptions) {
    this.#options = options;
    this.#schedule();
  }

  /** Resolves once the current pass has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    clearTimeout(this.#timer);
    await this.#running;
  }

  #schedule(): void {
    this.#timer = setTimeout(() => {
      this.#running = this.#pass().then(() => {
        if (!this.#stopped) this.#schedule();
      });
    }, this.#options.housekeepingMs);
    this.#timer.unref();
  }

  /** Trims all partitions and removes expired tombstones. */
  async #pass(): Promise<void> {
    const { tables, topics, logger } = this.#options;
    try {
      tables.root.readerCheck();
      for (const topic of topics.all()) await this.#trim(topic);
      await this.#repeat((transaction) => this.#dropTombstones(transaction));
    } catch (error) {
      logger.warn({ error: messageOf(error) }, 'cannot remove expired records, will retry');
    }
  }

  async #trim(topic: StoredTopic): Promise<void> {
    for (let i = 0; i < topic.partitions && !this.#stopped; i++) {
      const id = topic.firstId + i;
      if (this.#needsTrim(topic, id)) await this.#repeat((transaction) => this.#trimStep(topic, id, transaction));
    }
  }

  /** Checks for records to trim without opening a write transaction. */
  #needsTrim(topic: StoredTopic, id: number): boolean {
    if (topic.policy === 'compact') return false;
    const state = readState(this.#options.tables, id);
    if (state.start === state.end) return false;
    if (state.bytes > (topic.retentionBytes ?? Infinity)) return true;
    const oldest = this.#options.tables.records.getBinaryFast(recordKey(id, state.start));
    return oldest === undefined || recordTimeMs(oldest) < this.#cutoffMs(topic);
  }

  #cutoffMs(topic: StoredTopic): number {
    return topic.retentionMs === undefined ? -Infinity : this.#options.now() - topic.retentionMs;
  }

  /** Removes a batch of records that exceed the age or size limit. Returns whether more may remain. */
  #trimStep(topic: StoredTopic, id: number, transaction: WriteTransaction): boolean {
    const state = transaction.state(id);
    const cutoffMs = this.#cutoffMs(topic);
    let bytes = 0;
    for (let count = 0; count < STEP_RECORDS && bytes <= STEP_BYTES; count++) {
      if (state.start === state.end) return false;
      // Only compaction leaves gaps, and it does not apply to this topic.
      const stored = transaction.tables.records.getBinaryFast(recordKey(id, state.start));
      if (stored !== undefined) {
        const isOver = state.bytes > (topic.retentionBytes ?? Infinity);
        if (!isOver && recordTimeMs(stored) >= cutoffMs) return false;
        bytes += stored.length;
        transaction.removeSized(id, state.start, stored.length);
      }
      state.start += 1;
    }
    return true;
  }

  /** Removes a batch of expired tombstones and their index entries. Returns whether more may remain. */
  #dropTombstones(transaction: WriteTransaction): boolean {
    const { tombstones, keys } = transaction.tables;
    const dueMs = this.#options.now() - this.#options.tombstoneMs;
    const end = tombstoneKey({ timeMs: dueMs, id: 0, offset: 0 });
    const due = [...tombstones.getRange({ end, limit: STEP_RECORDS })];
    for (const { key, value: index } of due) {
      const { id, offset } = parseTombstoneKey(key);
      tombstones.removeSync(key);
      if (keys.get(index)?.readDoubleLE(0) !== offset) continue;
      keys.removeSync(index);
      transaction.remove(id, offset);
    }
    return due.length === STEP_RECORDS;
  }

  async #repeat(step: (transaction: WriteTransaction) => boolean): Promise<void> {
    let more = true;
    while (more && !this.#stopped) more = await this.#options.queue.run({ bytes: 0, run: step });
  }
}
