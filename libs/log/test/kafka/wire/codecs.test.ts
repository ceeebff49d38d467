import { gzipSync } from 'node:zlib';

import { expect, test } from '@jest/globals';
import { compressZstd } from '@tandem/runtime/zstd';
import { compressSync } from 'snappy';

import { CODECS } from '../../../src/kafka/wire/codecs.ts';
import { int32 } from '../../../src/kafka/wire/primitives.ts';
import { BATCH, decodeBatches, encodeBatch } from '../../../src/kafka/wire/record-batch.ts';
import { withChecksum } from '../support/checksum.ts';

const TEXT = Buffer.from(`${'abcdefghijklmnopqrstuvwxyz0123456789'.repeat(20)}end of the text`);
/** These are the output of the lz4 program: with `--no-frame-crc`, with `-BX --content-size`, and for "xyz". */
const LZ4 = Buffer.from(
  'BCJNGGBAgjwAAAD/FWFiY2RlZmdoaWprbG1ub3BxcnN0dXZ3eHl6MDEyMzQ1Njc4OSQA//+b8ABlbmQgb2YgdGhlIHRleHQAAAAA',
  'base64',
);
const LZ4_CHECKED = Buffer.from(
  'BCJNGHxA3wIAAAAAAAD7PAAAAP8VYWJjZGVmZ2hpamtsbW5vcHFyc3R1dnd4eXowMTIzNDU2Nzg5JAD//5vwAGVuZCBvZiB0aGUgdGV4dFZoK9oAAAAAJG7EtA==',
  'base64',
);
const LZ4_STORED = Buffer.from('BCJNGGRApwMAAIB4eXoAAAAA0y+T8Q==', 'base64');

function xerial(...parts: readonly Buffer[]): Buffer {
  const blocks = parts.map((part) => compressSync(part)).flatMap((block) => [int32(block.length), block]);
  return Buffer.concat([Buffer.from('\x82SNAPPY\0', 'latin1'), int32(1), int32(1), ...blocks]);
}

const inflate = (codec: number, data: Buffer, maxBytes: number): string =>
  String(CODECS[codec]?.inflate(data, maxBytes));
const HALVES = [TEXT.subarray(0, 300), TEXT.subarray(300)];
const CASES: [string, number, Buffer][] = [
  ['gzip', 1, gzipSync(TEXT)],
  ['raw snappy', 2, compressSync(TEXT)],
  ['framed snappy', 2, xerial(...HALVES)],
  ['two streams of framed snappy', 2, Buffer.concat(HALVES.map((half) => xerial(half)))],
  ['lz4', 3, LZ4],
  ['lz4 with checksums and a size', 3, LZ4_CHECKED],
  ['zstd', 4, compressZstd(TEXT)],
];

test.each(CASES)('%s is inflated up to the limit, and refused beyond it or if it is cut short', (_, codec, data) => {
  expect(inflate(codec, data, TEXT.length)).toBe(String(TEXT));
  expect(() => inflate(codec, data, TEXT.length - 1)).toThrow(`${TEXT.length - 1} bytes`);
  expect(() => inflate(codec, data.subarray(0, -9), TEXT.length)).toThrow(/./);
});

test('lz4 frames may follow one another, and hold blocks that are not compressed', () => {
  expect(inflate(3, Buffer.concat([LZ4_STORED, LZ4_CHECKED, LZ4_STORED]), 1000)).toBe(`xyz${String(TEXT)}xyz`);
});

test('an lz4 match that begins before the data is refused', () => {
  const block = Buffer.from([0x10, 0x61, 2, 0, 0x10, 0x62]);
  const frame = Buffer.concat([LZ4.subarray(0, 7), Buffer.from([block.length, 0, 0, 0]), block, Buffer.alloc(4)]);
  expect(() => inflate(3, frame, 1000)).toThrow('a match begins outside the data');
});

test('a response is inflated only until it fills the limit, and the rest is left for the next fetch', () => {
  const origin = { producerId: '7', producerEpoch: 1, baseSequence: 0, transactional: false };
  const plain = encodeBatch([{ key: null, value: Buffer.alloc(10_000) }], origin);
  const batches = [0, 1, 2].map((offset) => {
    const batch = Buffer.concat([plain.subarray(0, BATCH.records), gzipSync(plain.subarray(BATCH.records))]);
    batch.writeBigInt64BE(BigInt(offset), BATCH.baseOffset);
    batch.writeInt32BE(batch.length - BATCH.leaderEpoch, BATCH.length);
    batch.writeInt16BE(1, BATCH.attributes);
    return withChecksum(batch);
  });
  const { records, nextOffset } = decodeBatches(Buffer.concat(batches), 0, [], 15_000);
  expect([records.map(({ value }) => value?.length), nextOffset]).toEqual([[10_000, 10_000], 2]);
});
