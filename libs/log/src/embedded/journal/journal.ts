import { rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { LogError } from '../../log-error.ts';
import type { Commit, Row } from '../files/commit.ts';
import { covers, type Damage, lostCommits } from '../files/damage.ts';
import {
  checkPresent,
  FIRST_SEGMENT,
  giveToFolderOwner,
  newSegmentName,
  numberOf,
  syncFolder,
} from '../files/folder.ts';
import { encodeFrame, type Frame } from '../files/frame.ts';
import { HeadWriter, lostHead } from '../files/head.ts';
import { patiently } from '../files/reads.ts';
import { type Segment, type SegmentFolder, SegmentReplaced } from '../files/segment.ts';
import { Contents, type WrittenCommit } from './contents.ts';
import { JournalFile } from './journal-file.ts';
import { adoptSegments, findJournal, skipConsumedOffsets } from './recovery.ts';
import { storedDamage } from './tables.ts';
import { Transaction } from './transaction.ts';

/** Opening reads the newest segment's commits and entries, so their number is limited too. */
const MAX_SEGMENT_ITEMS = 30_000;
/** How many milliseconds a writer gives another one to end a write that it has begun. */
const PATIENCE_MS = 5;

export interface JournalOptions {
  readonly path: string;
  readonly isReadOnly: boolean;
  /** The clock for append times, in Unix ms. */
  readonly now: () => number;
  /** The size at which a segment ends. */
  readonly segmentBytes: () => number;
  /** Called with the commits that have become durable, or with `undefined` if anything may have changed. */
  readonly onPublish: (commits: readonly WrittenCommit[] | undefined) => void;
  readonly onForeignCommit: () => void;
  readonly onDamage: (damage: Damage) => void;
}

interface ActiveSegment {
  readonly file: JournalFile;
  readonly segment: Segment;
  items: number;
  /** The end of the last valid frame. */
  validBytes: number;
}

/**
 * The sequence of all commits, which processes share without a lock. A writer reads the others' commits, and appends
 * its own with the position that it expects. If another was quicker, the frame is void and the writer begins again.
 */
export class Journal {
  contents!: Contents;
  /** The size of the last checkpoint, which each new segment costs again. */
  checkpointBytes = 0;
  readonly #options: JournalOptions;
  readonly #folder: SegmentFolder;
  readonly #head: HeadWriter;
  #active!: ActiveSegment;
  /** Files that are closed after the next sync. */
  #left: JournalFile[] = [];
  #sequence = 0;
  #unpublished: WrittenCommit[] = [];
  #isOpen = false;
  #isClosed = false;
  /** Set while a failed call has left the state behind the files. Nothing may be written until it is loaded again. */
  #mustLoad = false;
  #mustWakeAll = false;
  /** Rows that this process has applied, and stores with its next commit. */
  #unsaved: Row[] = [];
  /** An empty file in which the journal can go on. */
  #spare: string | undefined;
  #syncing: Promise<void> | undefined;
  #nextSync: Promise<void> | undefined;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.#head = new HeadWriter(options.path);
    this.#folder = { path: options.path, has: (name) => this.#has(name), onDamage: options.onDamage };
  }

  get isReadOnly(): boolean {
    return this.#options.isReadOnly;
  }

  /** The segment that takes the next commit. */
  get active(): Segment {
    return this.#active.segment;
  }

  async open(): Promise<void> {
    await patiently(() => this.#load());
    await patiently(() => this.refresh());
  }

  /** Applies the commits that other processes have written, but does not publish them. */
  catchUp(): void {
    if (this.#isClosed) throw new LogError('closed', 'cannot use the log: it is closed');
    // A load reads to the end. Looking again after its sync could find the process behind again, and so on for ever.
    for (const { contents } = this; contents === this.contents;) {
      const { file } = this.#active;
      const frames = this.#mustLoad ? undefined : file.read();
      if (frames === undefined) this.#load();
      else this.#applyForeign(frames);
      if (this.#active.file !== file) continue;
      const next = frames?.at(-1)?.content.next;
      if (next === undefined) return;
      this.#goOnIn(next);
    }
  }

  /** @throws {ReadFailed} if the folder is gone */
  checkPresent(): void {
    checkPresent(this.#active.file.path);
  }

  /** Resolves once readers see every commit that any process had written before the call. */
  async refresh(): Promise<void> {
    this.catchUp();
    await this.#publish();
  }

  /** Runs work that reads segments, again if a read fails or another process replaces one of them meanwhile. */
  async reading<T>(work: () => T): Promise<T> {
    for (;;) {
      try {
        return await patiently(work);
      } catch (error) {
        if (!(error instanceof SegmentReplaced)) throw error;
        await patiently(() => this.refresh());
      }
    }
  }

  /** Syncs and publishes all commits on the main thread, and then runs work, so that its rows and records agree. */
  settled<T>(work: () => T): Promise<T> {
    return this.reading(() => {
      this.catchUp();
      this.#publishNow();
      return work();
    });
  }

  /**
   * Commits what `build` does, and resolves once that is on disk. Calls must not overlap.
   *
   * @param build may run more than once
   * @param isLast ends the segment with this commit
   */
  async commit<T>(build: (transaction: Transaction) => T, isLast = false): Promise<T> {
    if (this.isReadOnly) throw new LogError('misconfigured', 'cannot write to the log: it is open for reading only');
    this.checkPresent();
    for (let waitedMs = 0; ;) {
      this.catchUp();
      const { file, items } = this.#active;
      const isDue = isLast || this.#isFull();
      // A checkpoint must not reach the disk before the commits that it sums up.
      if (this.#left.length > 0 || this.#mustWakeAll) await this.#sync();
      else if (file.position < file.size && waitedMs++ < PATIENCE_MS) await delay(1);
      else if (isDue && !this.#hasSpare()) await this.#makeSpare();
      else {
        const transaction = new Transaction(this.contents, this.#options.now());
        const value = build(transaction);
        const isEmpty = transaction.isEmpty && this.#unsaved.length === 0 && !isLast;
        if (!isEmpty && !this.#write(transaction, items === 0, isDue ? this.#spare : undefined)) continue;
        const sequence = this.#sequence;
        await this.#publish();
        if (!isEmpty) this.#head.write(sequence, file.name);
        return value;
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#syncing, this.#nextSync]);
    for (const file of [...this.#left, this.#active.file]) file.close();
    this.#head.close();
    this.#dropSpare();
  }

  #isFull(): boolean {
    const { file, items } = this.#active;
    const limit = this.#options.segmentBytes() + this.checkpointBytes;
    // The first segment's name is not random, so it ends at once.
    return file.size >= limit || items >= MAX_SEGMENT_ITEMS || file.name === FIRST_SEGMENT;
  }

  #hasSpare(): boolean {
    return this.#spare !== undefined && numberOf(this.#spare) > numberOf(this.#active.file.name);
  }

  /** The next segment exists before a commit names it, so a process that cannot find it knows that it is behind. */
  async #makeSpare(): Promise<void> {
    const { path } = this.#options;
    const name = newSegmentName(numberOf(this.#active.file.name) + 1, 'log');
    this.#dropSpare();
    await writeFile(join(path, name), '', { flag: 'wx' });
    giveToFolderOwner(join(path, name));
    await syncFolder(path);
    this.#spare = name;
  }

  #dropSpare(): void {
    if (this.#spare !== undefined) rmSync(join(this.#options.path, this.#spare), { force: true });
    this.#spare = undefined;
  }

  /** Returns whether the commit is in the journal. */
  #write(transaction: Transaction, isFirst: boolean, next: string | undefined): boolean {
    const { file } = this.#active;
    const { entries, pieces } = transaction.body;
    const rows = [...this.#unsaved, ...transaction.rows];
    const commit: Commit = {
      checkpoint: isFirst ? this.contents.checkpoint() : undefined,
      rows: rows.length > 0 ? rows : undefined,
      entries: entries.length > 0 ? entries : undefined,
      next,
    };
    const place = { file: file.name, position: file.size, sequence: this.#sequence + 1 };
    const { frame, buffers } = encodeFrame(place, commit, pieces);
    // From here on the file may be part of the journal, so it is no longer this process's to remove.
    if (next !== undefined) this.#spare = undefined;
    const frames = file.append(frame, buffers) ? [frame] : file.read();
    // Nobody can tell now whether the commit counts, so it must not be repeated.
    if (frames === undefined) throw new Error(`"${file.path}" was removed or cut short during a commit`);
    const isWritten = frames[0]?.position === frame.position && frames[0].crc === frame.crc;
    if (isWritten) {
      this.#unsaved = [];
      this.#apply(frame, transaction.whenDurable);
    } else this.#spare ??= next;
    this.#applyForeign(frames.slice(Number(isWritten)));
    const ending = frames.at(-1)?.content.next;
    if (ending !== undefined && this.#active.file === file) this.#goOnIn(ending);
    return isWritten;
  }

  #applyForeign(frames: readonly Frame<Commit>[]): void {
    if (frames.length > 0) this.#options.onForeignCommit();
    for (const frame of frames) {
      // Its writer has found damage that this process has not, so they must come to the same state again.
      const isAhead = frame.content.entries?.some(([key, at]) => at < this.contents.partition(key).writtenEnd) ?? false;
      if (frame.sequence !== this.#sequence + 1 || isAhead) {
        this.#load();
        return;
      }
      this.#apply(frame);
    }
  }

  #apply({ position, bodyAt, end, sequence, content }: Frame<Commit>, whenDurable?: readonly (() => void)[]): void {
    const active = this.#active;
    if (content.checkpoint !== undefined) this.checkpointBytes = bodyAt - position;
    this.#sequence = sequence;
    active.items += 1 + (content.entries?.length ?? 0);
    active.validBytes = end;
    active.segment.fileBytes = active.file.size;
    this.#record({ segment: active.segment, bodyAt, commit: content, whenDurable });
  }

  #record(written: WrittenCommit): void {
    this.contents.write(written.commit);
    this.#unpublished.push(written);
  }

  #goOnIn(name: string): void {
    try {
      const file = new JournalFile(this.#options.path, name, this.isReadOnly ? 'read' : 'append');
      this.#leave();
      this.#enter(file);
    } catch {
      this.#load();
    }
  }

  #leave(): void {
    const { file, segment, validBytes } = this.#active;
    this.#left.push(file);
    this.#record({ segment, bodyAt: 0, commit: { rows: [['segments', file.name, { bytes: validBytes }]] } });
  }

  #enter(file: JournalFile): void {
    this.#active = { file, segment: this.contents.follow(file.name), items: 0, validBytes: 0 };
  }

  /** Builds the state anew. If that fails, readers keep the old contents, because half of the new would look like loss. */
  #load(): void {
    const { contents } = this;
    this.#mustLoad = false;
    try {
      this.#replay();
    } catch (error) {
      if (this.contents !== contents) this.#unpublished = [];
      this.contents = contents;
      this.#mustLoad = true;
      throw error;
    }
  }

  /** Applies the commits from the newest checkpoint on. */
  #replay(): void {
    const { parts, durableSequence } = findJournal(this.#options.path, this.isReadOnly);
    const damage: Damage[] = [];
    const first = parts[0]?.frames[0];
    const knownSequence = Math.max(durableSequence ?? 0, this.#sequence);
    if (this.#isOpen) this.#left.push(this.#active.file);
    this.#isOpen = true;
    this.contents = new Contents(this.#folder);
    this.#unpublished = [];
    this.#sequence = first?.content.checkpoint === undefined ? 0 : first.sequence - 1;
    if (first?.content.checkpoint !== undefined) this.contents.restore(first.content.checkpoint);
    const expect = (sequence: number, toByte: number): void => {
      const { file, validBytes } = this.#active;
      if (sequence > this.#sequence) damage.push(lostCommits(file.path, validBytes, toByte, sequence - this.#sequence));
      this.#sequence = Math.max(this.#sequence, sequence);
    };
    for (const [i, { file, frames }] of parts.entries()) {
      if (i > 0) this.#leave();
      this.#enter(file);
      for (const frame of frames) {
        expect(frame.sequence - 1, frame.position);
        this.#apply(frame);
      }
    }
    expect(knownSequence, this.#active.file.size);
    const isNew = this.#sequence === 0 && this.#active.file.name === FIRST_SEGMENT;
    if (this.#sequence === 0 && !isNew) damage.push(lostCommits(this.#active.file.path, 0, this.#active.file.size));
    if (durableSequence === undefined && !isNew) damage.push(lostHead(this.#options.path));
    this.#unsaved = [];
    if (damage.length > 0) this.#salvage(damage);
    // Nobody may read the new contents before they are whole, so this sync cannot be left to another thread.
    this.#publishNow();
    for (const one of damage) this.#options.onDamage(one);
  }

  /** The next sync wakes everybody who waits. */
  #publishNow(): void {
    while (!this.contents.openListed());
    for (const file of [...this.#left, this.#active.file]) file.syncNow();
    this.#mustWakeAll = true;
    this.contents.publish(this.#unpublished.splice(0));
  }

  #salvage(damage: readonly Damage[]): void {
    const { path } = this.#options;
    const known = storedDamage(path, this.contents.rows);
    skipConsumedOffsets(this.contents);
    if (damage.every((one) => known.some((other) => covers(other, one)))) return;
    this.#unsaved = adoptSegments(path, this.contents);
    this.#record({ segment: this.#active.segment, bodyAt: 0, commit: { rows: this.#unsaved } });
  }

  #has(name: string): boolean {
    if (this.#isClosed) throw new LogError('unavailable', 'cannot read the log: it is closed');
    this.checkPresent();
    this.catchUp();
    return name === this.#active.file.name || this.contents.rows.get('segments', name) !== undefined;
  }

  #publish(): Promise<void> | undefined {
    return this.#unpublished.length > 0 || this.#mustWakeAll ? this.#sync() : undefined;
  }

  /** Makes all that is written durable, and publishes it. Callers that come during a sync share the next one. */
  #sync(): Promise<void> {
    if (this.#syncing === undefined)
      return (this.#syncing = this.#syncNow().finally(() => (this.#syncing = undefined)));
    const again = (): Promise<void> => {
      this.#nextSync = undefined;
      return this.#sync();
    };
    return (this.#nextSync ??= this.#syncing.then(again, again));
  }

  async #syncNow(): Promise<void> {
    while (!this.contents.openListed());
    const left = [...this.#left];
    const { file: active } = this.#active;
    const last = this.#unpublished.at(-1);
    for (const file of left) await file.sync();
    if (last !== undefined) await active.sync();
    for (const file of this.#left.splice(0, left.length)) file.close();
    const commits = this.#unpublished.splice(0, last === undefined ? 0 : this.#unpublished.indexOf(last) + 1);
    const isReloaded = this.#mustWakeAll;
    this.#mustWakeAll = false;
    try {
      this.contents.publish(commits);
    } catch (error) {
      this.#mustWakeAll = true;
      throw error;
    }
    for (const { whenDurable = [] } of commits) for (const call of whenDurable) call();
    this.#options.onPublish(isReloaded ? undefined : commits);
  }
}
