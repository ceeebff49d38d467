import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';

import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import {
  compress,
  compressAs,
  decode,
  type Encoding,
  encodingOf,
  inflate,
  type Protocol,
  rewrite,
  rewriteBlock,
  SampleIndexFilter,
  scan,
  type SeriesTracker,
} from '../../src/index.ts';
import { bytesOf, damaged, type Pair, type SeriesModel } from '../arbitraries.ts';
import { integer, message, request, text, varint } from '../bytes.ts';
import { expectOk, inflated, rewrittenBlock } from '../oracle.ts';

// A tracker without `advanceAll` keeps `rewrite` off the fast paths, which makes it their oracle.
const REPLICA = '__replica__';
const NOW = 1_800_000_000_000;

const USUAL: readonly Pair[] = [
  ['__name__', 'http_requests_total'],
  [REPLICA, 'prometheus-0'],
  ['cluster', 'eu'],
  ['id', '/kubepods'.repeat(20)],
  ['le', '0.5'],
  ['pod', 'checkout-7d9f8b6c5-x2k9p'],
  ['pod_ip', '10.0.0.1'],
];
const NAMES = [...USUAL.map(([name]) => name), '', 'a', 'zone', 'é', 'z'.repeat(128)];
const VALUES = ['', '1', '0.25', 'prometheus-1', 'http_requests_seconds', 'cart-7d9f8b6c5-x2k9p', 'ab'.repeat(300)];

const sample = fc.record({
  value: fc.constantFrom(0, 1, 1, 1, 257, Math.PI),
  timestamp: fc.oneof({ weight: 6, arbitrary: fc.constant(NOW) }, fc.constantFrom(NOW + 1, 5)),
  startTimestamp: fc.constantFrom(0, 0, NOW - 9),
});
const HISTOGRAM = { countInt: 1, sum: 1, schema: 0, positiveSpans: [], positiveDeltas: [], startTimestamp: 0 };

const rarely = <T>(usual: fc.Arbitrary<T>, ...others: T[]): fc.Arbitrary<T> =>
  fc.oneof({ weight: 15, arbitrary: usual }, fc.constantFrom(...others));

/** Replaces, inserts or removes labels. A new label without a name of its own takes that of the one in its place. */
const edit = fc.record({
  at: fc.nat(USUAL.length),
  removed: rarely(fc.constant(1), 0, 2),
  added: rarely(fc.constant(1), 0, 2).chain((length) =>
    fc.array(fc.tuple(rarely<string | undefined>(fc.constant(undefined), ...NAMES), fc.constantFrom(...VALUES)), {
      minLength: length,
      maxLength: length,
    }),
  ),
});

const step = fc.record({
  edits: fc.array(edit, { maxLength: 3 }),
  samples: fc.tuple(rarely(fc.constant(1), 0, 2), sample).map(([length, one]) => Array.from({ length }, () => one)),
  histograms: rarely<SeriesModel['histograms']>(fc.constant([]), [{ ...HISTOGRAM, timestamp: NOW + 2 }]),
  exemplars: rarely<SeriesModel['exemplars']>(fc.constant([]), [{ labels: [['t', '1']], value: 1, timestamp: NOW }]),
  metadata: fc.constantFrom(
    undefined,
    { type: 1, help: '', unit: '' },
    { type: 2, help: 'Help', unit: 'prometheus-0' },
  ),
});

/** Generates series that each differ from the previous one in a few labels, and rarely in the replica label. */
const scrape = fc
  .tuple(fc.array(step, { minLength: 1, maxLength: 25, size: 'max' }), rarely(fc.constant(true), false))
  .map(([steps, isReplicaSpared]): SeriesModel[] => {
    let labels = USUAL;
    return steps.map(({ edits, ...rest }) => {
      for (const { at, removed, added } of edits) {
        const pairs = added.map(([name, value]): Pair => [name ?? labels[at]?.[0] ?? 'z', value]);
        const touched = [...labels.slice(at, at + removed), ...pairs];
        if (!isReplicaSpared || touched.every(([name]) => name !== REPLICA))
          labels = labels.toSpliced(at, removed, ...pairs);
      }
      return { labels, ...rest };
    });
  });

/** Notes every sample and drops the one with the given number. */
function tracker(seen: string[], isBatched: boolean, dropped: number): SeriesTracker {
  const advance = (high: number, low: number, timeMs: number): boolean =>
    seen.push(`${high} ${low} ${timeMs}`) !== dropped;
  if (!isBatched) return { advance };
  return {
    advance,
    advanceAll: ({ words, doubles, from, length }, drop) => {
      for (let i = from; i < from + length; i++)
        if (!advance(words[i * 4] ?? 0, words[i * 4 + 1] ?? 0, doubles[i * 2 + 1] ?? 0)) drop(i - from);
    },
  };
}

/** Jest compares texts at once, but buffers byte by byte. */
function hexOf(data: Uint8Array): string {
  return Buffer.from(data).toString('hex');
}

/** Returns whether a fast path wrote the block. It runs thousands of times, and `assert` is cheaper than `expect`. */
function expectAgreement(protocol: Protocol, bytes: Uint8Array, dropped = 0): boolean {
  const quickSeen: string[] = [];
  const plainSeen: string[] = [];
  const input = compress(bytes);
  const { value: quick } = expectOk(
    inflate(input, Infinity, (data) =>
      rewriteBlock(protocol, input, data, { replicaLabel: REPLICA, series: tracker(quickSeen, true, dropped) }),
    ),
  );
  const plain = rewrite(protocol, bytes.slice(), { replicaLabel: REPLICA, series: tracker(plainSeen, false, dropped) });
  assert.deepEqual(quick.ok || quick.problem, plain.ok || plain.problem);
  if (!quick.ok || !plain.ok) return false;
  const { block, ...counts } = quick;
  const body = block === undefined ? new Uint8Array() : inflated(block);
  const contentOf = (data: Uint8Array): string =>
    protocol === 'v1' ? hexOf(data) : JSON.stringify(decode(protocol, data));
  // Blanking can hide a replica name that is not UTF-8.
  const isComparable = protocol === 'v1' || decode(protocol, plain.body).ok;
  if (isComparable) assert.equal(contentOf(body), contentOf(plain.body));
  assert.equal(quickSeen.join(), plainSeen.join());
  expect(plain).toMatchObject(counts);
  return block !== undefined && Buffer.compare(block, compress(plain.body)) !== 0;
}

function longScrape(labelsOf: (index: number) => readonly Pair[], length: number): SeriesModel[] {
  return Array.from({ length }, (_, i) => ({
    labels: labelsOf(i),
    samples: [{ value: i % 5 === 0 ? 0 : Math.sqrt(i), timestamp: NOW + Math.floor(i / 700), startTimestamp: 0 }],
    histograms: [],
    exemplars: [],
    metadata: undefined,
  }));
}

/** Returns a 1.0 request whose series have 8,000 bytes of noise each. */
function incompressible(length: number): Uint8Array {
  const noise = (i: number): string => createHash('shake256', { outputLength: 6000 }).update(`${i}`).digest('base64');
  return bytesOf('v1', { series: longScrape((i) => USUAL.with(3, ['id', noise(i)]), length), families: [] });
}

describe.each(['v1', 'v2'] as const)('rewriting a %s block', (protocol) => {
  const bodyOf = (series: readonly SeriesModel[]): Uint8Array => bytesOf(protocol, { series, families: [] });

  it('gives the fingerprints and the request that the parser gives', async () => {
    let fast = 0;
    await fc.assert(
      fc.property(scrape, rarely(fc.constant(0), 1, 7), (series, dropped) => {
        if (expectAgreement(protocol, bodyOf(series), dropped)) fast++;
      }),
      // Only about one 2.0 request in twelve takes the fast path.
      { numRuns: testRuns(protocol === 'v2' ? 300 : 150) },
    );
    expect(fast).toBeGreaterThan(15);
  });

  it('keeps the same samples by index as the parser', async () => {
    const indexes = fc.uniqueArray(fc.nat(30), { maxLength: 30 }).map((list) => list.sort((a, b) => a - b));
    const label = rarely<string | null>(fc.constant(REPLICA), null, 'absent');
    await fc.assert(
      fc.property(scrape, indexes, fc.boolean(), fc.boolean(), label, (series, at, keep, onlyKept, replicaLabel) => {
        const options = () => ({ replicaLabel, onlyKept, series: new SampleIndexFilter(keep, at) });
        const input = compress(bodyOf(series));
        const { value } = expectOk(inflate(input, Infinity, (data) => rewriteBlock(protocol, input, data, options())));
        const { block, ...counts } = expectOk(value);
        const plain = expectOk(rewrite(protocol, bodyOf(series), options()));
        expect(block === undefined ? '' : hexOf(inflated(block))).toBe(hexOf(plain.body));
        expect(plain).toMatchObject(counts);
      }),
      { numRuns: testRuns(protocol === 'v1' ? 200 : 20) },
    );
  });

  it('gives a compact value the same bytes as a snappy block, and keeps it compact', async () => {
    await fc.assert(
      fc.property(scrape, rarely(fc.constant(0), 1, 7), (series, dropped) => {
        const outcomeIn = (encoding: Encoding): object => {
          const seen: string[] = [];
          const input = compressAs(encoding, bodyOf(series));
          const options = { replicaLabel: REPLICA, series: tracker(seen, true, dropped) };
          const { value } = expectOk(inflate(input, Infinity, (data) => rewriteBlock(protocol, input, data, options)));
          if (!value.ok || value.block === undefined) return value;
          expect(encodingOf(value.block)).toBe(encoding);
          return { ...value, seen: seen.join(), block: hexOf(inflated(value.block)) };
        };
        expect(outcomeIn('compact')).toEqual(outcomeIn('snappy'));
      }),
      { numRuns: testRuns(40) },
    );
  });

  it('agrees with the parser whichever byte is damaged or missing', () => {
    const body = bodyOf(longScrape((i) => USUAL.with(3, ['id', `/${'k'.repeat(i === 1 ? 130 : i)}`]), 3));
    for (const [at, byte] of body.entries()) {
      expectAgreement(protocol, body.subarray(0, at));
      for (const other of [0, byte - 1, byte + 1, byte ^ 0x80]) expectAgreement(protocol, body.with(at, other));
    }
  });

  it.each<[string, (index: number) => readonly Pair[]]>([
    ['the same labels', () => USUAL],
    ['labels that return after more than 64 KiB', (i) => USUAL.with(5, ['pod', `checkout-${(i * 7919) % 997}-x2k9p`])],
    ['40 labels', (i) => [...USUAL, ...Array.from({ length: 33 }, (_, n): Pair => [`z${n}`, `${n === 9 ? i : n}`])]],
  ])('keeps to the fast path over several batches of series with %s', (_, labelsOf) => {
    const body = bodyOf(longScrape(labelsOf, 2100));
    expect(expectAgreement(protocol, body)).toBe(true);
    expectAgreement(protocol, body, 1500);
  });

  it('takes series that are too long for the fast path', () => {
    expectAgreement(protocol, bodyOf(longScrape((i) => USUAL.with(3, ['id', 'k'.repeat(16_150 + i * 10)]), 30)));
  });
});

describe('rewriting a block', () => {
  it('agrees with the parser on damaged requests of any layout', async () => {
    await fc.assert(
      fc.property(damaged, fc.nat(3), ([protocol, bytes], dropped) => void expectAgreement(protocol, bytes, dropped)),
      { numRuns: testRuns(150) },
    );
  });

  it('keeps a 1.0 label with an explicitly empty value out of the fingerprint', () => {
    const labels = USUAL.with(4, ['le', '']).map(([name, value]) => message(1, text(1, name), text(2, value)));
    const series = message(1, ...labels, message(2, integer(2, NOW)));
    expect(expectAgreement('v1', request(series, series))).toBe(true);
  });

  it('leaves the rest of a 1.0 request to the parser once the block has 2 MiB', () => {
    expect(expectAgreement('v1', incompressible(300))).toBe(false);
  });

  it('keeps a 1.0 request intact that repeats one series for 28 MiB', () => {
    const head = incompressible(255);
    const one = incompressible(1);
    const tail = incompressible(3);
    const bodyOf = (first: Uint8Array, repeated: Uint8Array, last: Uint8Array): Buffer =>
      Buffer.concat([first, ...Array<Uint8Array>(3600).fill(repeated), last]);
    const stripped = (part: Uint8Array): Uint8Array =>
      expectOk(rewrite('v1', Uint8Array.from(part), { replicaLabel: REPLICA })).body;
    const { body } = rewrittenBlock('v1', bodyOf(head, one, tail), { replicaLabel: REPLICA });
    expect(bodyOf(stripped(head), stripped(one), stripped(tail)).equals(body)).toBe(true);
  });

  it('takes a 2.0 request that ingest accepts, although its long labels keep evicting each other', () => {
    // With 210 symbols, the labels (5, 9) and (14, 208) share their slots in `packed-refs.as` and `label-pairs.as`.
    const names = Array.from({ length: 208 }, (_, i) => `s${100 + i}`);
    const texts = ['', '__name__', ...names].with(9, 'a'.repeat(90_000)).with(208, 'b'.repeat(90_000));
    const symbols = texts.map((symbol) => text(4, symbol));
    const seriesOf = (...references: number[]): number[] =>
      message(5, message(1, ...[1, 2, ...references].map(varint)), message(2, integer(2, NOW)));
    const fillers = Array.from({ length: 1900 }, (_, i) => seriesOf(10 + (i % 10), 10 + Math.floor(i / 10)));
    const body = request(...symbols, ...fillers, ...Array<number[]>(2000).fill(seriesOf(5, 9, 14, 208)));
    const limits = { maxLabels: 9, maxNameBytes: 99, maxValueBytes: 90_000, maxExpandedBytes: 2 ** 30 };
    expect(scan('v2', body, { clusterLabel: 'cluster', replicaLabel: REPLICA }, limits)).toMatchObject({
      summary: { suspectSeries: 0 },
    });
    expect(rewrittenBlock('v2', body, { replicaLabel: REPLICA }).counts.keptSamples).toBe(3900);
  });

  it('uses a real compressor for 1.0 series with many samples', () => {
    const samples = Array.from({ length: 200 }, (_, i) => ({ value: 1, timestamp: NOW + i * i, startTimestamp: 0 }));
    const series = longScrape((i) => USUAL.with(4, ['le', `${i}`]), 20).map((one, i) => ({
      ...one,
      samples: samples.slice(i, 150 + 2 * i),
    }));
    expect(expectAgreement('v1', bytesOf('v1', { series, families: [] }))).toBe(false);
  });
});
