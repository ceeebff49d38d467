const SLAB_BYTES = 262_144;
/** A slab puts values up to this size into chunks of 8 KiB, so that a reader that keeps one does not keep 256 KiB. */
const SMALL_BYTES = 4096;
const CHUNK_BYTES = 2 * SMALL_BYTES;
/** Larger values get their own buffer, because they would waste the rest of a slab. */
const LARGE_BYTES = SLAB_BYTES / 2;

/** Hands out the parts of one buffer, and begins another when a part does not fit. */
class Carver {
  readonly #bytes: number;
  #buffer = Buffer.alloc(0);
  #at = 0;

  constructor(bytes: number) {
    this.#bytes = bytes;
  }

  take(length: number): Buffer {
    if (this.#at + length > this.#buffer.length) {
      this.#buffer = Buffer.allocUnsafeSlow(this.#bytes);
      this.#at = 0;
    }
    const from = this.#at;
    this.#at += length;
    return this.#buffer.subarray(from, this.#at);
  }
}

/**
 * Holds many values in one large buffer. Allocating a buffer per record costs more than reading it and fragments the
 * heap. A slab stays in memory while any value in it is referenced.
 */
export class Slab {
  readonly #small = new Carver(CHUNK_BYTES);
  readonly #usual = new Carver(SLAB_BYTES);

  /** Returns uninitialised room for a value. */
  reserve(length: number): Buffer {
    if (length > LARGE_BYTES) return Buffer.allocUnsafeSlow(length);
    return (length <= SMALL_BYTES ? this.#small : this.#usual).take(length);
  }
}

/** Returns the buffers that a slab has allocated for some values, so that a reader can free them. It skips small values. */
export function buffersOf(values: readonly Uint8Array[]): readonly ArrayBufferLike[] {
  return [...new Set(values.flatMap(({ length, buffer }) => (length > SMALL_BYTES ? [buffer] : [])))];
}

/** Returns the same bytes, or a copy if keeping them would pin more memory than a value that was read into a slab. */
export function shareOrCopy(bytes: Uint8Array): Buffer {
  const { buffer, byteOffset, length } = bytes;
  if (length <= SMALL_BYTES || buffer.byteLength > Math.max(SLAB_BYTES, 2 * length)) return Buffer.from(bytes);
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(buffer, byteOffset, length);
}
