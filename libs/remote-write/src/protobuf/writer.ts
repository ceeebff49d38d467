import { writeVarint } from './varint.ts';

const INITIAL = 256;
const MAX_VARINT = 5;
const WORD = 4;
/** Up to this length, a loop copies faster than a subarray. */
const SHORT = 64;
const NON_ASCII = /[\u0080-\uffff]/;
const encoder = new TextEncoder();

/** Writes protobuf into a buffer that grows. */
export class Writer {
  #buffer: Uint8Array;
  #view: DataView;
  #length = 0;

  constructor(capacity = INITIAL) {
    this.#buffer = new Uint8Array(capacity);
    this.#view = new DataView(this.#buffer.buffer);
  }

  get length(): number {
    return this.#length;
  }

  /** Returns a view that is valid until the next write. */
  view(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Returns a copy. */
  toBytes(): Uint8Array {
    return this.#buffer.slice(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
  }

  /** Writes an unsigned 32-bit varint. */
  uint32(value: number): void {
    this.#reserve(MAX_VARINT);
    this.#length = writeVarint(this.#buffer, this.#length, value);
  }

  /** Writes a safe integer as a signed 64-bit varint. */
  int64(value: number): void {
    this.#reserve(10);
    let low = value >>> 0;
    let high = Math.floor(value / 2 ** 32) >>> 0;
    while (high !== 0 || low > 0x7f) {
      this.#buffer[this.#length++] = (low & 0x7f) | 0x80;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    this.#buffer[this.#length++] = low;
  }

  fixed64(high: number, low: number): void {
    this.#reserve(8);
    this.#view.setInt32(this.#length, low, true);
    this.#view.setInt32(this.#length + 4, high, true);
    this.#length += 8;
  }

  double(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.#length, value, true);
    this.#length += 8;
  }

  /** Copies raw bytes. */
  span(data: Uint8Array, from: number, to: number): void {
    const length = to - from;
    this.#reserve(length);
    const buffer = this.#buffer;
    let target = this.#length;
    if (length > SHORT) buffer.set(data.subarray(from, to), target);
    else for (let at = from; at < to; at++) buffer[target++] = data[at] ?? 0;
    this.#length += length;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Copies from another writer word by word, which is fast for short pieces such as labels. */
  copy(source: Writer, from: number, to: number): void {
    const length = to - from;
    this.#reserve(length + WORD);
    source.#reserve(WORD);
    const target = this.#view;
    const view = source.#view;
    // The last word may overshoot, but the next write overwrites the excess.
    for (let at = 0; at < length; at += WORD) target.setInt32(this.#length + at, view.getInt32(from + at));
    this.#length += length;
  }

  /** Writes a length-delimited field whose tag is below 128. */
  field(tag: number, bytes: Uint8Array): void {
    this.header(tag, bytes.length);
    this.span(bytes, 0, bytes.length);
  }

  text(tag: number, text: string): void {
    if (NON_ASCII.test(text)) this.field(tag, encoder.encode(text));
    else this.byteString(tag, text);
  }

  /** Writes a field from a string that has one character per byte. */
  byteString(tag: number, bytes: string): void {
    this.header(tag, bytes.length);
    this.#reserve(bytes.length);
    for (let at = 0; at < bytes.length; at++) this.#buffer[this.#length++] = bytes.charCodeAt(at);
  }

  /** Writes a field's tag and length. Its content must follow. */
  header(tag: number, length: number): void {
    this.uint32(tag);
    this.uint32(length);
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#buffer.length) return;
    const larger = new Uint8Array(Math.max(needed, this.#buffer.length * 2));
    larger.set(this.view());
    this.#buffer = larger;
    this.#view = new DataView(larger.buffer);
  }
}
