import { describe, expect, it } from '@jest/globals';
import { isStaleAt, SeriesTable } from '@tandem/prometheus/series';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { encode, observe, type Protocol, rewrite, type SeriesTracker } from '../../src/index.ts';
import { bytesOf, damaged, protocol, request } from '../arbitraries.ts';
import { expectOk } from '../oracle.ts';

const NOW = 1_764_000_000_000;

/** Drops some samples deterministically, like a table that has already seen them. */
const table = (step: number): Pick<SeriesTracker, 'advance'> => {
  const series = new SeriesTable();
  return {
    advance: (high, low, timestampMs) => (low + timestampMs) % step !== 0 && series.advance(high, low, timestampMs),
  };
};

/** `each` and `listed` wrap the same tracker in the per-sample and batch interfaces. */
function each(step: number): SeriesTracker {
  const series = table(step);
  return { advance: (...sample) => series.advance(...sample) };
}

function listed(step: number): SeriesTracker {
  const one = each(step);
  const view = {} as Parameters<SeriesTracker['advance']>[3];
  return {
    ...one,
    advanceAll: ({ words, doubles, from, length }, drop) => {
      for (let i = from; i < from + length; i++) {
        if (!one.advance(words[i * 4] ?? 0, words[i * 4 + 1] ?? 0, doubles[i * 2 + 1] ?? 0, view)) drop(i - from);
      }
    },
  };
}

const options = fc.record({
  replicaLabel: fc.constantFrom('__replica__', 'cluster', null),
  onlyKept: fc.boolean(),
  step: fc.constantFrom(1, 2, 3, 1e9),
});

interface Options {
  readonly replicaLabel: string | null;
  readonly onlyKept: boolean;
  readonly step: number;
}

function rewritten(
  version: Protocol,
  bytes: Uint8Array,
  { step, ...how }: Options,
  series: (step: number) => SeriesTracker,
): unknown {
  const result = rewrite(version, bytes.slice(), { ...how, series: series(step) });
  return result.ok ? { ...result, body: Buffer.from(result.body).toString('hex') } : result;
}

/** Returns the values that a batch tracker is given, sorted, because floats and histograms may come in either order. */
function valuesOf(version: Protocol, bytes: Uint8Array): readonly string[] {
  const values: string[] = [];
  const advanceAll: SeriesTracker['advanceAll'] = ({ words, doubles, length, valuesFrom }) => {
    for (let i = valuesFrom; i < valuesFrom + length; i++) values.push(isStaleAt(words, i) ? 'stale' : `${doubles[i]}`);
  };
  expectOk(observe(version, bytes, { replicaLabel: '__replica__', series: { advance: () => true, advanceAll } }));
  return values.toSorted();
}

describe('a batch tracker', () => {
  it("is given each float's value and each histogram's count", async () => {
    await fc.assert(
      fc.property(protocol, request, (version, model) => {
        const sent = model.series.flatMap(({ samples, histograms }) => [
          ...samples.map(({ value }) => `${value}`),
          ...histograms.map(({ countInt }) => `${countInt}`),
        ]);
        expect(valuesOf(version, bytesOf(version, model))).toEqual(sent.toSorted());
      }),
    );
  });

  it.each<Protocol>(['v1', 'v2'])('can tell a stale marker from NaN in a %s request', (version) => {
    const samples = [
      { value: NaN, timestampMs: NOW },
      { value: NaN, timestampMs: NOW + 1, stale: true },
    ];
    const bytes = encode(version, [{ labels: [{ name: '__name__', value: 'load' }], samples }]);
    expect(valuesOf(version, bytes)).toEqual(['NaN', 'stale']);
  });

  it('produces the same bytes as a per-sample tracker', async () => {
    await fc.assert(
      fc.property(protocol, request, options, (version, model, how) => {
        const bytes = bytesOf(version, model);
        expect(rewritten(version, bytes, how, listed)).toEqual(rewritten(version, bytes, how, each));
      }),
      { numRuns: testRuns(100) },
    );
  });

  it('produces the same result or problem for a damaged request', async () => {
    await fc.assert(
      fc.property(damaged, options, ([version, bytes], how) => {
        expect(rewritten(version, bytes, how, listed)).toEqual(rewritten(version, bytes, how, each));
      }),
      { numRuns: testRuns(170) },
    );
  });

  it('sees the same samples in the same order', async () => {
    await fc.assert(
      fc.property(damaged, ([version, bytes]) => {
        const seen = (of: (note: SeriesTracker['advance']) => SeriesTracker): unknown => {
          const samples: unknown[] = [];
          const tracker = of((high, low, timestampMs) => samples.push([high, low, timestampMs]) > 0);
          const result = observe(version, bytes.slice(), { replicaLabel: '__replica__', series: tracker });
          return result.ok ? { result, samples } : result;
        };
        const asLists = (advance: SeriesTracker['advance']): SeriesTracker => ({
          advance,
          advanceAll: ({ words, doubles, from, length }) => {
            for (let i = from; i < from + length; i++) {
              advance(words[i * 4] ?? 0, words[i * 4 + 1] ?? 0, doubles[i * 2 + 1] ?? 0, {} as never);
            }
          },
        });
        expect(seen(asLists)).toEqual(seen((advance) => ({ advance })));
      }),
      { numRuns: testRuns(100) },
    );
  });

  it.each<Protocol>(['v1', 'v2'])('sees all of a %s request that spans several batches', (version) => {
    const samplesOf = (series: number): number => (series % 97 === 0 ? 2000 : series % 3);
    const input = Array.from({ length: 2000 }, (_, i) => ({
      labels: [
        { name: '__name__', value: `metric_${i % 7}` },
        { name: '__replica__', value: 'a' },
        { name: 'pod', value: `pod-${i}` },
      ],
      samples: Array.from({ length: samplesOf(i) }, (_none, n) => ({ value: n, timestampMs: NOW + n })),
    }));
    const bytes = encode(version, input);
    for (const step of [1e9, 5]) {
      const how = { replicaLabel: '__replica__', onlyKept: false, step };
      expect(rewritten(version, bytes, how, listed)).toEqual(rewritten(version, bytes, how, each));
    }
    const series = new SeriesTable();
    expect(expectOk(rewrite(version, bytes.slice(), { replicaLabel: '__replica__', series })).droppedSamples).toBe(0);
    expect(expectOk(rewrite(version, bytes.slice(), { replicaLabel: '__replica__', series })).keptSamples).toBe(0);
  });
});
