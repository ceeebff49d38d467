import { gunzipSync, gzipSync } from 'node:zlib';

import { decompressLz4 } from '@tandem/runtime/lz4';
import { compressZstd, decompressZstd } from '@tandem/runtime/zstd';
import { compressSync, uncompressSync } from 'snappy';

import { ByteReader } from './primitives.ts';

interface Codec {
  readonly name: string;
  /** Throws if the data is damaged or holds more than `maxBytes`, which is never exceeded on the way. */
  readonly inflate: (data: Buffer, maxBytes: number) => Buffer;
}

/** Kafka's codecs, by their number in the attributes of a batch. */
export const CODECS: Readonly<Record<number, Codec>> = {
  1: { name: 'gzip', inflate: (data, maxOutputLength) => gunzipSync(data, { maxOutputLength }) },
  2: { name: 'snappy', inflate: inflateSnappy },
  3: { name: 'lz4', inflate: decompressLz4 },
  4: { name: 'zstd', inflate: inflateZstd },
};

/** The codecs in which batches can be written. Every client reads snappy as one block, without Java's frames. */
export const COMPRESSORS = {
  gzip: { number: 1, compress: (data: Buffer): Buffer => gzipSync(data, { level: 1 }) },
  snappy: { number: 2, compress: (data: Buffer): Buffer => compressSync(data, { copyOutputData: true }) },
  zstd: { number: 4, compress: (data: Buffer): Buffer => compressZstd(data) },
} as const;

export type BatchCompression = 'none' | keyof typeof COMPRESSORS;

/** Java frames its snappy blocks. The header is this mark and two version numbers. */
const XERIAL = Buffer.from('\x82SNAPPY\0', 'latin1');
const XERIAL_HEADER_BYTES = 16;

function inflateSnappy(data: Buffer, maxBytes: number): Buffer {
  const blocks = XERIAL.equals(data.subarray(0, XERIAL.length)) ? xerialBlocks(data) : [data];
  const declared = blocks.reduce((sum, block) => sum + new ByteReader(block).uvarint(), 0);
  if (!(declared <= maxBytes)) throw new RangeError(`it holds more than ${maxBytes} bytes`);
  // Without the copy, the output would only be freed from the event loop.
  return Buffer.concat(blocks.map((block) => uncompressSync(block, { copyOutputData: true }) as Buffer));
}

function xerialBlocks(data: Buffer): Buffer[] {
  const reader = new ByteReader(data, XERIAL_HEADER_BYTES);
  const blocks: Buffer[] = [];
  while (reader.at < data.length) {
    const length = reader.int32();
    // Streams may follow one another, each with its header.
    if (length === XERIAL.readInt32BE()) reader.slice(XERIAL_HEADER_BYTES - 4);
    else blocks.push(reader.slice(length));
  }
  return blocks;
}

function inflateZstd(data: Buffer, maxBytes: number): Buffer {
  const result = decompressZstd(data, maxBytes);
  if (!result.ok) throw new RangeError(result.message);
  return result.value;
}
