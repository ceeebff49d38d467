/** Appends numbers and bytes to a growing buffer. Floats are little-endian. */
export class ByteWriter {
  length = 0;
  #bytes = new Uint8Array(256);
  #view = new DataView(this.#bytes.buffer);

  /** What has been written. It is valid until the next write. */
  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.length);
  }

  /** Writes a safe integer that is not negative, seven bits at a time. */
  unsigned(value: number): void {
    this.#reserve(8);
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#bytes[this.length++] = (rest % 0x80) + 0x80;
    this.#bytes[this.length++] = rest;
  }

  /** Writes an integer within ±2^52 in zigzag encoding. */
  signed(value: number): void {
    this.unsigned(value < 0 ? -value * 2 - 1 : value * 2);
  }

  float(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.length, value, true);
    this.length += 8;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  /** Writes bytes after their length. */
  block(bytes: Uint8Array): void {
    this.unsigned(bytes.length);
    this.raw(bytes);
  }

  #reserve(more: number): void {
    if (this.length + more <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(this.length + more, this.#bytes.length * 2));
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#view = new DataView(larger.buffer);
  }
}

/** Reads what a {@link ByteWriter} wrote. */
export class ByteReader {
  at = 0;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get remaining(): number {
    return this.#bytes.length - this.at;
  }

  unsigned(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.#bytes[this.at++] ?? 0;
      if (byte < 0x80) return value + byte * scale;
      value += (byte - 0x80) * scale;
    }
  }

  signed(): number {
    const value = this.unsigned();
    return (value & 1) === 0 ? value / 2 : -(value + 1) / 2;
  }

  float(): number {
    this.at += 8;
    return this.#view.getFloat64(this.at - 8, true);
  }

  /** Skips the next bytes if they repeat an earlier range of at least four bytes. Returns whether they do. */
  skipRepeat(from: number, to: number): boolean {
    const view = this.#view;
    const distance = this.at - from;
    const last = to - 4;
    if (last < from || to + distance > this.#bytes.length) return false;
    if (view.getInt32(last, true) !== view.getInt32(last + distance, true)) return false;
    for (let at = from; at < last; at += 4)
      if (view.getInt32(at, true) !== view.getInt32(at + distance, true)) return false;
    this.at = to + distance;
    return true;
  }

  /** Returns a view, without copying. */
  raw(length: number): Uint8Array {
    this.at += length;
    return this.#bytes.subarray(this.at - length, this.at);
  }

  block(): Uint8Array {
    return this.raw(this.unsigned());
  }
}
