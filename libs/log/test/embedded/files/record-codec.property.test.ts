import { describe, expect, test } from '@jest/globals';
import { anyCharacter } from '@tandem/testing/arbitraries';
import * as fc from 'fast-check';

import { decodeRecord, encodeHead } from '../../../src/embedded/files/record-codec.ts';

const bytes = fc.oneof(fc.constant(null), fc.uint8Array({ maxLength: 300 }));
const text = fc.string({ unit: anyCharacter, maxLength: 200 });
const headers = fc.dictionary(text, text, { maxKeys: 5 });
const plain = (data: Uint8Array | null): number[] | null => (data === null ? null : [...data]);

describe('a stored record', () => {
  test('round-trips its key, value, headers and timestamp', async () => {
    await fc.assert(
      fc.property(bytes, bytes, headers, fc.nat(2 ** 47), (key, value, given, timeMs) => {
        const stored = Buffer.concat([encodeHead({ key, value, headers: given }), value ?? Buffer.alloc(0)]);
        const read = decodeRecord(stored, 7, timeMs);
        expect([read.offset, read.timestampMs]).toEqual([7, timeMs]);
        expect([plain(read.key), plain(read.value)]).toEqual([plain(key), plain(value)]);
        expect(Object.entries(read.headers)).toEqual(Object.entries(given));
      }),
    );
  });

  test('is rejected if truncated', async () => {
    await fc.assert(
      fc.property(bytes, headers, fc.nat(400), (key, given, cut) => {
        const stored = encodeHead({ key, value: null, headers: given });
        const short = stored.subarray(0, Math.max(1, stored.length - 1 - cut));
        if (short.length === stored.length) return;
        expect(() => decodeRecord(short, 0, 0)).toThrow('it is truncated');
      }),
    );
  });
});
