import { randomUUID } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { hasEnded, thisProcess } from '@tandem/runtime/lifecycle';

import { LogError } from '../../log-error.ts';
import { indexName, isPacked, numberOf, segmentOf } from '../files/folder.ts';
import { PackWriter } from '../files/pack-writer.ts';
import type { Entry } from '../files/segment.ts';
import type { Journal } from '../journal/journal.ts';
import type { RowReader } from '../journal/tables.ts';
import type { Transaction } from '../journal/transaction.ts';
import type { DamageRegister } from '../access/damage-register.ts';
import type { WriteQueue } from '../access/write-queue.ts';
import { nextRun, type SegmentUse, segmentUses } from './cleaning-plan.ts';
import { copyRecords, withoutRepeats } from './copy-records.ts';

/** After this time another process may take over. That only wastes work, because it fences this one. */
const TURN_MS = 10_000;

export interface CleanerOptions {
  readonly path: string;
  readonly journal: Journal;
  readonly queue: WriteQueue;
  readonly damage: DamageRegister;
  readonly now: () => number;
  readonly isExpired: (entry: Entry) => boolean;
}

/** Returns space to the file system: it copies the live records of segments into a new one, and removes them. */
export class Cleaner {
  readonly #options: CleanerOptions;
  readonly #id = randomUUID();
  readonly #process = thisProcess();
  #renewedMs = 0;
  #isWorking = false;

  constructor(options: CleanerOptions) {
    this.#options = options;
  }

  uses(): SegmentUse[] {
    const { journal, now, isExpired } = this.#options;
    return segmentUses(journal.contents, now(), isExpired);
  }

  /** Returns the segments that the cleaner may rewrite. It skips the newest two, to keep a spare checkpoint. */
  candidates(uses = this.uses()): SegmentUse[] {
    const { contents } = this.#options.journal;
    const complete = uses.filter(({ segment }) => contents.isComplete(segment));
    return isPacked(complete.at(-1)?.segment.name ?? '') ? complete : complete.slice(0, -1);
  }

  isFree(rows: RowReader = this.#options.journal.contents.rows): boolean {
    const holder = rows.get('cleaner', '');
    if (holder === undefined || holder.id === this.#id) return true;
    return Math.abs(Date.now() - holder.atMs) > TURN_MS || hasEnded(holder.process);
  }

  /** Runs work as the only process that replaces segments. Returns `false` if it is another's turn. */
  async inTurn(work: () => Promise<void>): Promise<boolean> {
    const { queue } = this.#options;
    if (this.#isWorking) return false;
    this.#isWorking = true;
    try {
      if (!(await queue.change((transaction) => this.isFree(transaction) && this.#renew(transaction)))) return false;
      await this.#sweep();
      await work();
      await queue.change((transaction) => this.#holds(transaction) && transaction.delete('cleaner', ''));
      return true;
    } finally {
      this.#isWorking = false;
    }
  }

  /** Makes the two newest segments candidates. */
  async endSegments(): Promise<void> {
    for (let i = 0; i < 2; i++) await this.#options.queue.run({ bytes: 0, endsSegment: true, run: () => undefined });
  }

  /** Rewrites the next wanted segments, and returns whether there were any. Call it in a turn. */
  async cleanNext(isWanted: (use: SegmentUse) => boolean, maxBytes: number): Promise<boolean> {
    const { path, journal, damage, now } = this.#options;
    const run = nextRun(this.candidates(), isWanted, maxBytes);
    const names = run.map(({ segment }) => segment.name);
    if (names[0] === undefined) return false;
    const writer = new PackWriter(path, numberOf(names[0]));
    const { contents } = journal;
    const range = (partition: string): { from: number; to: number } => ({
      from: contents.start(partition),
      to: Infinity,
    });
    const sink = withoutRepeats(async (record, offset, timeMs) => {
      await writer.add(record, offset, timeMs);
      if (Math.abs(Date.now() - this.#renewedMs) > TURN_MS / 3) await this.#commitInTurn(() => undefined);
    });
    try {
      for (const { segment, keyed, liveRecords } of run) {
        if (liveRecords > 0) await copyRecords({ segment, keyed, range }, damage, sink);
      }
      if (writer.records > 0) await writer.finish();
    } catch (error) {
      await writer.discard();
      throw error;
    }
    // If this fails, the commit may still count. The next sweep removes whichever files are not listed then.
    await this.#commitInTurn((transaction) => {
      for (const name of names) transaction.delete('segments', name);
      for (const { partition, offset } of run.flatMap(({ expired }) => expired)) {
        transaction.set('purged', partition, Math.max(offset + 1, transaction.get('purged', partition) ?? 0));
      }
      if (writer.records > 0)
        transaction.set('segments', writer.segment.name, { bytes: writer.bytes, packedMs: now() });
    });
    await this.#remove(names.flatMap((name) => [name, indexName(name)]));
    return true;
  }

  /** Returns the files that a killed process has left, or that a process is writing now. */
  strays(): string[] {
    const { path, journal } = this.#options;
    const active = journal.active.name;
    return readdirSync(path).filter((file) => {
      const name = segmentOf(file);
      if (name === undefined || name === active || (numberOf(name) > numberOf(active) && !isPacked(name))) return false;
      return journal.contents.rows.get('segments', name) === undefined || file.endsWith('.tmp');
    });
  }

  /** Files that were there while this process had the turn are not listed later, because their writers are fenced. */
  async #sweep(): Promise<void> {
    const strays = this.strays();
    if (strays.length === 0) return;
    await this.#commitInTurn(() => undefined);
    const still = new Set(this.strays());
    await this.#remove(strays.filter((file) => still.has(file)));
  }

  async #remove(files: readonly string[]): Promise<void> {
    for (const file of files) await rm(join(this.#options.path, file), { force: true });
  }

  #commitInTurn(change: (transaction: Transaction) => void): Promise<void> {
    return this.#options.queue.change((transaction) => {
      if (!this.#holds(transaction))
        throw new LogError('fenced', 'cannot clean the log: another process has taken over');
      this.#renew(transaction);
      change(transaction);
    });
  }

  #holds(rows: RowReader): boolean {
    return rows.get('cleaner', '')?.id === this.#id;
  }

  #renew(transaction: Transaction): true {
    this.#renewedMs = Date.now();
    transaction.set('cleaner', '', { id: this.#id, process: this.#process, atMs: this.#renewedMs });
    return true;
  }
}
