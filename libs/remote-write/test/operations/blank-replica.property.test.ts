import { describe, expect, it } from '@jest/globals';
import { SeriesTable } from '@tandem/prometheus/series';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { compress, decode, decompress, inflate, observe, rewrite, toV1 } from '../../src/index.ts';
import { patchBlock } from '../../src/snappy/patch-block.ts';
import { bytesOf, type Pair, request, type RequestModel } from '../arbitraries.ts';
import { expectOk, readBack, rewrittenBlock } from '../oracle.ts';

const REPLICA = '__replica__';
const MAX_BYTES = 2 ** 20;

/** Returns the body and counts of a 2.0 request as dedup writes it. */
function blank(bytes: Uint8Array, series = new SeriesTable()): ReturnType<typeof rewrittenBlock> {
  return rewrittenBlock('v2', bytes, { replicaLabel: REPLICA, series });
}

const hasBlank = (body: Uint8Array): boolean =>
  readBack('v2', body).series.some(({ labels }) => labels.some(([name]) => name === REPLICA));

const hasValue = ([, value]: Pair): boolean => value !== '';

/** Removes empty labels, which are equivalent to missing ones. */
function withoutEmpty({ series, families }: RequestModel): RequestModel {
  const some = series.map((one) => ({
    ...one,
    labels: one.labels.filter(hasValue),
    exemplars: one.exemplars.map((exemplar) => ({ ...exemplar, labels: exemplar.labels.filter(hasValue) })),
  }));
  return { series: some, families };
}

const replica = fc.oneof(
  fc.constantFrom('r', 'r1', 'prometheus-k8s-0', 'a', 'job'),
  fc.string({ minLength: 1, maxLength: 140 }),
);

/** Generates single-replica requests, as dedup receives them. */
const ofOneReplica = fc.tuple(request, replica).map(([{ series, families }, value]) => ({
  series: series.map((one) => ({
    ...one,
    labels: [...one.labels.filter(([name]) => name !== REPLICA), [REPLICA, value] as const],
  })),
  families,
}));

/** Mimics a scrape, with unique series that each have one sample newer than the previous request. */
const asScraped = ({ series, families }: RequestModel, index: number): RequestModel => ({
  series: series.map((one, place) => ({
    ...one,
    labels: [...one.labels.filter(([name]) => name !== 'place'), ['place', `${place}th`] as const],
    samples: [{ value: 1, timestamp: 1000 + index, startTimestamp: 0 }],
    histograms: [],
  })),
  families,
});

const fingerprints = (bytes: Uint8Array, replicaLabel: string | null): readonly string[] => {
  const seen: string[] = [];
  const series = { advance: (high: number, low: number, time: number) => seen.push(`${high} ${low} ${time}`) > 0 };
  expectOk(observe('v2', bytes, { replicaLabel, series }));
  return seen;
};

describe('blanking the replica label', () => {
  it('is equivalent to removing it, according to the oracle', async () => {
    let blanked = 0;
    await fc.assert(
      fc.property(fc.array(ofOneReplica, { minLength: 1, maxLength: 3 }), fc.boolean(), (generated, scraped) => {
        const models = scraped ? generated.map(asScraped) : generated;
        const some = new SeriesTable();
        const others = new SeriesTable();
        for (const model of models) {
          const bytes = bytesOf('v2', model);
          const quick = blank(bytes, some);
          const plain = expectOk(rewrite('v2', bytes, { replicaLabel: REPLICA, series: others }));
          if (hasBlank(quick.body)) blanked++;
          expect(withoutEmpty(readBack('v2', quick.body))).toEqual(withoutEmpty(readBack('v2', plain.body)));
          expect(plain).toMatchObject(quick.counts);
          expect(fingerprints(quick.body, null)).toEqual(fingerprints(plain.body, null));
          expect(toV1(quick.body)).toEqual(expectOk(toV1(plain.body)));
          expect(decode('v2', quick.body)).toEqual(decode('v2', plain.body));
        }
      }),
      { numRuns: testRuns(100) },
    );
    expect(blanked).toBeGreaterThan(10);
  });

  const sample = { value: 1, timestamp: 5, startTimestamp: 0 };
  const one = (labels: readonly Pair[]): RequestModel['series'][number] => ({
    labels,
    samples: [sample],
    histograms: [],
    exemplars: [],
    metadata: undefined,
  });
  const isBlanked = (...series: RequestModel['series']): boolean =>
    hasBlank(blank(bytesOf('v2', { series, families: [] })).body);

  it.each(['a', 'ab', 'prometheus-k8s-0', 'x'.repeat(127)])('preserves the request length: %s', (value) => {
    const bytes = bytesOf('v2', {
      series: [
        one([
          ['__name__', 'm'],
          [REPLICA, value],
        ]),
      ],
      families: [],
    });
    const { counts, body } = blank(bytes);
    expect(counts).toMatchObject({ keptSamples: 1, droppedSamples: 0 });
    expect(body).toHaveLength(bytes.length);
    expect(readBack('v2', body).series[0]?.labels).toEqual([
      ['__name__', 'm'],
      [REPLICA, ''],
    ]);
  });

  it('falls back to removal if the symbol has another use', () => {
    const labels: readonly Pair[] = [
      ['__name__', 'm'],
      [REPLICA, 'a'],
    ];
    expect(isBlanked(one(labels))).toBe(true);
    expect(isBlanked(one([...labels, ['pod', 'a']]))).toBe(false);
    expect(isBlanked(one([...labels, ['a', 'b']]))).toBe(false);
    expect(isBlanked(one(labels), one([[REPLICA, 'b']]))).toBe(false);
    expect(isBlanked({ ...one(labels), metadata: { type: 1, help: 'a', unit: '' } })).toBe(false);
    expect(isBlanked({ ...one(labels), metadata: { type: 1, help: '', unit: 'a' } })).toBe(false);
    const exemplar = { labels: [['trace', 'a']] as const, value: 1, timestamp: 5 };
    expect(isBlanked({ ...one(labels), exemplars: [exemplar] })).toBe(false);
  });

  it('falls back to removal if a series has only labels or a sample is dropped', () => {
    const labels: readonly Pair[] = [
      ['__name__', 'm'],
      [REPLICA, 'a'],
    ];
    expect(isBlanked(one(labels), { ...one([['x', 'y']]), samples: [] })).toBe(false);
    expect(isBlanked(one(labels), one(labels))).toBe(false);
  });
});

describe('a patched block', () => {
  /** Repeated words produce copies of all lengths, including chained and overlapping ones. */
  const repetitive = fc
    .array(fc.oneof(fc.constantFrom('abcd', 'abcdefgh', 'xyz0', 'a'.repeat(90)), fc.string({ maxLength: 90 })), {
      minLength: 1,
      maxLength: 60,
    })
    .map((words) => Buffer.from(words.join('') + 'end'));

  it('decompresses to the changed bytes, wherever the change is', async () => {
    await fc.assert(
      fc.property(repetitive, fc.nat(), fc.integer({ min: 1, max: 5 }), (bytes, where, length) => {
        const from = where % bytes.length;
        const to = Math.min(bytes.length, from + length);
        const block = compress(bytes);
        const expected = Buffer.from(bytes).fill('!', from, to);
        const { value } = expectOk(
          inflate(block, MAX_BYTES, (data) => patchBlock(block, data.fill(33, from, to), { from, to })),
        );
        expect(expectOk(decompress(value, MAX_BYTES)).data).toEqual(expected);
      }),
      { numRuns: testRuns(350) },
    );
  });

  it('is recompressed if too many copies refer to the first bytes', () => {
    // The block is built by hand, because an encoder would copy from the nearest match instead of the start.
    const parts = [0x80 | (6000 & 0x7f), 6000 >> 7, 7 << 2, ...Buffer.from('beginend')];
    for (let written = 8; written < 6000; written += 8) parts.push(((8 - 1) << 2) | 2, written & 0xff, written >> 8);
    const block = Uint8Array.from(parts);
    const { value } = expectOk(
      inflate(block, MAX_BYTES, (data) => patchBlock(block, data.fill(33, 0, 1), { from: 0, to: 1 })),
    );
    const expected = Buffer.from('beginend'.repeat(750)).fill('!', 0, 1);
    expect(expectOk(decompress(value, MAX_BYTES)).data).toEqual(expected);
  });
});
