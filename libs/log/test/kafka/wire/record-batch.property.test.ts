import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import {
  BATCH,
  type BatchRecord,
  decodeBatches,
  encodeBatch,
  recordBytes,
} from '../../../src/kafka/wire/record-batch.ts';
import { withChecksum } from '../support/checksum.ts';

const ORIGIN = { producerId: '7', producerEpoch: 1, baseSequence: 0, transactional: false } as const;
const ABORT_MARKER = 0x20 | 0x10;

const bytesOrNull = fc.option(fc.uint8Array({ maxLength: 6000 }), { nil: null });
const headers = fc.dictionary(fc.string({ unit: 'grapheme', maxLength: 12 }), fc.string({ maxLength: 12 }), {
  maxKeys: 4,
  noNullPrototype: true,
});
const records: fc.Arbitrary<BatchRecord[]> = fc.array(fc.record({ key: bytesOrNull, value: bytesOrNull, headers }), {
  minLength: 1,
  maxLength: 20,
});

function at(batch: Buffer, offset: number): Buffer {
  batch.writeBigInt64BE(BigInt(offset), BATCH.baseOffset);
  return batch;
}

/** Builds a transaction marker with only the fields that readers use. */
function marker(producerId: string, offset: number): Buffer {
  const batch = at(encodeBatch([{ key: null, value: null }], { ...ORIGIN, producerId, transactional: true }), offset);
  batch.writeInt16BE(ABORT_MARKER, BATCH.attributes);
  return withChecksum(batch);
}

function transactional(producerId: string, offset: number, count: number): Buffer {
  const some = Array.from({ length: count }, () => ({ key: null, value: Buffer.from(producerId) }));
  return at(encodeBatch(some, { ...ORIGIN, producerId, transactional: true }), offset);
}

describe('record batches', () => {
  test('preserve headers with any name', () => {
    const named = Object.fromEntries(['__proto__', 'constructor', ''].map((name) => [name, 'x']));
    const {
      records: [read],
    } = decodeBatches(at(encodeBatch([{ key: null, value: null, headers: named }], ORIGIN), 0), 0, []);
    expect(Object.entries(read?.headers ?? {})).toEqual(Object.entries(named));
  });

  test('round-trip records with consecutive offsets', async () => {
    await fc.assert(
      fc.property(records, fc.nat(1_000_000), (input, base) => {
        const { records: output, nextOffset } = decodeBatches(at(encodeBatch(input, ORIGIN), base), base, []);
        expect(nextOffset).toBe(base + input.length);
        const plain = (bytes: Uint8Array | null): string | null =>
          bytes === null ? null : Buffer.from(bytes).toString('hex');
        expect(output.map((one) => [one.offset, plain(one.key), plain(one.value), one.headers])).toEqual(
          input.map((one, i) => [base + i, plain(one.key), plain(one.value), one.headers]),
        );
      }),
    );
  });

  test('never exceed their estimated size', async () => {
    await fc.assert(
      fc.property(records, (input) => {
        const bound = input.reduce<number>((sum, one) => sum + recordBytes(one), BATCH.records);
        expect(encodeBatch(input, ORIGIN).length).toBeLessThanOrEqual(bound);
      }),
    );
  });

  test('decode up to the last complete batch when truncated', async () => {
    const run = Buffer.concat([
      at(encodeBatch([{ key: null, value: Buffer.from('a') }], ORIGIN), 5),
      transactional('8', 6, 3),
    ]);
    const first = encodeBatch([{ key: null, value: Buffer.from('a') }], ORIGIN).length;
    await fc.assert(
      fc.property(fc.nat(run.length), (length) => {
        const { records: seen, nextOffset } = decodeBatches(run.subarray(0, length), 5, []);
        const whole = length === run.length ? 9 : length >= first ? 6 : undefined;
        expect(nextOffset).toBe(whole);
        expect(seen).toHaveLength(whole === undefined ? 0 : whole - 5);
      }),
    );
  });

  test('skip records before the requested offset', () => {
    const { records: seen } = decodeBatches(transactional('8', 10, 5), 13, []);
    expect(seen.map((one) => one.offset)).toEqual([13, 14]);
  });

  test('use the log append time if the broker set it', () => {
    const batch = transactional('8', 0, 2);
    batch.writeInt16BE(batch.readInt16BE(BATCH.attributes) | 0x08, BATCH.attributes);
    batch.writeBigInt64BE(1_700_000_000_123n, BATCH.maxTimestamp);
    withChecksum(batch);
    expect(decodeBatches(batch, 0, []).records.map((one) => one.timestampMs)).toEqual([
      1_700_000_000_123, 1_700_000_000_123,
    ]);
  });

  test('with a flipped bit are rejected', () => {
    const batch = transactional('8', 0, 1);
    batch.writeUInt8(batch.readUInt8(batch.length - 2) ^ 1, batch.length - 2);
    expect(decodeBatches(batch, 0, [])).toMatchObject({ records: [], damage: { cause: 'its checksum is wrong' } });
  });

  test('in unsupported formats are rejected', () => {
    const old = transactional('8', 0, 1);
    old.writeInt8(1, BATCH.magic);
    expect(decodeBatches(old, 0, [])).toMatchObject({ records: [], damage: { cause: 'it has the unknown format 1' } });
    const compressed = transactional('8', 0, 1);
    compressed.writeInt16BE(5, BATCH.attributes);
    expect(decodeBatches(withChecksum(compressed), 0, []).damage?.cause).toMatch(/unknown codec 5/);
  });
});

describe('a reader of committed records', () => {
  const run = Buffer.concat([
    transactional('8', 0, 2),
    transactional('9', 2, 1),
    transactional('8', 3, 1),
    marker('8', 4),
    transactional('8', 5, 1),
    marker('9', 6),
  ]);

  test('skips aborted records and transaction markers', () => {
    const { records: seen, nextOffset } = decodeBatches(run, 0, [{ producerId: 8, firstOffset: 0 }]);
    expect(seen.map((one) => [one.offset, String(one.value)])).toEqual([
      [2, '9'],
      [5, '8'],
    ]);
    expect(nextOffset).toBe(7);
  });

  test('sees the committed transactions of a producer that aborted another', () => {
    const aborted = [
      { producerId: 9, firstOffset: 2 },
      { producerId: 8, firstOffset: 5 },
    ];
    expect(decodeBatches(run, 0, aborted).records.map((one) => one.offset)).toEqual([0, 1, 3]);
  });
});
