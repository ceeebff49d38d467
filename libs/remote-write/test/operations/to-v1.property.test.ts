import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';

import { toV1 } from '../../src/index.ts';
import { bytesOf, type Pair, request, type SeriesModel } from '../arbitraries.ts';
import { integer, message, request as requestOf, text } from '../bytes.ts';
import { prometheus as v1 } from '../generated/remote-write-v1.js';
import { expectOk, readBack, timesOf } from '../oracle.ts';

const CUSTOM_BUCKETS = -53;

const hasValue = ([, value]: Pair): boolean => value !== '';

/** Returns the parts of a series that 1.0 can carry, without empty labels. */
function inV1(series: SeriesModel): SeriesModel {
  return {
    ...series,
    labels: series.labels.filter(hasValue),
    exemplars: series.exemplars.map((exemplar) => ({ ...exemplar, labels: exemplar.labels.filter(hasValue) })),
    metadata: undefined,
    samples: series.samples.map((sample) => ({ ...sample, startTimestamp: 0 })),
    histograms: series.histograms
      .filter(({ schema }) => schema !== CUSTOM_BUCKETS)
      .map((histogram) => ({ ...histogram, startTimestamp: 0 })),
  };
}

describe('converting 2.0 to 1.0', () => {
  it('fails if a small request would expand too much', () => {
    const symbols = [text(4, ''), text(4, 'x'.repeat(10_000))];
    const bytes = requestOf(
      ...symbols,
      message(5, message(1, Array<number>(20_000).fill(1)), message(2, integer(2, 1))),
    );
    expect(toV1(bytes)).toMatchObject({ ok: false, problem: { code: 'too-large' } });
  });

  it('drops only empty labels, metadata, start timestamps and custom buckets', () => {
    fc.assert(
      fc.property(request, (model) => {
        const expected = model.series.map(inV1).filter((one) => timesOf(one).length + one.exemplars.length > 0);
        const { body, ...counts } = expectOk(toV1(bytesOf('v2', model)));
        expect(readBack('v1', body)).toEqual({ series: expected, families: [] });
        const sum = (of: (series: SeriesModel) => number): number => expected.reduce((all, one) => all + of(one), 0);
        expect(counts).toEqual({
          ok: true,
          series: expected.length,
          samples: sum((one) => one.samples.length),
          histograms: sum((one) => one.histograms.length),
          exemplars: sum((one) => one.exemplars.length),
          droppedHistograms: model.series
            .flatMap(({ histograms }) => histograms)
            .filter(({ schema }) => schema === CUSTOM_BUCKETS).length,
        });
      }),
      { numRuns: 100 },
    );
  });

  it('writes the type, help and unit once per requested family', () => {
    const symbols = ['', '__name__', 'wait_sum', 'wait_count', 'Time waited.', 'seconds'].map((symbol) =>
      text(4, symbol),
    );
    const metadata = message(5, integer(1, 3), integer(3, 4), integer(4, 5));
    const bytes = requestOf(
      ...symbols,
      ...[2, 3].map((name) => message(5, message(1, [1, name]), message(2, integer(2, 1)), metadata)),
    );
    const families = (isWanted: boolean): unknown =>
      v1.WriteRequest.decode(expectOk(toV1(bytes, undefined, () => isWanted)).body).metadata;
    expect(families(true)).toMatchObject([
      { metricFamilyName: 'wait', type: 3, help: 'Time waited.', unit: 'seconds' },
    ]);
    expect(families(false)).toEqual([]);
  });
});
