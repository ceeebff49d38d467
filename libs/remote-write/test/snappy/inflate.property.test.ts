import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { compress, decompress, type DecompressResult, inflate, type InflateResult } from '../../src/index.ts';
import { WasmInstance } from '../../src/wire/wasm-instance.ts';
import { bytesOf, protocol, request } from '../arbitraries.ts';

const MIB = 1 << 20;
const LIMIT = 32 * MIB;
/** The decoder has 4 MiB for its input, and keeps the last 6 KiB of that for itself. */
const MOST = 4 * MIB - 6144;

const copied = (data: Uint8Array): Buffer => Buffer.from(data);

const ownOf = (result: DecompressResult): InflateResult<Buffer> =>
  result.ok ? { ok: true, value: copied(result.data) } : result;

/** Strings compare faster than objects. */
const outcome = (result: InflateResult<Buffer>): string =>
  result.ok ? result.value.toString('base64') : JSON.stringify(result.problem);

/** Runs, near and distant repeats, and noise produce every kind of element. */
const data = fc
  .array(
    fc.tuple(
      fc.oneof(fc.uint8Array({ minLength: 1, maxLength: 200 }), fc.uint8Array({ minLength: 1, maxLength: 3 })),
      fc.constantFrom(1, 1, 2, 7, 300, 5000),
    ),
    { maxLength: 12 },
  )
  .map((runs) => Buffer.concat(runs.flatMap(([bytes, times]) => Array<Uint8Array>(times).fill(bytes))));

/** A block element and its output length. */
type Element = readonly [stands: number, bytes: readonly number[]];

const literal = fc
  .uint8Array({ minLength: 1, maxLength: 60 })
  .map((bytes): Element => [bytes.length, [(bytes.length - 1) << 2, ...bytes]]);

/** A short literal with an unnecessary length field of one to four bytes. */
const wordyLiteral = fc
  .tuple(fc.integer({ min: 1, max: 4 }), fc.uint8Array({ minLength: 1, maxLength: 12 }))
  .map(([size, bytes]): Element => {
    const length = [bytes.length - 1, 0, 0, 0].slice(0, size);
    return [bytes.length, [(59 + size) << 2, ...length, ...bytes]];
  });

const copy = fc
  .tuple(fc.constantFrom(1, 2, 3), fc.nat(63), fc.integer({ min: 0, max: 40 }))
  .map(([kind, length, offset]): Element => {
    if (kind === 1) return [(length & 7) + 4, [1 | ((length & 7) << 2), offset]];
    return [length + 1, [kind | (length << 2), offset, ...(kind === 2 ? [0] : [0, 0, 0])]];
  });

/** The decoder's fast path begins after the first KiB of output. */
const LONG_LITERAL: Element = [
  1100,
  [61 << 2, 1099 & 0xff, 1099 >> 8, ...Array.from({ length: 1100 }, (_, i) => i % 251)],
];

/** Generates unusual elements after a declared length that may be off by one. */
const blocks = fc
  .tuple(
    fc.array(fc.oneof(literal, fc.constant(LONG_LITERAL)), { maxLength: 2 }),
    fc.array(fc.oneof(literal, wordyLiteral, copy), { maxLength: 30, size: 'max' }),
    fc.constantFrom(0, 0, 0, 0, 0, -1, 1),
  )
  .map(([first, others, error]) => {
    const all = [...first, ...others];
    const stands = all.reduce((sum, element) => sum + element[0], 0);
    const length = Math.max(0, stands + error);
    return Uint8Array.from([(length & 0x7f) | 0x80, length >> 7, ...all.flatMap(([, bytes]) => bytes)]);
  });

const damagedBlocks = fc
  .tuple(data, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 }), fc.nat())
  .map(([bytes, damages, cut]) => {
    const block = Uint8Array.from(compress(bytes));
    for (const [where, byte] of damages) block[where % block.length] = byte;
    return cut % 3 === 0 ? block.subarray(0, cut % (block.length + 1)) : block;
  });

describe('inflate', () => {
  it.each([
    ['bodies of requests', fc.tuple(protocol, request).map(([version, model]) => compress(bytesOf(version, model)))],
    ['blocks of any bytes', data.map(compress)],
    ['unusual elements', blocks],
    ['damaged blocks', damagedBlocks],
    ['noise', fc.uint8Array({ maxLength: 200 })],
  ])('agrees with the native decoder on %s', async (_name, arbitrary) => {
    await fc.assert(
      fc.property(arbitrary, (block) => {
        expect(outcome(inflate(block, LIMIT, copied))).toBe(outcome(ownOf(decompress(block, LIMIT))));
      }),
      { numRuns: testRuns(170) },
    );
  });

  it('does not modify the block', () => {
    const bytes = Buffer.alloc(5000, 'abcdefg');
    const block = compress(bytes);
    const before = Buffer.from(block);
    inflate(block, LIMIT, (inflated) => inflated.fill(0));
    expect(Buffer.from(block).equals(before)).toBe(true);
  });

  it('gives a nested call its own buffer', () => {
    const outer = Buffer.alloc(1000, 'outer');
    const inner = Buffer.alloc(1000, 'inner');
    const nested = inflate(compress(outer), LIMIT, (data) => [
      inflate(compress(inner), LIMIT, (other) => other !== data && copied(other).equals(inner)),
      copied(data).equals(outer),
    ]);
    expect(nested).toEqual({ ok: true, value: [{ ok: true, value: true }, true] });
  });

  it('recovers after the callback throws', () => {
    const block = compress(Buffer.from('abc'));
    const failing = (): never => {
      throw new Error('no use');
    };
    expect(() => inflate(block, LIMIT, failing)).toThrow('no use');
    const views = [0, 1].map(() => inflate(block, LIMIT, (bytes) => bytes.buffer));
    expect(views[0]).toEqual(views[1]);
  });

  it.each([8 * MIB, 8 * MIB + 1, 20 * MIB])('accepts any size within the limit: %d bytes', (length) => {
    const bytes = Buffer.alloc(length, 'series');
    bytes.fill(1, length - 5);
    expect(inflate(compress(bytes), length, (inflated) => copied(inflated).equals(bytes))).toEqual({
      ok: true,
      value: true,
    });
    expect(inflate(compress(bytes), length - 1, copied)).toMatchObject({ problem: { code: 'too-large' } });
  });
});

describe('the WebAssembly decoder', () => {
  const instance = new WasmInstance();
  const inflated = (block: Uint8Array, length: number): Buffer | undefined => {
    const bytes = instance.inflate(block, length);
    return bytes === undefined ? undefined : Buffer.from(bytes);
  };

  it('decodes every encoder-produced block without the fallback', async () => {
    await fc.assert(
      fc.property(data, (bytes) => {
        expect(inflated(compress(bytes), bytes.length)?.equals(bytes)).toBe(true);
      }),
      { numRuns: testRuns(170) },
    );
  });

  it('accepts blocks up to its capacity and reports larger ones', () => {
    const noise = Buffer.alloc(MOST - 1024, Buffer.from(Array.from({ length: 997 }, (_, i) => (i * i) & 0xff)));
    const literal = Buffer.concat([Buffer.from([0x80, 0xc8, 0xff, 0x01, 0xf8, 0xff, 0xe3, 0x3f]), noise]);
    expect(WasmInstance.fits(literal, noise.length)).toBe(true);
    expect(inflated(literal, noise.length)?.equals(noise)).toBe(true);
    expect(WasmInstance.fits(new Uint8Array(MOST), 8 * MIB)).toBe(true);
    expect(WasmInstance.fits(new Uint8Array(MOST + 1), 8 * MIB)).toBe(false);
    expect(WasmInstance.fits(new Uint8Array(1), 8 * MIB + 1)).toBe(false);
  });

  it('rejects out-of-bounds reads and writes', () => {
    for (const bytes of [
      [64, 0xfc, 0xff, 0xff, 0xff, 0xff, 1],
      [64, 0xfc, 0xfe, 0xff, 0xff, 0xff, 1],
      [64, 0x00, 1, 0xff, 0xff, 0xff, 0xff, 0xff],
      [64, 0x00, 1, 0xff, 0x02, 0, 0, 0],
      [64, 0xff, 1, 0, 0, 0x80],
    ]) {
      expect(inflated(Uint8Array.from(bytes), 64)).toBeUndefined();
    }
  });
});
