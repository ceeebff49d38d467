import { isAscii } from 'node:buffer';

import { HeaderAssembler } from '../../header-assembler.ts';
import { LogError } from '../../log-error.ts';
import type { LogRecord, OutgoingRecord, RecordHeaders } from '../../record.ts';

// A stored record:
//   u8      flags: 1 = has a key, 2 = has a value
//   varint  number of headers, then for each: varint length, name, varint length, value (UTF-8)
//   varint  length of the key, then the key (absent without a key)
//   bytes   the value, to the end
export const HAS_KEY = 1;
export const HAS_VALUE = 2;
const HEAD_BYTES = 1;

/** Encodes everything before a record's value. */
export function encodeHead({ key, value, headers = {} }: Omit<OutgoingRecord, 'topic' | 'partition'>): Buffer {
  head.reset((key === null ? 0 : HAS_KEY) | (value === null ? 0 : HAS_VALUE));
  const names = Object.keys(headers);
  const values = Object.values(headers);
  head.varint(names.length);
  for (let i = 0; i < names.length; i++) {
    head.text(names[i] ?? '');
    head.text(values[i] ?? '');
  }
  if (key !== null) head.bytes(key);
  return head.copy();
}

/**
 * Decodes a stored record. The value is a view of `stored`, which therefore must not be reused. The key is copied so
 * that retaining it does not retain the value.
 */
export function decodeRecord(stored: Buffer, offset: number, timestampMs: number): LogRecord {
  const flags = stored[0] ?? 0;
  const cursor = new Cursor(stored, HEAD_BYTES);
  const headers = decodeHeaders(cursor);
  const key = (flags & HAS_KEY) === 0 ? null : Buffer.from(cursor.bytes());
  const value = (flags & HAS_VALUE) === 0 ? null : cursor.rest();
  return { offset, timestampMs, key, value, headers };
}

/**
 * Returns the headers that a reader would get from the file. Encoding replaces invalid Unicode, so this reuses the
 * writer's object only if the head is ASCII.
 */
export function headersOf(encodedHead: Buffer, written: RecordHeaders = {}): RecordHeaders {
  return isAscii(encodedHead) ? written : decodeHeaders(new Cursor(encodedHead, HEAD_BYTES));
}

const assembler = new HeaderAssembler();

export function decodeHeaders(cursor: Cursor): RecordHeaders {
  try {
    for (let texts = 2 * cursor.varint(); texts > 0; texts--) cursor.text(assembler);
  } catch (error) {
    assembler.reset();
    throw error;
  }
  return assembler.finish();
}

/** Reads the fields of a stored record, and throws if it is truncated. */
export class Cursor {
  readonly #from: Buffer;
  #at: number;

  constructor(from: Buffer, at: number) {
    this.#from = from;
    this.#at = at;
  }

  varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.#from[this.#at++];
      if (byte === undefined) throw truncatedError();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Reads length-prefixed bytes. */
  bytes(): Buffer {
    const length = this.varint();
    return this.#from.subarray(this.#at, this.#advance(length));
  }

  text(into: HeaderAssembler): void {
    const length = this.varint();
    into.add(this.#from, this.#at, this.#advance(length));
  }

  rest(): Buffer {
    return this.#from.subarray(this.#at);
  }

  /** Advances the cursor and returns its new position. */
  #advance(length: number): number {
    const end = this.#at + length;
    if (!(end <= this.#from.length)) throw truncatedError();
    this.#at = end;
    return end;
  }
}

function truncatedError(): LogError {
  return new LogError('misconfigured', 'cannot read a record: it is truncated; the data directory is damaged');
}

const INITIAL_BYTES = 1024;
/** The maximum UTF-8 size of one UTF-16 code unit. */
const BYTES_PER_UNIT = 3;
/** Shorter ASCII strings are copied in JavaScript, which is cheaper than a native call. */
const SHORT_STRING = 64;
const MAX_VARINT_BYTES = 8;

/** Writes data of unknown size into a reusable buffer. */
class ByteWriter {
  #buffer = Buffer.alloc(INITIAL_BYTES);
  #at = 0;

  /** Starts over with the byte `first`. */
  reset(first: number): void {
    this.#buffer[0] = first;
    this.#at = 1;
  }

  /** Writes an unsigned LEB128 varint. */
  varint(value: number): void {
    const buffer = this.#reserve(MAX_VARINT_BYTES);
    let left = value;
    for (; left >= 0x80; left = Math.floor(left / 128)) buffer[this.#at++] = (left % 128) | 0x80;
    buffer[this.#at++] = left;
  }

  /** Writes length-prefixed bytes. */
  bytes(bytes: Uint8Array): void {
    this.varint(bytes.length);
    this.#reserve(bytes.length).set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** Writes a length-prefixed UTF-8 string. */
  text(text: string): void {
    if (text.length < SHORT_STRING && this.#ascii(text)) return;
    this.varint(Buffer.byteLength(text));
    this.#at += this.#reserve(text.length * BYTES_PER_UNIT).write(text, this.#at);
  }

  /** Returns a copy of the bytes written since `reset`. */
  copy(): Buffer {
    return Buffer.from(this.#buffer.subarray(0, this.#at));
  }

  #ascii(text: string): boolean {
    const { length } = text;
    const buffer = this.#reserve(1 + length);
    const from = this.#at + 1;
    for (let i = 0; i < length; i++) {
      const unit = text.charCodeAt(i);
      if (unit >= 0x80) return false;
      buffer[from + i] = unit;
    }
    buffer[this.#at] = length;
    this.#at = from + length;
    return true;
  }

  #reserve(bytes: number): Buffer {
    if (this.#at + bytes > this.#buffer.length) {
      const buffer = Buffer.alloc(2 * (this.#at + bytes));
      buffer.set(this.#buffer.subarray(0, this.#at));
      this.#buffer = buffer;
    }
    return this.#buffer;
  }
}

/** The scratch buffer of {@link encodeHead}. */
const head = new ByteWriter();
