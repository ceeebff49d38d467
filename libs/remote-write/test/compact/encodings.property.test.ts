import { describe, expect, it } from '@jest/globals';
import { compressZstd, decompressZstd } from '@tandem/runtime/zstd';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import {
  compress,
  compressAs,
  declaredLength,
  decompress,
  decompressSnappy,
  encode,
  encodingOf,
  inflate,
  inflateSnappy,
  toCompact,
  toSnappy,
} from '../../src/index.ts';
import { bytesOf, damaged, protocol, request as requestModel } from '../arbitraries.ts';
import { fixed64, integer, message, request, text, varint } from '../bytes.ts';
import { expectOk } from '../oracle.ts';

const NOW = 1_800_000_000_000;
const compact = (data: Uint8Array): Uint8Array => compressAs('compact', data);
const label = (name: string, value: string): number[] => message(1, text(1, name), text(2, value));

function expectRoundTrip(data: Uint8Array): void {
  const value = compact(data);
  const restored = expectOk(decompress(value, data.length)).data;
  expect([encodingOf(value), declaredLength(value), Buffer.compare(restored, data)]).toEqual([
    'compact',
    data.length,
    0,
  ]);
}

/** Zero, minus zero, 1, -1, 2^48 - 1, 2^48, pi, infinity, NaN and the stale marker. */
const VALUES = [
  '0',
  '8',
  '3ff',
  'bff',
  '42efffffffffffe',
  '42f',
  '400921fb54442d18',
  '7ff',
  '7ff8',
  '7ff0000000000002',
];

const sample = fc
  .tuple(
    fc.option(fc.constantFrom(...VALUES)),
    fc.option(fc.constantFrom<number | bigint>(NOW, NOW, NOW, NOW - 1, 0, -1, 2n ** 62n - 1n, 2n ** 62n)),
  )
  .map(([value, time]) =>
    message(2, value === null ? [] : fixed64(1, value.padEnd(16, '0')), time === null ? [] : integer(2, time)),
  );

/** Few labels make series that repeat, skip and reorder each other's. The long ones need longer lengths. */
const someLabel = fc.constantFrom(
  ...['a', 'b', 'c'].flatMap((name) => [label(name, '1'), label(name, '2')]),
  label('id', 'k'.repeat(31)),
  label('id', `${'k'.repeat(30)}l`),
  label('id', 'k'.repeat(110)),
  message(1),
  [0x0a, 0x80, 0],
);

const otherField = fc.constantFrom(message(3, label('trace', '1')), message(4, integer(1, 7)), label('late', '1'));

const scrape = fc
  .array(
    fc.tuple(
      fc.array(someLabel, { maxLength: 6 }),
      fc.array(sample, { maxLength: 3 }),
      fc.array(otherField, { maxLength: 1 }),
    ),
    { maxLength: 20 },
  )
  .map((all) => request(...all.map((fields) => message(1, ...fields.flat()))));

function podScrape(series: number): Uint8Array {
  const labelsOf = (i: number): Record<string, string> => ({
    __name__: `http_request_duration_seconds_${Math.floor(i / 12) % 9}_bucket`,
    cluster: 'prod-eu-west-1',
    instance: `10.0.${Math.floor(i / 108)}.7:8080`,
    le: `0.${i % 12}`,
    namespace: 'shop',
    pod: `checkout-7d9f8b6c5-${Math.floor(i / 108) * 7919}`,
  });
  return encode(
    'v1',
    Array.from({ length: series }, (_, i) => ({
      labels: Object.entries(labelsOf(i)).map(([name, value]) => ({ name, value })),
      samples: [{ value: (i * i * 7919) % 1e6, timestampMs: NOW + Math.floor(i / 108) }],
    })),
  );
}

describe('the compact encoding', () => {
  it('restores every byte of series that resemble each other', async () => {
    await fc.assert(fc.property(scrape, expectRoundTrip), { numRuns: testRuns(100) });
  });

  it('restores every byte of requests of both protocols, damaged or not', async () => {
    const intact = fc.tuple(protocol, requestModel).map(([version, model]) => bytesOf(version, model));
    const broken = damaged.map(([, bytes]) => bytes);
    await fc.assert(fc.property(fc.oneof(intact, broken), expectRoundTrip), { numRuns: testRuns(70) });
  });

  it.each<[string, () => Uint8Array]>([
    ['nothing', () => new Uint8Array()],
    ['empty series', () => Buffer.alloc(20_000, Uint8Array.of(0x0a, 0))],
    [
      'a series of 20 KB between two',
      () => request(...[1, 20_000, 1].map((n) => message(1, label('a', 'k'.repeat(n))))),
    ],
    [
      'more labels than it numbers',
      () => {
        const bytes = Buffer.alloc(70_000 * 7, Uint8Array.of(0x0a, 5, 0x0a, 3, 0, 0, 0));
        for (let i = 0; i < 70_000; i++) bytes.writeUIntLE(i, i * 7 + 4, 3);
        return bytes;
      },
    ],
  ])('restores a request of %s', (_, bytes) => {
    expectRoundTrip(bytes());
  });

  it.each([
    { name: 'b', value: '1' },
    { name: 'id', value: 'k'.repeat(110) },
  ])('leaves out the label $name and nothing else', async (omitted) => {
    const usualLabel = someLabel.filter((field) => field[1] !== 0x80);
    const series = fc.tuple(fc.array(usualLabel, { maxLength: 6 }), sample);
    const isKept = (field: readonly number[]): boolean => field.join() !== label(omitted.name, omitted.value).join();
    await fc.assert(
      fc.property(fc.array(series, { maxLength: 20 }), (all) => {
        const sent = request(...all.map(([labels, point]) => message(1, ...labels, point)));
        const wanted = request(...all.map(([labels, point]) => message(1, ...labels.filter(isKept), point)));
        const restored = expectOk(decompress(toCompact(sent, omitted) ?? sent, Infinity)).data;
        expect(Buffer.compare(restored, wanted)).toBe(0);
      }),
      { numRuns: testRuns(50) },
    );
  });

  it('takes less than a quarter of the bytes of snappy for a scrape', () => {
    const data = podScrape(2000);
    expectRoundTrip(data);
    expect(compact(data).length * 4).toBeLessThan(compress(data).length);
  });

  it('reads a value of the first format', () => {
    const stored =
      'rhT/ASi1L/1gygBFCQAUEA4AAAA2AAAAJgAGAAAAQgEAAAUCAQAEAQEDBQAECADvPbz3AeesBPDdB9eKDJyzEb/XF8D3Hp+TJ9yqMPe9OrDICIfTFIDA4oXjaDIKCF9fbmFtZV9fEiZodHRwX3JlcXVlc3RfZHVyYXRpb25fc2Vjb25kc18wX2J1Y2tldBkKB2NsdXN0ZXISDnByb2QtZXUtd2VzdC0xGQoIaW5zdGFuY2USDTEwLjAuMC43OjgwODAJCgJsZRIDMC4wEQoJbmFtZXNwYWNlEgRzaG9wGwoDcG9kEhRjaGVja291dC03ZDlmOGI2YzUtMTIzNDU2Nzg5CgQwLjEwMTFfYnVja2V0EABILCNcoAYCQWGgCCgHCgNFQLlWYUUoQrrVJnUYQcwA7wNAAg==';
    expect(Buffer.compare(expectOk(decompress(Buffer.from(stored, 'base64'), Infinity)).data, podScrape(14))).toBe(0);
  });

  it('keeps lent bytes intact while other values are read and written', () => {
    const data = podScrape(20);
    const other = compact(podScrape(30).subarray(9));
    const result = inflate(compact(data), Infinity, (lent) => {
      inflate(other, Infinity, (nested) => inflate(compact(nested), Infinity, compact));
      return Buffer.compare(lent, data);
    });
    expect(result).toEqual({ ok: true, value: 0 });
  });

  it('becomes a snappy block for sending, and is never taken for one', () => {
    const data = podScrape(20);
    const block = compress(data);
    expect(toSnappy(compact(data), Infinity)).toEqual({ ok: true, value: block });
    expect(expectOk(toSnappy(block, Infinity)).value).toBe(block);
    for (const result of [decompressSnappy(compact(data), Infinity), inflateSnappy(compact(data), Infinity, () => 0)])
      expect(result).toMatchObject({ problem: { code: 'corrupt-snappy' } });
  });
});

describe('a compact value that cannot be trusted', () => {
  const data = podScrape(14);
  const head = (length: number, format = 1): Uint8Array => Uint8Array.of(...varint(length), 0xff, format);
  const frames = compact(data).subarray(head(data.length).length);
  const columns = expectOk(decompressZstd(frames, Infinity)).value;

  it.each<[string, Uint8Array[], string, RegExp]>([
    ['is over the limit', [head(1_000_001), frames], 'too-large', /1000001 bytes/u],
    ['declares too little', [head(data.length - 1), frames], 'corrupt-compact', /columns/u],
    ['declares too much', [head(data.length + 1), frames], 'corrupt-compact', /columns/u],
    [
      'holds far more than it declares',
      [head(100), compressZstd(Buffer.alloc(1e6))],
      'corrupt-compact',
      /more than 324/u,
    ],
    ['is cut', [head(data.length), frames.subarray(0, -1)], 'corrupt-compact', /zstd/u],
    ['has no columns', [head(0), compressZstd(Buffer.alloc(0))], 'corrupt-compact', /columns/u],
    ['has a later format', [head(data.length, 2), frames], 'corrupt-compact', /format 2/u],
  ])('is refused if it %s', (_, parts, code, why) => {
    expect(decompress(Buffer.concat(parts), 1e6)).toEqual({
      ok: false,
      problem: { code, message: expect.stringMatching(why) },
    });
  });

  it('gives the declared length or a problem, whichever byte of its columns is damaged', () => {
    const outcomes = new Set<number | string>();
    for (const [at, byte] of columns.entries()) {
      for (const other of [0, 2, 0xff, byte + 1, byte ^ 0x80]) {
        const value = Buffer.concat([head(data.length), compressZstd(columns.with(at, other))]);
        const result = inflate(value, Infinity, (lent) => lent.length);
        outcomes.add(result.ok ? result.value : result.problem.code);
      }
    }
    expect(outcomes).toEqual(new Set([data.length, 'corrupt-compact']));
    expectRoundTrip(data);
  });
});
