import type { Extent } from '../files/segment-index.ts';
import type { Entry, Segment } from '../files/segment.ts';

export interface PlacedExtent {
  readonly segment: Segment;
  readonly extent: Extent;
}

/** An append time that is further ahead of the clock was written by a wrong one. */
const WRONG_MS = 30_000;

type Timed = Pick<Entry, 'offset' | 'timeMs'>;

/** Knows where the durable records of a partition are. */
export class Partition {
  /** `topic/number`. */
  readonly key: string;
  /** The offset of the next record to be written. */
  writtenEnd = 0;
  /** The append time of the newest record, Unix ms. */
  lastMs = 0;
  /** The offset after the newest record that is on disk. Readers see no further. */
  end = 0;
  /** In the order of their offsets. A compacted partition has none. */
  extents: PlacedExtent[] = [];
  /** The newest record of each key, if the partition is compacted. */
  readonly newest = new Map<string, Entry>();
  /** The values of `newest` in the order of their offsets, among some that have been replaced. */
  #keyed: Entry[] = [];

  constructor(key: string) {
    this.key = key;
  }

  /** Adds a record at the end. */
  append(entry: Entry): void {
    const { segment, key } = entry;
    this.end = Math.max(this.end, entry.offset + 1);
    if (key === undefined) {
      const extent = this.extents.at(-1)?.segment === segment ? undefined : segment.extents.get(this.key);
      if (extent !== undefined) this.extents.push({ segment, extent });
      return;
    }
    this.newest.set(key, entry);
    this.#keyed.push(entry);
    if (this.#keyed.length > 2 * this.newest.size) this.#keyed = this.#keyed.filter((one) => this.#isNewest(one));
  }

  /** Exchanges whole segments. `keyed` has the added segments' records, if the partition is compacted. */
  exchange(removed: ReadonlySet<Segment>, added: readonly PlacedExtent[], keyed: readonly Entry[]): void {
    this.extents = [...this.extents.filter(({ segment }) => !removed.has(segment)), ...added];
    this.extents.sort((a, b) => a.extent.to - b.extent.to);
    for (const entry of keyed) {
      const key = entry.key ?? '';
      if ((this.newest.get(key)?.offset ?? -1) <= entry.offset) this.newest.set(key, entry);
    }
    for (const [key, { segment }] of this.newest) if (removed.has(segment)) this.newest.delete(key);
    this.#keyed = [...this.newest.values()].sort((a, b) => a.offset - b.offset);
    // The commit that told of these records may be lost to damage.
    const last = this.extents.at(-1)?.extent;
    const lastKeyed = this.#keyed.at(-1);
    this.reach(last?.to ?? (lastKeyed?.offset ?? -1) + 1, last?.lastMs ?? lastKeyed?.timeMs ?? 0);
  }

  /** Makes sure that no offset below `end` is used again. */
  reach(end: number, lastMs: number): void {
    this.end = Math.max(this.end, end);
    this.writtenEnd = Math.max(this.writtenEnd, end);
    this.lastMs = Math.max(this.lastMs, lastMs);
  }

  /**
   * Yields the records from an offset on, which must be used within the same turn of the event loop.
   *
   * @throws {SegmentReplaced}
   */
  *entries(from: number): Generator<Entry, void, void> {
    for (const entry of tail(this.#keyed, ({ offset }) => offset >= from)) if (this.#isNewest(entry)) yield entry;
    let next = from;
    for (const { segment } of tail(this.extents, ({ extent }) => extent.to > from)) {
      const first = next;
      for (const entry of tail(segment.entries(this.key), ({ offset }) => offset >= first)) {
        next = entry.offset + 1;
        yield entry;
      }
    }
  }

  /**
   * Returns the first record from `start` on whose append time is at or after `timeMs`. Records from a clock that was
   * ahead count as no later than the next one from a right clock.
   *
   * @throws {SegmentReplaced}
   */
  firstAt(start: number, timeMs: number, nowMs: number): Timed | undefined {
    const rightMs = Math.max(timeMs, nowMs) + WRONG_MS;
    let found: Timed | undefined;
    for (const entry of this.#turningPoints(start, timeMs)) {
      found = entry.timeMs < timeMs ? undefined : (found ?? entry);
      if (found !== undefined && entry.timeMs <= rightMs) break;
    }
    return found;
  }

  /** Yields records in the order of their offsets. It leaves out those that cannot change what `firstAt` finds. */
  *#turningPoints(start: number, timeMs: number): Generator<Timed, void, void> {
    for (const entry of tail(this.#keyed, ({ offset }) => offset >= start)) if (this.#isNewest(entry)) yield entry;
    for (const { segment, extent } of tail(this.extents, (one) => one.extent.to > start)) {
      const { from, firstMs, lastMs, isUnordered } = extent;
      const isAlike = isUnordered !== true && from >= start && firstMs >= timeMs;
      if (lastMs < timeMs) yield { offset: extent.to - 1, timeMs: lastMs };
      else if (isAlike) yield { offset: from, timeMs: firstMs };
      else if (isUnordered === true) yield* tail(segment.entries(this.key), ({ offset }) => offset >= start);
      else {
        const entries = segment.entries(this.key);
        if (firstMs < timeMs) yield { offset: from, timeMs: firstMs };
        const [first] = tail(entries, (entry) => entry.offset >= start && entry.timeMs >= timeMs);
        if (first !== undefined) yield first;
      }
    }
  }

  /** Estimates the size of the records from an offset on. */
  bytesFrom(offset: number): number {
    let bytes = 0;
    for (const { extent } of tail(this.extents, (one) => one.extent.to > offset)) bytes += bytesFrom(extent, offset);
    for (const entry of this.newest.values()) if (entry.offset >= offset) bytes += entry.length;
    return bytes;
  }

  #isNewest(entry: Entry): boolean {
    return this.newest.get(entry.key ?? '') === entry;
  }
}

/** Estimates the size of an extent's records from an offset on. */
export function bytesFrom({ from, to, bytes }: Extent, offset: number): number {
  return Math.ceil((bytes * Math.max(0, to - Math.max(from, offset))) / (to - from));
}

/** Yields the items from the first that passes a test, which all later ones must pass too. */
function* tail<T>(items: readonly T[], passes: (item: T) => boolean): Generator<T, void, void> {
  let low = 0;
  for (let high = items.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (passes(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  for (; low < items.length; low++) yield items[low] as T;
}
