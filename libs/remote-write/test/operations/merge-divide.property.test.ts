import { expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import {
  compress,
  decompress,
  type DivideResult,
  encode,
  halveBySeries,
  halveByTime,
  merge,
  type Protocol,
  shardBySeries,
} from '../../src/index.ts';
import { literalBlock } from '../../src/snappy/literal-block.ts';
import { bytesOf, protocol, request, type RequestModel } from '../arbitraries.ts';
import { expectOk, readBack, timesOf } from '../oracle.ts';

function expectToMerge(version: Protocol, bodies: readonly Uint8Array[]): void {
  const { block } = expectOk(merge(version, bodies.map(compress)));
  const models = bodies.map((body) => readBack(version, body));
  expect(readBack(version, expectOk(decompress(block, Infinity)).data)).toEqual({
    series: models.flatMap(({ series }) => series),
    families: models.flatMap(({ families }) => families),
  });
}

/** Lists every sample, histogram, exemplar and family. */
function contentOf({ series, families }: RequestModel): string[] {
  const items = series.flatMap(({ samples, histograms, exemplars, ...rest }) =>
    [...samples, ...histograms, ...exemplars].map((item) => [rest, item]),
  );
  return [...items, ...families].map((item) => JSON.stringify(item));
}

function partsOf(version: Protocol, data: Uint8Array, result: DivideResult): RequestModel[] {
  const { parts } = expectOk(result);
  const models = parts.map((part) => readBack(version, part.data));
  expect(parts.map(({ samples }) => samples)).toEqual(models.map(({ series }) => series.flatMap(timesOf).length));
  if (parts.length === 0) return [];
  expect(models.flatMap(contentOf).sort()).toEqual(contentOf(readBack(version, data)).sort());
  return models;
}

it('merges requests without changing their series or metadata', async () => {
  await fc.assert(
    fc.property(protocol, fc.array(request, { minLength: 1, maxLength: 4 }), (version, models) => {
      expectToMerge(
        version,
        models.map((model) => bytesOf(version, model)),
      );
    }),
    { numRuns: testRuns(15) },
  );
});

it('merges 2.0 requests whose references and lengths outgrow one byte', () => {
  const labels = (prefix: string) =>
    Array.from({ length: 55 }, (_, i) => ({ name: `${prefix}${i}`, value: `é${prefix}${i}` }));
  const samples = [{ value: 1, timestampMs: 1 }];
  const bodies = [['a'], ['b'], ['c', 'a', 'd']].map((prefixes) =>
    encode(
      'v2',
      prefixes.map((prefix) => ({ labels: labels(prefix), samples })),
    ),
  );
  expectToMerge('v2', bodies);
});

function requestWith(values: readonly string[]): Uint8Array {
  const labels = values.map((value) => ({ name: `n${value}`, value }));
  return encode('v2', [{ labels, samples: [{ value: 1, timestampMs: 1 }] }]);
}

it('merges 2.0 requests with three-byte references and more symbols than its hash table holds', () => {
  const values = Array.from({ length: 9000 }, (_, i) => i.toString(36));
  expectToMerge('v2', [requestWith(values), requestWith(['a', 'other'])]);
});

it('merges 2.0 requests that are too large for the reused memory', () => {
  expectToMerge('v2', [requestWith(['a']), requestWith(['b'.repeat(4_000_000)])]);
});

it('writes a symbol once if several requests have it', () => {
  const blocks = [['shared'], ['a', 'shared']].map((values) => compress(requestWith(values)));
  const { data } = expectOk(decompress(expectOk(merge('v2', blocks)).block, Infinity));
  expect(
    Buffer.from(data)
      .toString('latin1')
      .match(/nshared/g),
  ).toHaveLength(1);
});

it('does not resolve a dangling reference with the symbols of another request', () => {
  const dangling = Uint8Array.of(0x22, 0, 0x2a, 4, 0x0a, 2, 1, 2);
  expect(merge('v2', [requestWith(['a']), dangling].map(compress))).toMatchObject({
    problem: { code: 'invalid-symbols' },
  });
});

it('compresses literal blocks, alone or merged', async () => {
  await fc.assert(
    fc.property(fc.array(request, { minLength: 1, maxLength: 2 }), (models) => {
      const bodies = models.map((model) => bytesOf('v2', model));
      const merged = (pack: typeof compress) =>
        Buffer.from(expectOk(merge('v2', bodies.map(pack))).block).toString('hex');
      expect(merged(literalBlock)).toBe(merged(compress));
    }),
    { numRuns: testRuns(10) },
  );
});

it.each(['v1', 'v2'] as const)('does not merge a %s block without a length', (version) => {
  expect(merge(version, [Uint8Array.of(0), Uint8Array.of(0x80)])).toMatchObject({
    problem: { code: 'corrupt-snappy' },
  });
});

it('shards and halves a request without losing anything or separating a series', async () => {
  await fc.assert(
    fc.property(protocol, request, (version, model) => {
      const data = bytesOf(version, { ...model, series: [...model.series, ...model.series] });
      for (const result of [shardBySeries(version, data, 4), halveBySeries(version, data)]) {
        const names = partsOf(version, data, result).flatMap(({ series }) => [
          ...new Set(series.map(({ labels }) => JSON.stringify(labels))),
        ]);
        expect(new Set(names).size).toBe(names.length);
      }
    }),
    { numRuns: testRuns(15) },
  );
});

it('halves a request by time without losing anything', async () => {
  await fc.assert(
    fc.property(protocol, request, (version, model) => {
      const data = bytesOf(version, model);
      const halves = partsOf(version, data, halveByTime(version, data));
      const [earlier = [], later = []] = halves.map(({ series }) => series.flatMap(timesOf));
      expect(halves).toHaveLength(model.series.flatMap(timesOf).length < 2 ? 0 : 2);
      expect(Math.max(...earlier)).toBeLessThanOrEqual(Math.min(...later));
    }),
    { numRuns: testRuns(15) },
  );
});
