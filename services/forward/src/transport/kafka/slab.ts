const SLAB_BYTES = 262_144;
/** The longest escape, such as `\u001f`. */
const MAX_ESCAPE_BYTES = 6;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE = 0x20;

/** Writes many small keys and values into shared buffers, because a buffer for each would cost more than its bytes. */
export class Slab {
  #buffer = Buffer.alloc(0);
  /** Where the current piece begins. */
  #start = 0;
  #end = 0;

  /** The number of bytes in the current piece. */
  get length(): number {
    return this.#end - this.#start;
  }

  /** Ends the current piece, and returns it. It stays valid. */
  take(): Uint8Array {
    const piece = new Uint8Array(this.#buffer.buffer, this.#buffer.byteOffset + this.#start, this.length);
    this.#start = this.#end;
    return piece;
  }

  bytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length).set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Copies a few bytes, for which a view would cost more than a loop. */
  span(data: Uint8Array, from: number, to: number): void {
    const buffer = this.#reserve(to - from);
    let end = this.#end;
    for (let at = from; at < to; at++) buffer[end++] = data[at] ?? 0;
    this.#end = end;
  }

  ascii(text: string): void {
    const buffer = this.#reserve(text.length);
    let end = this.#end;
    for (let at = 0; at < text.length; at++) buffer[end++] = text.charCodeAt(at);
    this.#end = end;
  }

  /** Writes UTF-8 as a JSON string. */
  jsonString(data: Uint8Array, from: number, to: number): void {
    const buffer = this.#reserve(MAX_ESCAPE_BYTES * (to - from) + 2);
    let end = this.#end;
    buffer[end++] = QUOTE;
    for (let at = from; at < to; at++) {
      const byte = data[at] ?? 0;
      if (byte >= SPACE && byte !== QUOTE && byte !== BACKSLASH) buffer[end++] = byte;
      else end += buffer.write(JSON.stringify(String.fromCharCode(byte)).slice(1, -1), end);
    }
    buffer[end++] = QUOTE;
    this.#end = end;
  }

  /** @param write writes at most `maxBytes` at a position, and returns the position after them */
  with(maxBytes: number, write: (buffer: Buffer, at: number) => number): void {
    const buffer = this.#reserve(maxBytes);
    this.#end = write(buffer, this.#end);
  }

  #reserve(bytes: number): Buffer {
    if (this.#end + bytes <= this.#buffer.length) return this.#buffer;
    const next = Buffer.allocUnsafe(Math.max(SLAB_BYTES, 2 * (this.length + bytes)));
    this.#end = this.#buffer.copy(next, 0, this.#start, this.#end);
    this.#start = 0;
    this.#buffer = next;
    return next;
  }
}
