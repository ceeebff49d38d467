/** A chunk is cut off once it has this size. */
const CHUNK_BYTES = 256 * 1024;
const FIRST_CAPACITY = 1024;
/** A UTF-16 code unit takes at most this many bytes in UTF-8. */
const MAX_BYTES_PER_UNIT = 3;
const MAX_VARINT_BYTES = 10;
/** The bits of Go's NaN. JavaScript may give any, and Prometheus compares those of a sample that it gets again. */
const NAN_BITS = 0x7ff8_0000_0000_0001n;

/** The bytes of an exposition, with the encodings that its formats need. */
export class Output {
  #buffer = Buffer.allocUnsafeSlow(FIRST_CAPACITY);
  #length = 0;

  get isFull(): boolean {
    return this.#length >= CHUNK_BYTES;
  }

  /** Removes and returns all that has been written. */
  cut(): Uint8Array {
    const chunk = Buffer.copyBytesFrom(this.#buffer, 0, this.#length);
    this.#length = 0;
    return chunk;
  }

  byte(value: number): this {
    this.#reserve(1)[this.#length++] = value;
    return this;
  }

  /** Writes UTF-8. For short texts, this loop is faster than a call to `Buffer`. */
  text(text: string): this {
    const buffer = this.#reserve(text.length * MAX_BYTES_PER_UNIT);
    const from = this.#length;
    let bits = 0;
    for (let index = 0; index < text.length; index++) {
      const code = text.charCodeAt(index);
      buffer[from + index] = code;
      bits |= code;
    }
    this.#length += bits < 0x80 ? text.length : buffer.write(text, from);
    return this;
  }

  /** Writes an integer as protobuf's `int64`. */
  varint(value: number): this {
    const buffer = this.#reserve(MAX_VARINT_BYTES);
    if (value >= 0) this.#length = writeVarint(buffer, this.#length, value);
    else {
      const bits = BigInt.asUintN(64, BigInt(value));
      for (let shift = 0n; shift < 63n; shift += 7n) this.byte(Number((bits >> shift) & 0x7fn) | 0x80);
      this.byte(1);
    }
    return this;
  }

  double(value: number): this {
    const buffer = this.#reserve(8);
    this.#length = Number.isNaN(value)
      ? buffer.writeBigUInt64LE(NAN_BITS, this.#length)
      : buffer.writeDoubleLE(value, this.#length);
    return this;
  }

  /** Begins bytes that are to follow their length. The result is for {@link endDelimited}. */
  beginDelimited(): number {
    return this.byte(0).#length;
  }

  endDelimited(from: number): this {
    const length = this.#length - from;
    let extraBytes = 0;
    for (let rest = length >>> 7; rest > 0; rest >>>= 7) extraBytes++;
    if (extraBytes > 0) this.#reserve(extraBytes).copyWithin(from + extraBytes, from, this.#length);
    writeVarint(this.#buffer, from - 1, length);
    this.#length += extraBytes;
    return this;
  }

  #reserve(bytes: number): Buffer {
    if (this.#length + bytes > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(2 * (this.#length + bytes));
      this.#buffer.copy(larger, 0, 0, this.#length);
      this.#buffer = larger;
    }
    return this.#buffer;
  }
}

/** Returns where it ends. */
function writeVarint(buffer: Buffer, from: number, value: number): number {
  let at = from;
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) buffer[at++] = (rest & 0x7f) | 0x80;
  buffer[at] = rest;
  return at + 1;
}
