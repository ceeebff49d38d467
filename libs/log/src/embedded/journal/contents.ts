import type { Checkpoint, Commit, Row } from '../files/commit.ts';
import { type Entry, Segment, type SegmentFolder, SegmentReplaced } from '../files/segment.ts';
import { Partition, type PlacedExtent } from './partition.ts';
import { Rows } from './tables.ts';

/** A commit that is in the journal, but perhaps not yet on disk. */
export interface WrittenCommit {
  readonly segment: Segment;
  /** The position of its records. */
  readonly bodyAt: number;
  readonly commit: Commit;
  /** Called when this commit is published, before anybody is woken. */
  readonly whenDurable?: readonly (() => void)[] | undefined;
}

interface OpenedSegment {
  readonly segment: Segment;
  readonly keyed: readonly Entry[];
}

/**
 * What the log holds, as one process knows it. A commit changes the rows and the next offsets once it is written, so
 * that the next commit can build on it. Readers see its records only once it is published, which is after a sync.
 */
export class Contents {
  readonly rows = new Rows();
  readonly partitions = new Map<string, Partition>();
  /** The segments that readers use, by name. */
  readonly segments = new Map<string, Segment>();
  readonly #folder: SegmentFolder;
  /** The sizes of the complete segments that published commits list. */
  readonly #listed = new Map<string, number>();
  readonly #unlisted = new Set<string>();
  /** The segments that are not yet complete. */
  readonly #followed = new Set<Segment>();
  #completeBytes = 0;
  #isListChanged = false;
  /** The segments that written commits list, which `openListed` has opened for `publish`. */
  readonly #opened = new Map<string, OpenedSegment>();
  #hasUnopened = false;

  constructor(folder: SegmentFolder) {
    this.#folder = folder;
  }

  /** The size of all files. Each append asks for it, so an index counts only from the next change of segments on. */
  get bytes(): number {
    let bytes = this.#completeBytes;
    for (const { fileBytes } of this.#followed) bytes += fileBytes;
    return bytes;
  }

  partition(key: string): Partition {
    let partition = this.partitions.get(key);
    if (partition === undefined) this.partitions.set(key, (partition = new Partition(key)));
    return partition;
  }

  /** Returns a partition's first retained offset. */
  start(key: string): number {
    return Math.min(this.rows.get('starts', key) ?? 0, this.partition(key).end);
  }

  /** Whether a segment has ended, and all its commits are published. */
  isComplete({ name }: Segment): boolean {
    return this.#listed.has(name);
  }

  /** Returns the segments from the oldest to the newest. */
  inOrder(): Segment[] {
    return [...this.segments.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the newest record of each key of the compacted partitions, by segment. */
  newestBySegment(): Map<Segment, Entry[]> {
    const found = new Map([...this.segments.values()].map((segment): [Segment, Entry[]] => [segment, []]));
    for (const partition of this.partitions.values()) {
      if (partition.newest.size > 0) for (const entry of partition.entries(0)) found.get(entry.segment)?.push(entry);
    }
    return found;
  }

  /** Adds a segment whose commits the caller will pass to `write`. */
  follow(name: string): Segment {
    const segment = new Segment(this.#folder, name);
    this.segments.set(name, segment);
    this.#followed.add(segment);
    return segment;
  }

  checkpoint(): Checkpoint {
    const used = [...this.partitions.values()].filter(({ writtenEnd }) => writtenEnd > 0);
    return { rows: this.rows.list(), ends: used.map(({ key, writtenEnd, lastMs }) => [key, writtenEnd, lastMs]) };
  }

  restore({ rows, ends }: Checkpoint): void {
    this.write({ rows });
    for (const row of rows) this.#list(row);
    for (const [key, end, lastMs] of ends) this.partition(key).reach(end, lastMs);
  }

  write({ rows = [], entries = [] }: Commit): void {
    for (const row of rows) {
      this.rows.apply(row);
      this.#hasUnopened ||= row[0] === 'segments';
    }
    for (const [key, offset, timeMs] of entries) {
      const partition = this.partition(key);
      partition.writtenEnd = Math.max(partition.writtenEnd, offset + 1);
      partition.lastMs = timeMs;
    }
  }

  /**
   * Opens the segments that the written commits list. The journal calls this before it syncs, because another process
   * may replace a segment during every sync.
   *
   * @returns whether nothing was left to open; opening a segment can bring in later commits
   */
  openListed(): boolean {
    if (!this.#hasUnopened) return true;
    this.#hasUnopened = false;
    try {
      for (const [name, { bytes }] of [...this.rows.all('segments')]) {
        if (!this.segments.has(name) && !this.#opened.has(name)) this.#opened.set(name, this.#open(name, bytes));
      }
    } catch (error) {
      this.#hasUnopened = true;
      if (!(error instanceof SegmentReplaced)) throw error;
    }
    return false;
  }

  publish(commits: readonly WrittenCommit[]): void {
    for (const { segment, bodyAt, commit } of commits) {
      for (const row of commit.rows ?? []) this.#list(row);
      for (const stored of commit.entries ?? []) this.partition(stored[0]).append(segment.add(stored, bodyAt));
    }
    if (this.#isListChanged) this.#exchangeSegments();
  }

  #open(name: string, bytes: number): OpenedSegment {
    const segment = new Segment(this.#folder, name);
    return { segment, keyed: segment.open(bytes) };
  }

  #list([table, name, value]: Row): void {
    if (table !== 'segments') return;
    this.#isListChanged = true;
    if (value !== null) this.#listed.set(name, (value as { readonly bytes: number }).bytes);
    else if (this.#listed.delete(name)) this.#unlisted.add(name);
  }

  #exchangeSegments(): void {
    const added = [...this.#listed]
      .filter(([name]) => !this.segments.has(name))
      .map(([name, bytes]) => this.#opened.get(name) ?? this.#open(name, bytes));
    const removed = new Set([...this.#unlisted].flatMap((name) => this.segments.get(name) ?? []));
    const changes = new Map<string, { readonly extents: PlacedExtent[]; readonly keyed: Entry[] }>();
    const changeOf = (key: string): { readonly extents: PlacedExtent[]; readonly keyed: Entry[] } => {
      const change = changes.getOrInsertComputed(key, () => ({ extents: [], keyed: [] }));
      return change;
    };
    for (const segment of removed) {
      this.segments.delete(segment.name);
      for (const key of [...segment.extents.keys(), ...segment.keyedCounts.keys()]) changeOf(key);
    }
    for (const { segment, keyed } of added) {
      this.segments.set(segment.name, segment);
      for (const [key, extent] of segment.extents) changeOf(key).extents.push({ segment, extent });
      for (const entry of keyed) changeOf(entry.partition).keyed.push(entry);
    }
    for (const [key, { extents, keyed }] of changes) this.partition(key).exchange(removed, extents, keyed);
    const complete = [...this.segments.values()].filter((segment) => this.isComplete(segment));
    for (const segment of [...complete, ...removed]) this.#followed.delete(segment);
    this.#completeBytes = complete.reduce((sum, { fileBytes, indexBytes }) => sum + fileBytes + indexBytes, 0);
    for (const name of this.#opened.keys()) {
      if (this.segments.has(name) || this.rows.get('segments', name) === undefined) this.#opened.delete(name);
    }
    this.#unlisted.clear();
    this.#isListChanged = false;
  }
}
