import { LogError } from '../../log-error.ts';
import type { OutgoingRecord, Position } from '../../record.ts';
import { encodeHead, RecordEncoder } from './record-codec.ts';
import {
  compactionKey,
  encodeState,
  idKey,
  type PartitionState,
  readState,
  recordKey,
  type Tables,
  tombstoneKey,
} from './tables.ts';
import type { TopicCatalogue } from './topic-catalogue.ts';

const TOTAL_BYTES = Buffer.from('bytes');
const CHANGES = Buffer.from('changes');
const NUMBER_BYTES = 8;

/**
 * Returns the number of transactions that appended records or changed a group. The counter is stored with the data, so
 * a reader that sees it also sees the changes. LMDB's own transaction id becomes visible too early for that.
 */
export function countChanges({ meta }: Tables): number {
  return meta.getBinaryFast(CHANGES)?.readDoubleLE(0) ?? 0;
}

/** One encoder is enough, because LMDB has copied the record when `putSync` returns. */
const encoder = new RecordEncoder();

interface PreparedRecord {
  readonly source: OutgoingRecord;
  /** Id of the partition. */
  readonly id: number;
  /** The encoded bytes before the value, without the append time. */
  readonly head: Buffer;
  /** `null` for a tombstone. */
  readonly value: Uint8Array | null;
  /** The stored size. */
  readonly bytes: number;
  /** The record's key, if the topic is compacted. */
  readonly compactBy: Uint8Array | null;
}

export interface AppendedRecord {
  readonly prepared: PreparedRecord;
  readonly offset: number;
  /** The append time, Unix ms. */
  readonly timeMs: number;
}

/**
 * Tracks partition changes within one LMDB transaction. Each partition's state is read once and written back by
 * `finish`. An instance is valid only inside the transaction's callback.
 */
export class WriteTransaction {
  readonly tables: Tables;
  /** Ids of the partitions that were appended to. */
  readonly appended = new Set<number>();
  /** The appended records that compaction will never remove. */
  readonly records: AppendedRecord[] = [];
  /** Names of the groups that changed. */
  readonly groups = new Set<string>();
  /** The new value of {@link countChanges}, or `undefined` if this transaction did not increment it. */
  changes: number | undefined;
  readonly #nowMs: number;
  readonly #states = new Map<number, PartitionState>();
  #totalBytes: number | undefined;

  constructor(tables: Tables, nowMs: number) {
    this.tables = tables;
    this.#nowMs = nowMs;
  }

  /** Returns a partition's mutable state, which `finish` writes back. */
  state(id: number): PartitionState {
    const cached = this.#states.get(id);
    if (cached !== undefined) return cached;
    const state = readState(this.tables, id);
    this.#states.set(id, state);
    return state;
  }

  /** Bytes of all stored records. */
  get totalBytes(): number {
    this.#totalBytes ??= this.tables.meta.getBinaryFast(TOTAL_BYTES)?.readDoubleLE(0) ?? 0;
    return this.#totalBytes;
  }

  /** Stores a record at the end of its partition. */
  append(record: PreparedRecord): Position {
    const state = this.state(record.id);
    const offset = state.end;
    const timeMs = Math.max(this.#nowMs, state.lastMs);
    this.tables.records.putSync(recordKey(record.id, offset), encoder.put(record.head, record.value, timeMs));
    state.end = offset + 1;
    state.lastMs = timeMs;
    this.#addBytes(state, record.bytes);
    if (record.compactBy === null) this.records.push({ prepared: record, offset, timeMs });
    else this.#compact(record, record.compactBy, offset, timeMs);
    this.appended.add(record.id);
    return { topic: record.source.topic, partition: record.source.partition, offset };
  }

  /** Removes a record, if it exists. */
  remove(id: number, offset: number): void {
    const bytes = this.tables.records.getBinaryFast(recordKey(id, offset))?.length;
    if (bytes !== undefined) this.removeSized(id, offset, bytes);
  }

  /** Removes an existing record whose stored size the caller has read. */
  removeSized(id: number, offset: number, bytes: number): void {
    this.tables.records.removeSync(recordKey(id, offset));
    this.#addBytes(this.state(id), -bytes);
  }

  /** Writes the partition states back, and increments the change counter if waiters need waking. */
  finish(): void {
    for (const [id, state] of this.#states) this.tables.partitions.putSync(idKey(id), encodeState(state));
    if (this.#totalBytes !== undefined) this.#putNumber(TOTAL_BYTES, this.#totalBytes);
    if (this.appended.size === 0 && this.groups.size === 0) return;
    this.changes = countChanges(this.tables) + 1;
    this.#putNumber(CHANGES, this.changes);
  }

  /** Removes the key's previous record immediately, so a compacted topic never holds a key twice. */
  #compact(record: PreparedRecord, key: Uint8Array, offset: number, timeMs: number): void {
    const index = compactionKey(record.id, key);
    const older = this.tables.keys.get(index);
    if (older !== undefined) this.remove(record.id, older.readDoubleLE(0));
    const newest = Buffer.allocUnsafe(NUMBER_BYTES);
    newest.writeDoubleLE(offset, 0);
    this.tables.keys.putSync(index, newest);
    if (record.value === null) this.tables.tombstones.putSync(tombstoneKey({ id: record.id, offset, timeMs }), index);
  }

  #putNumber(name: Buffer, value: number): void {
    const stored = Buffer.allocUnsafe(NUMBER_BYTES);
    stored.writeDoubleLE(value, 0);
    this.tables.meta.putSync(name, stored);
  }

  #addBytes(state: PartitionState, bytes: number): void {
    state.bytes += bytes;
    this.#totalBytes = this.totalBytes + bytes;
  }
}

/** The validated records of one append or commit. */
interface PreparedRecords {
  readonly records: readonly PreparedRecord[];
  readonly bytes: number;
}

/**
 * Validates records and encodes everything but their values, before the write lock is taken.
 *
 * @throws {LogError} `unknown-topic`, `too-large`
 */
export function prepare(topics: TopicCatalogue, records: readonly OutgoingRecord[]): PreparedRecords {
  let bytes = 0;
  const prepared = records.map((record) => {
    const result = prepareOne(topics, record);
    bytes += result.bytes;
    return result;
  });
  return { records: prepared, bytes };
}

function prepareOne(topics: TopicCatalogue, record: OutgoingRecord): PreparedRecord {
  const { topic, partition, key, value } = record;
  const id = topics.id(topic, partition);
  const { policy, maxRecordBytes } = topics.get(topic);
  const head = encodeHead(record);
  const bytes = head.length + (value?.length ?? 0);
  if (bytes > maxRecordBytes) {
    const limit = `the topic's limit is ${maxRecordBytes}`;
    throw new LogError('too-large', `cannot append ${bytes} bytes to topic "${topic}": ${limit}`);
  }
  return { source: record, id, head, value, bytes, compactBy: policy === 'compact' ? key : null };
}

/** @throws {LogError} `full` if the records would take the log over `maxBytes` */
export function checkSpace(transaction: WriteTransaction, { bytes }: PreparedRecords, maxBytes: number): void {
  if (maxBytes === Infinity || bytes === 0 || transaction.totalBytes + bytes <= maxBytes) return;
  throw new LogError('full', `cannot append ${bytes} bytes: the log holds ${transaction.totalBytes} of ${maxBytes}`);
}

export function appendAll(transaction: WriteTransaction, { records }: PreparedRecords): Position[] {
  return records.map((record) => transaction.append(record));
}
