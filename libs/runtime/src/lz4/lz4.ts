/* The LZ4 frame and block formats: https://github.com/lz4/lz4/tree/dev/doc */

const MAGIC = 0x184d_2204;
const FLAGS = { dictionary: 0x01, contentChecksum: 0x04, contentSize: 0x08, blockChecksum: 0x10 } as const;
const STORED = 0x8000_0000;
const MIN_MATCH = 4;
/** A loop copies fewer bytes faster than a native call. */
const SHORT_COPY = 32;

/**
 * Decompresses LZ4 frames. Their checksums are passed over, because a Kafka batch and a connection have their own.
 *
 * @throws {RangeError} if they are damaged. If they hold more than `maxBytes`, its code is zlib's `ERR_BUFFER_TOO_LARGE`.
 */
export function decompressLz4(frames: Buffer, maxBytes: number): Buffer {
  const output = new Output(4 * frames.length, maxBytes);
  for (let at = 0; at < frames.length;) at = readFrame(frames, at, output);
  return output.bytes.subarray(0, output.length);
}

function readFrame(input: Buffer, start: number, output: Output): number {
  const flags = input.readUInt8(start + 4);
  if (input.readUInt32LE(start) !== MAGIC || flags >> 6 !== 1) throw new RangeError('it is not an LZ4 frame');
  if ((flags & FLAGS.dictionary) !== 0) throw new RangeError('it needs a dictionary');
  const ifSet = (flag: number, bytes: number): number => ((flags & flag) === 0 ? 0 : bytes);
  for (let at = start + 7 + ifSet(FLAGS.contentSize, 8); ;) {
    const header = input.readUInt32LE(at);
    at += 4;
    if (header === 0) return at + ifSet(FLAGS.contentChecksum, 4);
    const end = at + (header % STORED);
    if (header >= STORED) output.copy(input, at, end);
    else readBlock(input.subarray(at, end), output);
    at = end + ifSet(FLAGS.blockChecksum, 4);
  }
}

function readBlock(block: Buffer, output: Output): void {
  let at = 0;
  const lengthOf = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = block.readUInt8(at++);
    return length;
  };
  for (;;) {
    const token = block.readUInt8(at++);
    const literals = lengthOf(token >> 4);
    output.copy(block, at, at + literals);
    at += literals;
    if (at === block.length) return;
    const distance = block.readUInt16LE(at);
    at += 2;
    output.repeat(distance, MIN_MATCH + lengthOf(token & 15));
  }
}

class Output {
  bytes: Buffer;
  length = 0;
  readonly #maxBytes: number;

  constructor(expectedBytes: number, maxBytes: number) {
    this.bytes = Buffer.allocUnsafe(Math.min(expectedBytes, maxBytes));
    this.#maxBytes = maxBytes;
  }

  copy(source: Buffer, from: number, to: number): void {
    if (to > source.length) throw new RangeError('a block is cut short');
    const start = this.#extend(to - from);
    if (to - from > SHORT_COPY) source.copy(this.bytes, start, from, to);
    else for (let i = 0; i < to - from; i++) this.bytes[start + i] = source[from + i] ?? 0;
  }

  /** A match may overlap the bytes that it produces. */
  repeat(distance: number, count: number): void {
    if (distance === 0 || distance > this.length) throw new RangeError('a match begins outside the data');
    const start = this.#extend(count);
    const { bytes, length } = this;
    for (let at = start; at < length; at++) bytes[at] = bytes[at - distance] ?? 0;
  }

  #extend(count: number): number {
    const start = this.length;
    this.length += count;
    if (this.length > this.#maxBytes) {
      throw Object.assign(new RangeError(`it holds more than ${this.#maxBytes} bytes`), {
        code: 'ERR_BUFFER_TOO_LARGE',
      });
    }
    if (this.length > this.bytes.length) {
      const larger = Buffer.allocUnsafe(Math.min(2 * this.length, this.#maxBytes));
      this.bytes.copy(larger, 0, 0, start);
      this.bytes = larger;
    }
    return start;
  }
}
