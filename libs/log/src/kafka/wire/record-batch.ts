import { crc32c } from '@tandem/runtime/crc32c';

import { HeaderAssembler } from '../../header-assembler.ts';
import { messageOf } from '../../log-error.ts';
import type { LogRecord, OutgoingRecord, RecordHeaders } from '../../record.ts';
import { type BatchCompression, CODECS, COMPRESSORS } from './codecs.ts';
import type { Producer } from './messages.ts';
import { ByteReader, varintSize, writeVarint } from './primitives.ts';

/* The record batch, format version 2: https://kafka.apache.org/documentation/#recordbatch */

/** Offsets of the fields of a batch. */
export const BATCH = {
  baseOffset: 0,
  /** Bytes that follow this field. */
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  firstTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  count: 57,
  records: 61,
} as const;

/** The size of the fields that `length` does not count. */
const BATCH_PREFIX_BYTES = 12;
/** The only format version that Kafka 4.0 and later support. */
const MAGIC = 2;

/** Keeps batches below the broker's default limit of 1 048 588 bytes. */
export const MAX_BATCH_BYTES = 900_000;

/** Bits of the attributes. */
const ATTRIBUTES = { codec: 0x07, logAppendTime: 0x08, transactional: 0x10, control: 0x20 } as const;

export type BatchRecord = Pick<OutgoingRecord, 'key' | 'value' | 'headers' | 'appendedMs'>;

/** The producer of a batch, and the batch's sequence number in its partition. */
interface BatchOrigin extends Producer {
  readonly baseSequence: number;
  readonly transactional: boolean;
}

/** A record whose headers are encoded. */
interface RecordParts extends Pick<BatchRecord, 'key' | 'value'> {
  readonly headers: Buffer;
}

const NO_HEADERS = encodeHeaders();

/** An upper bound on a record's length, attribute, timestamp and offset fields, in bytes. */
const RECORD_OVERHEAD = 16;

/** Returns an upper bound on a record's encoded size, including headers. */
export function recordBytes(record: BatchRecord): number {
  return bytesWithoutHeaders(record) + headerBytes(record.headers);
}

/** Returns {@link recordBytes} of each record. Neighbours often share their headers, which are then measured once. */
export function recordSizes(records: readonly BatchRecord[]): number[] {
  let headers: BatchRecord['headers'];
  let bytes = 0;
  return records.map((record) => {
    if (record.headers !== headers) bytes = headerBytes(record.headers);
    headers = record.headers;
    return bytesWithoutHeaders(record) + bytes;
  });
}

function bytesWithoutHeaders({ key, value }: BatchRecord): number {
  return RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0) + 10;
}

function headerBytes(headers: BatchRecord['headers']): number {
  let bytes = 0;
  for (const name in headers) bytes += Buffer.byteLength(name) + Buffer.byteLength(headers[name] ?? '') + 6;
  return bytes;
}

/**
 * Encodes records as one batch. Those of the log are not compressed: their values already are, and this lets readers
 * skip records by their headers. Bytes are copied once and the checksum is computed natively.
 */
export function encodeBatch(
  records: readonly BatchRecord[],
  origin: BatchOrigin,
  compression: BatchCompression = 'none',
): Buffer {
  const bound = recordSizes(records).reduce<number>((sum, size) => sum + size, BATCH.records);
  const bytes = Buffer.allocUnsafe(bound);
  // The broker sets offset, epoch and, with LogAppendTime, the times.
  const firstMs = records[0]?.appendedMs ?? Date.now();
  let maxMs = firstMs;
  let end: number = BATCH.records;
  let headers = NO_HEADERS;
  for (let i = 0; i < records.length; i++) {
    const record = records[i];
    if (record === undefined) continue;
    const timeMs = record.appendedMs ?? firstMs;
    maxMs = Math.max(maxMs, timeMs);
    if (record.headers !== records[i - 1]?.headers) headers = encodeHeaders(record.headers);
    end = writeRecord(bytes, end, { key: record.key, value: record.value, headers }, i, timeMs - firstMs);
  }
  bytes.writeBigInt64BE(BigInt(firstMs), BATCH.firstTimestamp);
  bytes.writeBigInt64BE(BigInt(maxMs), BATCH.maxTimestamp);
  if (compression === 'none') return withFields(bytes.subarray(0, end), records.length, origin, 0);
  const { number, compress } = COMPRESSORS[compression];
  const compressed = Buffer.concat([bytes.subarray(0, BATCH.records), compress(bytes.subarray(BATCH.records, end))]);
  return withFields(compressed, records.length, origin, number);
}

function withFields(bytes: Buffer, count: number, origin: BatchOrigin, codec: number): Buffer {
  bytes.writeBigInt64BE(0n, BATCH.baseOffset);
  bytes.writeInt32BE(bytes.length - BATCH_PREFIX_BYTES, BATCH.length);
  bytes.writeInt32BE(-1, BATCH.leaderEpoch);
  bytes.writeInt8(MAGIC, BATCH.magic);
  bytes.writeInt16BE(codec | (origin.transactional ? ATTRIBUTES.transactional : 0), BATCH.attributes);
  bytes.writeInt32BE(count - 1, BATCH.lastOffsetDelta);
  bytes.writeBigInt64BE(BigInt(origin.producerId), BATCH.producerId);
  bytes.writeInt16BE(origin.producerEpoch, BATCH.producerEpoch);
  bytes.writeInt32BE(origin.baseSequence, BATCH.baseSequence);
  bytes.writeInt32BE(count, BATCH.count);
  bytes.writeUInt32BE(crc32c(bytes.subarray(BATCH.attributes)), BATCH.crc);
  return bytes;
}

function writeRecord(bytes: Buffer, at: number, record: RecordParts, offsetDelta: number, deltaMs: number): number {
  const { key, value, headers } = record;
  // The attributes take one byte.
  const size = 1 + varintSize(deltaMs) + varintSize(offsetDelta) + bytesSize(key) + bytesSize(value) + headers.length;
  let next = writeVarint(bytes, at, size);
  bytes[next++] = 0;
  next = writeVarint(bytes, next, deltaMs);
  next = writeVarint(bytes, next, offsetDelta);
  next = writeBytes(bytes, next, key);
  next = writeBytes(bytes, next, value);
  bytes.set(headers, next);
  return next + headers.length;
}

function encodeHeaders(headers: RecordHeaders = {}): Buffer {
  const entries = Object.entries(headers);
  const size = entries.reduce((sum, [name, value]) => sum + textSize(name) + textSize(value), 0);
  const bytes = Buffer.allocUnsafe(varintSize(entries.length) + size);
  let next = writeVarint(bytes, 0, entries.length);
  for (const [name, value] of entries) next = writeText(bytes, writeText(bytes, next, name), value);
  return bytes;
}

function bytesSize(bytes: Uint8Array | null): number {
  return bytes === null ? 1 : varintSize(bytes.length) + bytes.length;
}

function textSize(text: string): number {
  const length = Buffer.byteLength(text);
  return varintSize(length) + length;
}

function writeBytes(target: Buffer, at: number, bytes: Uint8Array | null): number {
  if (bytes === null) return writeVarint(target, at, -1);
  const start = writeVarint(target, at, bytes.length);
  target.set(bytes, start);
  return start + bytes.length;
}

function writeText(target: Buffer, at: number, text: string): number {
  const start = writeVarint(target, at, Buffer.byteLength(text));
  return start + target.write(text, start, 'utf8');
}

/** A transaction whose records readers must skip. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

interface DecodedBatches {
  readonly records: LogRecord[];
  /** The offset after the last complete batch, visible or not, or `undefined` if there is none. */
  readonly nextOffset: number | undefined;
  /** Whether offsets are missing that no transaction accounts for. */
  readonly isCompacted: boolean;
  /** Set if decoding has stopped at a batch that cannot be read. */
  readonly damage?: BatchDamage;
}

export interface BatchDamage {
  /** The offset at which to go on. */
  readonly to: number;
  readonly cause: string;
}

/**
 * Values up to this size are copied, so that retaining a record does not pin the whole fetch response. Views of
 * compacted topics retain many small records.
 */
const COPY_BELOW_BYTES = 4096;
const EMPTY = Buffer.alloc(0);
/** Tandem's batches hold about 1 MiB, so only another producer's can come near this. */
const MAX_INFLATED_BYTES = 64 * 1_048_576;

/**
 * Decodes fetched batches. It skips control records, aborted records and records before `from`, since brokers return
 * whole batches. A truncated final batch is left for the next fetch, and so are those after the first `maxBytes` of
 * inflated records.
 *
 * It stops at a damaged batch, which may be the marker that ends an aborted transaction. Only a fetch from a later
 * offset gets a list of aborted transactions that holds without that marker.
 *
 * @param end the high watermark, which no batch can reach
 */
export function decodeBatches(
  bytes: Buffer,
  from: number,
  aborted: readonly AbortedTransaction[],
  maxBytes = Infinity,
  end = Infinity,
): DecodedBatches {
  const filter = new AbortedFilter(aborted);
  const records: LogRecord[] = [];
  let nextOffset: number | undefined;
  let isCompacted = false;
  for (let at = 0, decodedBytes = 0; at + BATCH.records <= bytes.length && decodedBytes < maxBytes;) {
    const size = sizeAt(bytes, at);
    if (at + size > bytes.length) break;
    const offset = nextOffset ?? from;
    const before = records.length;
    try {
      const batch = new Batch(bytes.subarray(at, at + size), end);
      if (filter.isVisible(batch)) decodedBytes += batch.decode(from, records);
      isCompacted ||= batch.baseOffset > offset || batch.count <= batch.lastOffset - batch.baseOffset;
      nextOffset = batch.lastOffset + 1;
    } catch (error) {
      records.length = before;
      const following = baseOffsetAt(bytes, at + size, end);
      // A broker that is misled by a damaged offset sends that batch to readers who have passed it.
      const isPassed =
        following !== undefined && following <= from && at + size + sizeAt(bytes, at + size) <= bytes.length;
      if (!isPassed) {
        const to = Math.min(following ?? claimedEnd(bytes.subarray(at), offset), end);
        return { records, nextOffset, isCompacted, damage: { to: Math.max(to, offset + 1), cause: messageOf(error) } };
      }
    }
    at += size;
  }
  return { records, nextOffset, isCompacted };
}

/** A damaged length still moves the reader on. */
function sizeAt(bytes: Buffer, at: number): number {
  return Math.max(BATCH.records, BATCH_PREFIX_BYTES + bytes.readInt32BE(at + BATCH.length));
}

/** Returns the first offset of the batch at a position, if one seems to begin there. It may be truncated. */
function baseOffsetAt(bytes: Buffer, at: number, end: number): number | undefined {
  if (at + BATCH.crc > bytes.length || bytes[at + BATCH.magic] !== MAGIC) return undefined;
  const offset = Number(bytes.readBigInt64BE(at + BATCH.baseOffset));
  return offset > 0 && offset < end ? offset : undefined;
}

/** The header of a damaged batch is believed only as far as its two counts agree. */
function claimedEnd(batch: Buffer, offset: number): number {
  const count = Math.min(batch.readInt32BE(BATCH.count), batch.readInt32BE(BATCH.lastOffsetDelta) + 1);
  return Math.min(Number(batch.readBigInt64BE(BATCH.baseOffset)), offset) + count;
}

/** Tracks which producers are inside an aborted transaction. */
class AbortedFilter {
  readonly #pending: AbortedTransaction[];
  readonly #open = new Set<number>();

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#pending = [...aborted].sort((a, b) => a.firstOffset - b.firstOffset);
  }

  isVisible(batch: Batch): boolean {
    for (let next = this.#pending[0]; next !== undefined && next.firstOffset <= batch.lastOffset;) {
      this.#open.add(next.producerId);
      this.#pending.shift();
      next = this.#pending[0];
    }
    if (batch.has(ATTRIBUTES.control)) {
      this.#open.delete(batch.producerId);
      return false;
    }
    return !(batch.has(ATTRIBUTES.transactional) && this.#open.has(batch.producerId));
  }
}

class Batch {
  readonly #bytes: Buffer;
  readonly #attributes: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly producerId: number;
  readonly count: number;

  constructor(bytes: Buffer, end: number) {
    if (bytes[BATCH.magic] !== MAGIC) throw new Error(`it has the unknown format ${bytes[BATCH.magic]}`);
    this.#bytes = bytes;
    this.#attributes = bytes.readInt16BE(BATCH.attributes);
    this.baseOffset = Number(bytes.readBigInt64BE(BATCH.baseOffset));
    this.lastOffset = this.baseOffset + bytes.readInt32BE(BATCH.lastOffsetDelta);
    this.producerId = Number(bytes.readBigInt64BE(BATCH.producerId));
    this.count = bytes.readInt32BE(BATCH.count);
    // Brokers check a batch when they store it, but send it from the disk as it is.
    if (crc32c(bytes.subarray(BATCH.attributes)) !== bytes.readUInt32BE(BATCH.crc)) {
      throw new Error('its checksum is wrong');
    }
    // The checksum does not cover the first offset.
    if (this.baseOffset >= end) throw new Error(`its offset ${this.baseOffset} lies beyond the end of the partition`);
  }

  has(bit: number): boolean {
    return (this.#attributes & bit) !== 0;
  }

  /** Returns the size of its records. */
  decode(from: number, records: LogRecord[]): number {
    if (this.count === 0) return 0;
    const first = Number(this.#bytes.readBigInt64BE(BATCH.firstTimestamp));
    const appended = this.has(ATTRIBUTES.logAppendTime)
      ? Number(this.#bytes.readBigInt64BE(BATCH.maxTimestamp))
      : undefined;
    const reader = new ByteReader(this.#records());
    for (let i = 0; i < this.count; i++) {
      const end = reader.varint() + reader.at;
      reader.int8();
      const timestampMs = first + reader.varint();
      const offset = this.baseOffset + reader.varint();
      if (offset >= from) records.push(decodeRecord(reader, offset, appended ?? timestampMs));
      reader.at = end;
    }
    return reader.bytes.length;
  }

  /** The log's batches are written uncompressed, but a broker compresses them if the topic's `compression.type` names a codec. */
  #records(): Buffer {
    const bytes = this.#bytes.subarray(BATCH.records);
    const number = this.#attributes & ATTRIBUTES.codec;
    if (number === 0) return bytes;
    const codec = CODECS[number];
    if (codec === undefined) throw new Error(`it is compressed with the unknown codec ${number}`);
    try {
      return codec.inflate(bytes, MAX_INFLATED_BYTES);
    } catch (cause) {
      throw new Error(`it cannot be inflated with ${codec.name}: ${messageOf(cause)}`, { cause });
    }
  }
}

function decodeRecord(reader: ByteReader, offset: number, timestampMs: number): LogRecord {
  const key = decodeBytes(reader);
  const value = decodeBytes(reader);
  return { offset, timestampMs, key, value, headers: decodeHeaders(reader) };
}

const assembler = new HeaderAssembler();

function decodeHeaders(reader: ByteReader): RecordHeaders {
  try {
    for (let texts = 2 * reader.varint(); texts > 0; texts--) {
      const to = Math.max(0, reader.varint()) + reader.at;
      if (to > reader.bytes.length) throw new RangeError(`cannot read a header: it ends at ${to}`);
      assembler.add(reader.bytes, reader.at, to);
      reader.at = to;
    }
  } catch (error) {
    assembler.reset();
    throw error;
  }
  return assembler.finish();
}

function decodeBytes(reader: ByteReader): Uint8Array | null {
  const length = reader.varint();
  if (length < 0) return null;
  if (length === 0) return EMPTY;
  const bytes = reader.slice(length);
  return length > COPY_BELOW_BYTES ? bytes : Buffer.from(bytes);
}
