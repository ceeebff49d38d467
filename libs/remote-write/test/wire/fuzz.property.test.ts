import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import { SeriesTable } from '@tandem/prometheus/series';
import * as fc from 'fast-check';

import {
  compress,
  declaredLength,
  decode,
  decompress,
  type ItemView,
  merge,
  type Protocol,
  rewrite,
  scan,
  split,
  splitBySize,
  staleMarkers,
  toCanonical,
  toV1,
  toV2,
  withdrawSeries,
  removeBlanked,
  strip,
} from '../../src/index.ts';
import { damaged, protocol } from '../arbitraries.ts';
import { readBack } from '../oracle.ts';
import { emptyStores } from '../stores.ts';

const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
const LIMIT = 1 << 20;
const LIMITS = { maxLabels: 4, maxNameBytes: 130, maxValueBytes: 130 };

/** Surrounds the input with guard bytes, which must neither change nor affect the result. */
function embed(bytes: Uint8Array, around: number): { readonly data: Uint8Array; readonly untouched: () => boolean } {
  const buffer = new Uint8Array(bytes.length + 64).fill(around);
  buffer.set(bytes, 32);
  return {
    data: buffer.subarray(32, 32 + bytes.length),
    untouched: () => [...buffer.subarray(0, 32), ...buffer.subarray(-32)].every((byte) => byte === around),
  };
}

function results(version: Protocol, bytes: Uint8Array): unknown[] {
  const seen: unknown[] = [];
  const table = new SeriesTable();
  const advance = (high: number, low: number, timestampMs: number, item: ItemView): boolean => {
    seen.push([item.value, item.stale, item.monotonic]);
    return table.advance(high, low, timestampMs);
  };
  const markerOf = (_high: number, low: number): number | undefined => ((low & 1) === 0 ? 1 : undefined);
  return [
    // Only this scan validates histograms, so it is nested to exclude it from the comparison of failures.
    [seen, scan(version, bytes, LABELS, LIMITS)],
    toCanonical(version, bytes, LIMITS),
    staleMarkers(version, bytes, { replicaLabel: '__replica__', markerOf }),
    withdrawSeries(version, bytes, { includes: (_high, low) => (low & 1) === 0, markerMsFor: () => 1 }),
    scan(version, bytes, LABELS),
    decode(version, bytes),
    split(version, bytes, { ...LABELS, partitions: 2 }),
    splitBySize(version, bytes, 50),
    ...(version === 'v2'
      ? [toV1(bytes, () => true), removeBlanked(bytes), merge('v2', [bytes, bytes].map(compress))]
      : []),
    toV2(version, bytes, emptyStores()),
    strip(version, Uint8Array.from(bytes), { exemplars: true, histograms: true, families: true }),
    rewrite(version, bytes, { replicaLabel: '__replica__', series: { advance } }),
  ];
}

describe('damaged requests', () => {
  it('never cause a throw or an out-of-bounds read', async () => {
    await fc.assert(
      fc.property(damaged, ([version, bytes]) => {
        const zeros = embed(bytes, 0);
        const ones = embed(bytes, 0xff);
        expect(results(version, zeros.data)).toEqual(results(version, ones.data));
        expect(zeros.untouched() && ones.untouched()).toBe(true);
      }),
      { numRuns: testRuns(200) },
    );
  });

  it('are accepted by every function if a scan accepts them', async () => {
    await fc.assert(
      fc.property(damaged, ([version, bytes]) => {
        fc.pre(scan(version, bytes, LABELS).ok);
        const failures = results(version, bytes).filter(
          (result) => (result as { ok?: boolean } | undefined)?.ok === false,
        );
        expect(
          failures.filter((failure) => (failure as { problem: { code: string } }).problem.code !== 'too-large'),
        ).toEqual([]);
      }),
      { numRuns: testRuns(80) },
    );
  });

  it('have the same counts in the oracle if a scan accepts them', async () => {
    await fc.assert(
      fc.property(damaged, ([version, bytes]) => {
        const scanned = scan(version, bytes, LABELS, LIMITS);
        if (!scanned.ok) return;
        const { series } = readBack(version, bytes);
        expect(scanned.summary).toMatchObject({
          series: series.length,
          samples: series.reduce((sum, { samples }) => sum + samples.length, 0),
          histograms: series.reduce((sum, { histograms }) => sum + histograms.length, 0),
          exemplars: series.reduce((sum, { exemplars }) => sum + exemplars.length, 0),
        });
      }),
      { numRuns: testRuns(400) },
    );
  });

  it('remain valid after a rewrite if a scan accepts them', async () => {
    await fc.assert(
      fc.property(damaged, ([version, bytes]) => {
        fc.pre(scan(version, bytes, LABELS).ok);
        const rewritten = rewrite(version, bytes, { replicaLabel: '__replica__' });
        const scanned = rewritten.ok && scan(version, rewritten.body, LABELS);
        expect(scanned && scanned.ok && scanned.summary.series).toBe(rewritten.ok && rewritten.keptSeries);
        expect(scanned && scanned.ok && scanned.summary.identity).not.toMatchObject({ replica: expect.any(String) });
      }),
      { numRuns: testRuns(200) },
    );
  });

  it('never cause a throw even if entirely random', async () => {
    await fc.assert(
      fc.property(protocol, fc.uint8Array({ maxLength: 200 }), (version, bytes) => {
        expect(() => results(version, bytes)).not.toThrow();
      }),
      { numRuns: testRuns(400) },
    );
  });
});

describe('damaged snappy blocks', () => {
  const block = fc
    .tuple(
      fc.array(fc.string({ maxLength: 20 })),
      fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 }),
      fc.nat(),
    )
    .map(([texts, damages, cut]) => {
      const bytes = Uint8Array.from(compress(Buffer.from(texts.join('').repeat(3))));
      for (const [where, byte] of damages) bytes[where % bytes.length] = byte;
      return cut % 3 === 0 ? bytes.subarray(0, cut % (bytes.length + 1)) : bytes;
    });

  it('decode to their declared length or are rejected', async () => {
    await fc.assert(
      fc.property(block, (bytes) => {
        const result = decompress(bytes, LIMIT);
        const length = declaredLength(bytes);
        expect(result.ok ? result.data.length : length).toBe(length);
        // The damage can give a block the marker of the compact encoding.
        const codes = ['corrupt-snappy', 'corrupt-compact', 'too-large', 'framed-snappy'];
        expect(result.ok || codes.includes(result.problem.code)).toBe(true);
      }),
      { numRuns: testRuns(400) },
    );
  });
});
