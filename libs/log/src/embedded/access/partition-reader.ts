import { freeBuffers } from '@tandem/runtime/buffers';
import { inTurn } from '@tandem/runtime/time';

import type { TopicPartition } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import type { PartitionBounds, ReadRequest } from '../../log.ts';
import { endOfRead } from '../../read.ts';
import type { LogRecord, RecordBatch } from '../../record.ts';
import { decodeRecord } from '../files/record-codec.ts';
import type { Entry, Segment } from '../files/segment.ts';
import { buffersOf, Slab } from '../files/slab.ts';
import type { Journal } from '../journal/journal.ts';
import type { ChangeFeed } from './change-feed.ts';
import type { DamageRegister } from './damage-register.ts';
import { type Handover, Inbox } from './handover.ts';
import { readAhead } from './read-ahead.ts';
import { checkedKey, topicOf } from './topic-catalogue.ts';

const DEFAULT_BATCH_BYTES = 4 * 1_048_576;
/**
 * A batch of this size is read at once, whereas a larger one takes turns with other long work. The first batch of a read
 * is never larger, so a look-up does not queue, and partitions that start together do not hold up the event loop.
 */
const SMALL_BATCH_BYTES = 262_144;
/** A topic with few records has some in thousands of segments, and a batch holds up the event loop. */
const MAX_BATCH_SEGMENTS = 32;

interface ReaderOptions {
  readonly journal: Journal;
  readonly changes: ChangeFeed;
  readonly handover: Handover;
  readonly damage: DamageRegister;
  /** Unix ms. */
  readonly now: () => number;
  /** Whether a record is a tombstone that is no longer kept for lagging readers. */
  readonly isExpired: (entry: Entry) => boolean;
}

export class PartitionReader {
  readonly #options: ReaderOptions;

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  bounds(source: TopicPartition): PartitionBounds {
    const { contents } = this.#options.journal;
    const key = checkedKey(contents.rows, source);
    return { start: contents.start(key), end: contents.partition(key).end };
  }

  offsetAt(source: TopicPartition, timeMs: number): Promise<number> {
    const { journal, now } = this.#options;
    const key = checkedKey(journal.contents.rows, source);
    return journal.reading(() => {
      const partition = journal.contents.partition(key);
      return partition.firstAt(journal.contents.start(key), timeMs, now())?.offset ?? partition.end;
    });
  }

  /** Yields batches until the read reaches `until` or the signal aborts. */
  async *read(request: ReadRequest, signal: AbortSignal): AsyncGenerator<RecordBatch, void, void> {
    const { journal, handover } = this.#options;
    const inbox = new Inbox(checkedKey(journal.contents.rows, request));
    let until = request.until ?? Infinity;
    let next = request.from;
    try {
      while (next < until && !signal.aborted) {
        const { start, end } = this.bounds(request);
        until = endOfRead(request, end);
        const from = Math.max(next, start);
        if (from >= Math.min(end, until)) {
          if (from >= until) return;
          await this.#waitFor(from, inbox, signal);
          continue;
        }
        const shared = this.#fromMemory(inbox, request, next, until);
        const batch = shared ?? (await this.#fromFiles(request, next, until, signal));
        if (batch === undefined) return;
        next = batch.nextOffset;
        inbox.advance(next);
        if (batch.records.length > 0 || batch.lostFrom !== undefined || batch.isCompacted === true) yield batch;
        if (request.isTransient === true && shared === undefined) freeValues(batch);
        // The reader yields to the event loop after each batch, so that a large backlog does not starve other work.
        if (until === Infinity && this.#end(inbox) <= next) await this.#waitFor(next, inbox, signal);
        else await new Promise(setImmediate);
      }
    } finally {
      handover.unsubscribe(inbox);
    }
  }

  /** Waits until the partition has a record at an offset. */
  #waitFor(offset: number, inbox: Inbox, signal: AbortSignal): Promise<void> {
    this.#options.handover.subscribe(inbox);
    return this.#options.changes.wait(inbox.partition, () => this.#end(inbox) > offset, signal);
  }

  #end({ partition }: Inbox): number {
    return this.#options.journal.contents.partition(partition).end;
  }

  #fromMemory(inbox: Inbox, request: ReadRequest, from: number, until: number): RecordBatch | undefined {
    const { topic, partition, maxBatchBytes = DEFAULT_BATCH_BYTES } = request;
    inbox.advance(from);
    const records = inbox.peek(from, until, maxBatchBytes);
    if (records.length === 0) return undefined;
    return { topic, partition, records, nextOffset: from + records.length, end: this.#end(inbox) };
  }

  /** Returns `undefined` if the signal aborts while the read waits for its turn. */
  async #fromFiles(
    request: ReadRequest,
    from: number,
    until: number,
    signal: AbortSignal,
  ): Promise<RecordBatch | undefined> {
    const { topic, partition, maxBatchBytes = DEFAULT_BATCH_BYTES } = request;
    const { journal, damage } = this.#options;
    const maxBytes = from === request.from ? Math.min(maxBatchBytes, SMALL_BATCH_BYTES) : maxBatchBytes;
    // What is freed after this batch must share its buffers with no other.
    const slab = request.isTransient === true ? new Slab() : undefined;
    const isLarge = maxBytes > SMALL_BATCH_BYTES;
    const range = { from, until, maxBytes };
    const backlog = isLarge ? await journal.reading(() => this.#fullBatch(request, range)) : [];
    const fetched = backlog.length === 0 ? undefined : await readAhead(backlog, slab);
    const bytesOf = (entry: Entry): Buffer | undefined => entry.segment.read(entry, slab, fetched?.get(entry.offset));
    const read = (): Promise<StoredRecords> | undefined =>
      signal.aborted ? undefined : journal.reading(() => this.#readRecords(request, range, bytesOf));
    const found = await (isLarge ? inTurn(read) : read());
    if (found === undefined) return undefined;
    const { records, damaged, nextOffset, end } = found;
    damage.reportRecords(damaged);
    const first = records[0]?.offset ?? nextOffset;
    const isCompacted = topicOf(journal.contents.rows, topic).policy === 'compact';
    const lostFrom = isCompacted ? damaged[0]?.offset : first > from ? from : undefined;
    const compacted = found.lacksTombstones && request.reportsCompaction === true ? { isCompacted: true } : {};
    return {
      topic,
      partition,
      records,
      nextOffset,
      end,
      ...(lostFrom === undefined ? {} : { lostFrom }),
      ...compacted,
    };
  }

  /** Lists the next batch if the partition has more than that. A reader at its end finds everything in the page cache. */
  #fullBatch(request: ReadRequest, { from, until, maxBytes }: BatchRange): readonly Entry[] {
    const { contents } = this.#options.journal;
    const { start } = this.bounds(request);
    const entries: Entry[] = [];
    const segments = new Set<Segment>();
    let bytes = 0;
    for (const entry of contents.partition(checkedKey(contents.rows, request)).entries(Math.max(from, start))) {
      if (entry.offset >= until || segments.add(entry.segment).size > MAX_BATCH_SEGMENTS) break;
      bytes += entry.length;
      if (bytes > maxBytes) return entries;
      entries.push(entry);
    }
    return [];
  }

  /** Whatever is lost comes before the first record, so the batch ends where the next loss begins. */
  #readRecords(
    request: ReadRequest,
    { from, until, maxBytes }: BatchRange,
    bytesOf: (entry: Entry) => Buffer | undefined,
  ): StoredRecords {
    const { journal, isExpired } = this.#options;
    const { contents } = journal;
    const { start, end } = this.bounds(request);
    const limit = Math.min(end, until);
    const key = checkedKey(contents.rows, request);
    const lacksTombstones = from < (contents.rows.get('purged', key) ?? 0);
    const found = { records: [] as LogRecord[], damaged: [] as Entry[], end, lacksTombstones };
    const { records, damaged } = found;
    /** Where the next record must be, unless the partition is compacted. */
    let expected: number | undefined;
    let bytes = 0;
    const segments = new Set<Segment>();
    for (const entry of contents.partition(key).entries(Math.max(from, start))) {
      const { offset } = entry;
      if (offset >= limit || offset !== (expected ?? offset)) break;
      if (isExpired(entry)) {
        found.lacksTombstones = true;
        continue;
      }
      bytes += entry.length;
      segments.add(entry.segment);
      const isOver = bytes > maxBytes || segments.size > MAX_BATCH_SEGMENTS;
      const isFull = isOver && records.length + damaged.length > 0;
      const stored = isFull ? undefined : bytesOf(entry);
      if (stored !== undefined) records.push(decodeRecord(stored, offset, entry.timeMs));
      else if (isFull || records.length > 0) return { ...found, nextOffset: offset };
      else damaged.push(entry);
      if (stored !== undefined && entry.key === undefined) expected = offset + 1;
    }
    return { ...found, nextOffset: expected ?? limit };
  }
}

function freeValues({ records }: RecordBatch): void {
  freeBuffers(buffersOf(records.flatMap(({ value }) => (value === null ? [] : [value]))));
}

interface BatchRange {
  readonly from: number;
  readonly until: number;
  readonly maxBytes: number;
}

interface StoredRecords extends Pick<RecordBatch, 'records' | 'nextOffset' | 'end'> {
  readonly damaged: readonly Entry[];
  /** A value that was replaced leaves a gap too, but the reader gets the newer one and misses nothing. */
  readonly lacksTombstones: boolean;
}

export function checkRange({ from }: ReadRequest): void {
  if (!Number.isInteger(from) || from < 0) throw new LogError('misconfigured', `cannot read from offset ${from}`);
}
