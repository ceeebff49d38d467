import type { LogRecord } from '../../record.ts';
import { headersOf } from '../files/record-codec.ts';
import { shareOrCopy } from '../files/slab.ts';
import type { AppendedRecord } from './append.ts';

/** The limit for all inboxes together. */
const MAX_HELD_BYTES = 16 * 1_048_576;
/** The approximate size of a record's objects on the heap. */
const OVERHEAD_BYTES = 512;

interface SizedRecord {
  readonly record: LogRecord;
  /** The stored size. */
  readonly bytes: number;
}

/** The records that this process has committed to a partition, and that one reader has yet to take. */
export class Inbox {
  readonly partition: string;
  #waiting: SizedRecord[] = [];
  #heldBytes = 0;
  #next = 0;

  constructor(partition: string) {
    this.partition = partition;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Ignores a record that the reader does not want. */
  add(entry: SizedRecord): void {
    if (entry.record.offset < this.#next) return;
    this.#waiting.push(entry);
    this.#heldBytes += entry.bytes + OVERHEAD_BYTES;
  }

  /** Returns consecutive records that start at `from`, or none if the reader must look in the files. */
  peek(from: number, until: number, maxBytes: number): LogRecord[] {
    const records: LogRecord[] = [];
    let total = 0;
    for (const { record, bytes } of this.#waiting) {
      total += bytes;
      if (record.offset !== from + records.length || record.offset >= until) break;
      if (records.length > 0 && total > maxBytes) break;
      records.push(record);
    }
    return records;
  }

  /** Forgets the records below an offset. */
  advance(next: number): void {
    this.#next = next;
    let count = 0;
    for (const { record, bytes } of this.#waiting) {
      if (record.offset >= next) break;
      this.#heldBytes -= bytes + OVERHEAD_BYTES;
      count += 1;
    }
    this.#waiting.splice(0, count);
  }

  clear(): void {
    this.#waiting = [];
    this.#heldBytes = 0;
  }
}

/**
 * Passes committed records to the readers in this process that have caught up, which saves reading, checking and
 * decoding them. Whatever an inbox lacks is in the files.
 */
export class Handover {
  readonly #inboxes = new Map<string, Set<Inbox>>();

  /** Starts filling an inbox. It is idempotent. */
  subscribe(inbox: Inbox): void {
    const inboxes = this.#inboxes.get(inbox.partition);
    if (inboxes === undefined) this.#inboxes.set(inbox.partition, new Set([inbox]));
    else inboxes.add(inbox);
  }

  unsubscribe(inbox: Inbox): void {
    inbox.clear();
    const inboxes = this.#inboxes.get(inbox.partition);
    inboxes?.delete(inbox);
    if (inboxes?.size === 0) this.#inboxes.delete(inbox.partition);
  }

  /** Distributes a commit's records. Above the size limit, the readers furthest behind lose their subscriptions. */
  deliver(committed: readonly AppendedRecord[]): void {
    for (const appended of committed) {
      const inboxes = this.#inboxes.get(appended.prepared.partition);
      if (inboxes === undefined) continue;
      const entry = { record: asRead(appended), bytes: appended.prepared.length };
      for (const inbox of inboxes) inbox.add(entry);
    }
    if (committed.length > 0) this.#shed();
  }

  #shed(): void {
    for (;;) {
      let heldBytes = 0;
      let fullest: Inbox | undefined;
      for (const inboxes of this.#inboxes.values()) {
        for (const inbox of inboxes) {
          heldBytes += inbox.heldBytes;
          if (inbox.heldBytes > (fullest?.heldBytes ?? 0)) fullest = inbox;
        }
      }
      if (fullest === undefined || heldBytes <= MAX_HELD_BYTES) return;
      this.unsubscribe(fullest);
    }
  }
}

/** Returns what a read from the file would return. */
function asRead({ prepared: { source, head }, offset, timeMs }: AppendedRecord): LogRecord {
  const { value } = source;
  return {
    offset,
    timestampMs: timeMs,
    key: source.key === null ? null : Buffer.from(source.key),
    value: value === null ? null : shareOrCopy(value),
    headers: headersOf(head, source.headers),
  };
}
