import { randomInt } from 'node:crypto';

import { crc32c } from '@tandem/runtime/crc32c';

import { readAt } from './reads.ts';

// A frame, with little-endian numbers:
//   u32  magic
//   u32  CRC-32C of the file's name, the rest of this header and the JSON
//   u32  length of the JSON
//   u32  length of the body
//   u48  position of the frame in its file
//   u48  sequence number
//   u32  a random number of the writer, so that two writers never make the same frame
//   JSON, body, the checksum again, and a line feed, which the magic of a later frame cannot supply to a torn one
const MAGIC = Buffer.from([0xf7, 0x54, 0x4c, 0x32]);
const CRC_AT = 4;
const JSON_LENGTH_AT = 8;
const BODY_LENGTH_AT = 12;
const POSITION_AT = 16;
const SEQUENCE_AT = 22;
const WRITER_AT = 28;
const HEADER_BYTES = 32;
const TRAILER_BYTES = 5;
const LAST_BYTE = 0x0a;
const U48 = 6;
/** One read usually covers a frame's trailer and the next frame's JSON. */
const WINDOW_BYTES = 16_384;

const WRITER = randomInt(2 ** 32);

export interface Frame<T> {
  readonly position: number;
  /** The position of the body. */
  readonly bodyAt: number;
  /** The position after the frame. */
  readonly end: number;
  readonly sequence: number;
  readonly crc: number;
  readonly content: T;
}

/** Where a frame is meant to lie. It is valid nowhere else. */
export interface FramePlace {
  /** The file's name, whose random part keeps users from making a value that passes for a frame. */
  readonly file: string;
  readonly position: number;
  readonly sequence: number;
}

export function encodeFrame<T>(
  { file, position, sequence }: FramePlace,
  content: T,
  body: readonly Uint8Array[] = [],
): { readonly frame: Frame<T>; readonly buffers: readonly Uint8Array[] } {
  const json = JSON.stringify(content);
  const head = Buffer.allocUnsafe(HEADER_BYTES + Buffer.byteLength(json));
  const bodyBytes = body.reduce((sum, { length }) => sum + length, 0);
  head.set(MAGIC);
  head.writeUInt32LE(head.write(json, HEADER_BYTES), JSON_LENGTH_AT);
  head.writeUInt32LE(bodyBytes, BODY_LENGTH_AT);
  head.writeUIntLE(position, POSITION_AT, U48);
  head.writeUIntLE(sequence, SEQUENCE_AT, U48);
  head.writeUInt32LE(WRITER, WRITER_AT);
  const crc = crc32c(head.subarray(JSON_LENGTH_AT), crc32c(file));
  head.writeUInt32LE(crc, CRC_AT);
  const trailer = Buffer.allocUnsafe(TRAILER_BYTES);
  trailer[trailer.writeUInt32LE(crc)] = LAST_BYTE;
  const bodyAt = position + head.length;
  return {
    frame: { position, bodyAt, end: bodyAt + bodyBytes + TRAILER_BYTES, sequence, crc, content },
    buffers: [head, ...body, trailer],
  };
}

/** Finds the whole frames of a file, and passes over whatever lies between them. It does not read their bodies. */
export class FrameReader<T> {
  readonly #fd: number;
  readonly #seed: number;
  readonly #size: number;
  #window = Buffer.alloc(0);
  #windowAt = 0;
  /** The position after the last whole frame, valid or not. What follows may still be being written. */
  position: number;

  constructor(fd: number, file: string, range: { readonly from: number; readonly size: number }) {
    this.#fd = fd;
    this.#seed = crc32c(file);
    this.#size = range.size;
    this.position = range.from;
  }

  /** Returns the next frame that lies where it was meant to. */
  next(): Frame<T> | undefined {
    for (let at = this.position; at + HEADER_BYTES + TRAILER_BYTES <= this.#size;) {
      const head = this.#wholeAt(at);
      if (head === undefined) {
        at = this.#findMagic(at + 1);
        continue;
      }
      const bodyAt = at + head.length;
      this.position = bodyAt + head.readUInt32LE(BODY_LENGTH_AT) + TRAILER_BYTES;
      if (head.readUIntLE(POSITION_AT, U48) === at) {
        const sequence = head.readUIntLE(SEQUENCE_AT, U48);
        const content = JSON.parse(head.toString('utf8', HEADER_BYTES)) as T;
        return { position: at, bodyAt, end: this.position, sequence, crc: head.readUInt32LE(CRC_AT), content };
      }
      at = this.position;
    }
    return undefined;
  }

  /** Returns the header and JSON of the frame at a position, if it is whole. */
  #wholeAt(at: number): Buffer | undefined {
    const header = this.#read(at, HEADER_BYTES);
    if (header.length < HEADER_BYTES || MAGIC.compare(header, 0, MAGIC.length) !== 0) return undefined;
    const headBytes = HEADER_BYTES + header.readUInt32LE(JSON_LENGTH_AT);
    const trailerAt = at + headBytes + header.readUInt32LE(BODY_LENGTH_AT);
    if (trailerAt + TRAILER_BYTES > this.#size) return undefined;
    const crc = header.readUInt32LE(CRC_AT);
    const head = this.#read(at, headBytes);
    if (crc32c(head.subarray(JSON_LENGTH_AT), this.#seed) !== crc) return undefined;
    const trailer = this.#read(trailerAt, TRAILER_BYTES);
    return trailer[TRAILER_BYTES - 1] === LAST_BYTE && trailer.readUInt32LE(0) === crc ? head : undefined;
  }

  #findMagic(from: number): number {
    for (let at = from; at < this.#size; at += WINDOW_BYTES - MAGIC.length) {
      const found = this.#read(at, WINDOW_BYTES).indexOf(MAGIC);
      if (found !== -1) return at + found;
    }
    return this.#size;
  }

  #read(at: number, length: number): Buffer {
    if (at < this.#windowAt || at + length > this.#windowAt + this.#window.length) {
      const window = Buffer.allocUnsafe(Math.min(Math.max(length, WINDOW_BYTES), this.#size - at));
      this.#window = window.subarray(0, readAt(this.#fd, window, at));
      this.#windowAt = at;
    }
    return this.#window.subarray(at - this.#windowAt, at - this.#windowAt + length);
  }
}
