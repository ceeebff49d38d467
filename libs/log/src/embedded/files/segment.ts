import { closeSync, fstatSync, openSync, readv } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { crc32c } from '@tandem/runtime/crc32c';

import { type Commit, readCommits, type StoredEntry } from './commit.ts';
import { type Damage, lostCommits } from './damage.ts';
import { isMissing } from './folder.ts';
import { FrameReader } from './frame.ts';
import { readAt } from './reads.ts';
import { type Extent, type Index, isIntact, readIndex, readList, writeIndex } from './segment-index.ts';
import { Slab } from './slab.ts';

/** Where a record lies, and what it must be. */
export interface Entry {
  readonly segment: Segment;
  readonly partition: string;
  readonly offset: number;
  /** The append time, Unix ms. */
  readonly timeMs: number;
  readonly position: number;
  readonly length: number;
  readonly crc: number;
  /** Set in compacted partitions. */
  readonly key: string | undefined;
  readonly isTombstone: boolean;
}

export function storedEntry(entry: Omit<Entry, 'segment'>): StoredEntry {
  const { partition, offset, timeMs, position, length, crc, key } = entry;
  const stored = [partition, offset, timeMs, position, length, crc] as const;
  if (key === undefined) return stored;
  return entry.isTombstone ? [...stored, key, 1] : [...stored, key];
}

/** Thrown when another process has replaced a segment. The caller catches up with the journal, and tries again. */
export class SegmentReplaced extends Error {}

export interface SegmentFolder {
  readonly path: string;
  /** Whether the newest commit of any process still has the segment. */
  readonly has: (name: string) => boolean;
  readonly onDamage: (damage: Damage) => void;
}

/** The number of indexed segments whose entries stay in memory. */
const CACHED_SEGMENTS = 12;
const cached = new Set<Segment>();
const sharedSlab = new Slab();
const readLater = promisify(readv);
/** Records that are at most this far apart share a read. By default, Linux reads that far ahead anyway. */
export const MAX_GAP_BYTES = 131_072;
/** A shared read puts the bytes between its records here, and they are never used. */
const gap = Buffer.allocUnsafeSlow(MAX_GAP_BYTES);
/** Lets go of the file that was opened last. */
let releaseLast: (() => void) | undefined;

/** A file with records. Only the newest segment of the journal grows, and no byte of a segment is ever changed. */
export class Segment {
  readonly name: string;
  readonly extents = new Map<string, Extent>();
  /** The number of records by compacted partition, including those that newer ones have replaced. */
  readonly keyedCounts = new Map<string, number>();
  fileBytes = 0;
  /** The size of the index file, or 0 if it has yet to be written. */
  indexBytes = 0;
  recordBytes = 0;
  readonly #folder: SegmentFolder;
  /** By partition. Once there is an index, it has only those that were asked for. */
  #entries = new Map<string, Entry[]>();
  #index: Index | undefined;
  #fd: number | undefined;
  #users = 0;
  #isLost = false;

  constructor(folder: SegmentFolder, name: string) {
    this.#folder = folder;
    this.name = name;
  }

  get file(): string {
    return join(this.#folder.path, this.name);
  }

  /**
   * Opens a complete segment, and returns its records of compacted partitions.
   *
   * @param expectedBytes the size that the journal has noted
   * @throws {SegmentReplaced}
   */
  open(expectedBytes: number): Entry[] {
    const fd = this.#open();
    this.fileBytes = fd === undefined ? 0 : fstatSync(fd).size;
    if (fd !== undefined && this.fileBytes < expectedBytes) {
      const description = 'the file is damaged: it is cut short';
      this.#folder.onDamage({ file: this.file, fromByte: this.fileBytes, toByte: expectedBytes, description });
    }
    const index = readIndex(this.#folder.path, this.name);
    if (index === undefined) return this.#scan().flatMap((stored) => this.#addKeyed(stored));
    const { extents, keyed, keyedCounts, recordBytes } = index;
    for (const [partition, extent] of extents) this.extents.set(partition, extent);
    for (const [partition, count] of keyedCounts) this.keyedCounts.set(partition, count);
    this.recordBytes = recordBytes;
    this.indexBytes = index.fileBytes;
    return keyed.map((stored) => this.#entry(stored, 0));
  }

  /** Takes note of a record of the file. `bodyAt` is the position from which the entry counts its own. */
  add(stored: StoredEntry, bodyAt: number): Entry {
    const entry = this.#entry(stored, bodyAt);
    const { partition, offset, timeMs, length } = entry;
    this.recordBytes += length;
    if (entry.key !== undefined) {
      this.keyedCounts.set(partition, (this.keyedCounts.get(partition) ?? 0) + 1);
      return entry;
    }
    const extent = this.extents.get(partition) ?? { from: offset, to: 0, firstMs: timeMs, lastMs: 0, bytes: 0 };
    if (extent.to === 0) this.extents.set(partition, extent);
    extent.to = offset + 1;
    if (timeMs < extent.lastMs) extent.isUnordered = true;
    else extent.lastMs = timeMs;
    extent.bytes += length;
    addTo(this.#entries, entry);
    return entry;
  }

  /**
   * Returns the records of a partition that is not compacted, in the order of their offsets.
   *
   * @throws {SegmentReplaced}
   */
  entries(partition: string): readonly Entry[] {
    if (this.indexBytes > 0 && this.extents.has(partition)) {
      this.#keepCached();
      if (!this.#entries.has(partition)) this.#loadEntries(partition);
    }
    return this.#entries.get(partition) ?? [];
  }

  /**
   * Returns a record as it was stored, or `undefined` if it is damaged.
   *
   * @param fetched what `fetch` has returned for it
   * @throws {SegmentReplaced}
   */
  read({ position, length, crc }: Entry, slab = sharedSlab, fetched?: Buffer): Buffer | undefined {
    if (fetched?.length === length && crc32c(fetched) === crc) return fetched;
    const fd = this.#open();
    if (fd === undefined) return undefined;
    const stored = slab.reserve(length);
    return readAt(fd, stored, position) === length && crc32c(stored) === crc ? stored : undefined;
  }

  /**
   * Reads the bytes of neighbouring records with one call on the thread pool. After any failure it returns none, and
   * leaves them to `read`.
   *
   * @param entries in the order of the file, at most {@link MAX_GAP_BYTES} apart
   */
  async fetch(entries: readonly Entry[], slab = sharedSlab): Promise<readonly Buffer[]> {
    let release: (() => void) | undefined;
    try {
      release = this.hold();
      if (this.#fd === undefined) return [];
      const from = entries[0]?.position ?? 0;
      const records: Buffer[] = [];
      const buffers: Buffer[] = [];
      let to = from;
      for (const { position, length } of entries) {
        const record = slab.reserve(length);
        if (position > to) buffers.push(gap.subarray(0, position - to));
        buffers.push(record);
        records.push(record);
        to = position + length;
      }
      const { bytesRead } = await readLater(this.#fd, buffers, from);
      return bytesRead === to - from ? records : [];
    } catch {
      return [];
    } finally {
      release?.();
    }
  }

  /** Takes up the index that another process has written, if there is one. It has the entries from then on. */
  findIndex(): boolean {
    const { path } = this.#folder;
    const index = readIndex(path, this.name);
    if (index === undefined || !isIntact(path, this.name, index)) return false;
    this.indexBytes = index.fileBytes;
    this.#forgetEntries();
    return true;
  }

  /** @param keyed the records of compacted partitions that are still the newest of their keys */
  async writeIndex(keyed: readonly Entry[]): Promise<void> {
    const { extents, keyedCounts, recordBytes } = this;
    const entries = new Map([...extents.keys()].map((key) => [key, this.entries(key).map(storedEntry)]));
    const summary = {
      extents: [...extents],
      keyed: keyed.map(storedEntry),
      keyedCounts: [...keyedCounts],
      recordBytes,
    };
    this.indexBytes = await writeIndex(this.#folder.path, this.name, summary, entries);
    if (!cached.has(this)) this.#forgetEntries();
  }

  /**
   * Keeps the file readable, even if it is removed, until the returned function is called.
   *
   * @throws {SegmentReplaced}
   */
  hold(): () => void {
    this.#open();
    this.#users += 1;
    return () => this.#release();
  }

  /**
   * The file is closed after the caller's turn, so that no reader keeps a removed segment on the disk, or when the next
   * one is opened, because one turn can go through thousands.
   */
  #open(): number | undefined {
    if (this.#fd !== undefined || this.#isLost) return this.#fd;
    try {
      this.#fd = openSync(this.file, 'r');
    } catch (error) {
      if (!isMissing(error)) throw error;
      if (!this.#folder.has(this.name)) throw new SegmentReplaced(`the segment "${this.file}" has been replaced`);
      this.#isLost = true;
      const description = 'the log is damaged: this file is missing';
      this.#folder.onDamage({ file: this.file, fromByte: 0, toByte: this.fileBytes, description });
      return undefined;
    }
    this.#users += 1;
    releaseLastOpened();
    releaseLast = (): void => this.#release();
    queueMicrotask(releaseLastOpened);
    return this.#fd;
  }

  #release(): void {
    this.#users -= 1;
    if (this.#users > 0 || this.#fd === undefined) return;
    closeSync(this.#fd);
    this.#fd = undefined;
  }

  #keepCached(): void {
    cached.delete(this);
    cached.add(this);
    for (const oldest of cached) {
      if (cached.size <= CACHED_SEGMENTS) return;
      cached.delete(oldest);
      if (oldest.indexBytes > 0) oldest.#forgetEntries();
    }
  }

  /** Reads a partition's entries from the index, or all entries from the segment if that fails. */
  #loadEntries(partition: string): void {
    const { path } = this.#folder;
    this.#index ??= readIndex(path, this.name);
    const listed = readList(path, this.name, this.#index?.lists.get(partition));
    const all = listed ?? this.#scan();
    if (listed === undefined) {
      this.#forgetEntries();
      this.indexBytes = 0;
    }
    for (const stored of all) {
      const entry = this.#entry(stored, 0);
      if (entry.key === undefined) addTo(this.#entries, entry);
    }
  }

  #forgetEntries(): void {
    this.#entries = new Map();
    this.#index = undefined;
  }

  /** Lists the records from the file itself, and reports the commits that it lacks. */
  #scan(): StoredEntry[] {
    const fd = this.#open();
    if (fd === undefined) return [];
    const { size } = fstatSync(fd);
    const frames = readCommits(new FrameReader<Commit>(fd, this.name, { from: 0, size }));
    for (const [i, { position, sequence, content }] of frames.entries()) {
      const before = frames[i - 1];
      const isNext = before ? sequence === before.sequence + 1 : sequence === 1 || content.checkpoint !== undefined;
      if (!isNext) this.#folder.onDamage(lostCommits(this.file, before?.end ?? 0, position));
    }
    const last = frames.at(-1);
    if (last?.content.next === undefined) this.#folder.onDamage(lostCommits(this.file, last?.end ?? 0, size));
    return frames.flatMap(({ content, bodyAt }) =>
      (content.entries ?? []).map((stored) => storedEntry(this.#entry(stored, bodyAt))),
    );
  }

  #addKeyed(stored: StoredEntry): Entry[] {
    const entry = this.add(stored, 0);
    return entry.key === undefined ? [] : [entry];
  }

  #entry([partition, offset, timeMs, at, length, crc, key, isTombstone]: StoredEntry, bodyAt: number): Entry {
    const position = bodyAt + at;
    return { segment: this, partition, offset, timeMs, position, length, crc, key, isTombstone: isTombstone === 1 };
  }
}

function releaseLastOpened(): void {
  const release = releaseLast;
  releaseLast = undefined;
  release?.();
}

function addTo(entries: Map<string, Entry[]>, entry: Entry): void {
  const list = entries.get(entry.partition);
  if (list === undefined) entries.set(entry.partition, [entry]);
  else list.push(entry);
}
