import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { decode, encode, type SeriesInput } from '../../src/index.ts';
import { protocol } from '../arbitraries.ts';
import { expectOk, readBack } from '../oracle.ts';

const text = fc.string({ unit: 'grapheme', minLength: 1 });
const series: fc.Arbitrary<SeriesInput> = fc.record({
  labels: fc.uniqueArray(fc.record({ name: text, value: text }), { selector: ({ name }) => name, maxLength: 6 }),
  samples: fc.array(
    fc.record(
      { value: fc.double(), timestampMs: fc.integer({ min: -(2 ** 52) + 1, max: 2 ** 52 - 1 }), stale: fc.boolean() },
      { requiredKeys: ['value', 'timestampMs'] },
    ),
    { maxLength: 4 },
  ),
});

const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  Buffer.compare(Buffer.from(a.name), Buffer.from(b.name));

describe('encoding', () => {
  it('round-trips with sorted labels and distinguishes stale markers from NaN', async () => {
    await fc.assert(
      fc.property(protocol, fc.array(series, { maxLength: 5 }), (version, input) => {
        expect(expectOk(decode(version, encode(version, input))).series).toEqual(
          input.map(({ labels, samples }) => ({
            labels: labels.toSorted(byName),
            samples: samples.map(({ value, timestampMs, stale = false }) => ({
              value: stale ? NaN : value,
              timestampMs,
              stale,
            })),
            histogramTimestampsMs: [],
          })),
        );
      }),
    );
  });

  it('sorts names by code point, not by UTF-16 unit', () => {
    const labels = ['a', '\uff21', '😀'].map((name) => ({ name, value: 'é' }));
    const body = encode('v1', [{ labels: labels.toReversed(), samples: [{ value: 1, timestampMs: 1 }] }]);
    expect(expectOk(decode('v1', body)).series[0]?.labels).toEqual(labels);
  });

  it('is read by the oracle too', async () => {
    await fc.assert(
      fc.property(protocol, fc.array(series, { maxLength: 5 }), (version, input) => {
        const found = readBack(version, encode(version, input)).series;
        expect(found.map(({ labels }) => labels)).toEqual(
          input.map(({ labels }) => labels.toSorted(byName).map(({ name, value }) => [name, value])),
        );
        expect(found.map(({ samples }) => samples.map(({ timestamp }) => timestamp))).toEqual(
          input.map(({ samples }) => samples.map(({ timestampMs }) => timestampMs)),
        );
      }),
    );
  });
});
