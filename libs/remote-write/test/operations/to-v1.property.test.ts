import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { encodeFamilies, toV1 } from '../../src/index.ts';
import { bytesOf, request, seriesNamed, type SeriesModel } from '../arbitraries.ts';
import { integer, message, request as requestOf, text } from '../bytes.ts';
import { prometheus as v1 } from '../generated/remote-write-v1.js';
import { expectOk, inflated, readBack, timesOf, withoutEmptyLabels } from '../oracle.ts';

const CUSTOM_BUCKETS = -53;

/** Returns the parts of a series that 1.0 can carry, without empty labels. */
function inV1(series: SeriesModel): SeriesModel {
  return {
    ...withoutEmptyLabels(series),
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

  it('drops only empty labels, start timestamps and custom buckets', async () => {
    await fc.assert(
      fc.property(request, ({ series }) => void expectConverted(series)),
      { numRuns: 200 },
    );
  });

  it('keeps series that resemble each other apart', async () => {
    const alike = fc.array(fc.constantFrom('a', 'b', 'x'.repeat(61)), { maxLength: 4 }).map((parts) => parts.join(''));
    const sample = fc.record({
      value: fc.constantFrom(0, 1, 2, 0.1),
      timestamp: fc.constantFrom(1, 1_700_000_000_000, 1_700_000_000_001),
      startTimestamp: fc.constant(0),
    });
    const series = fc
      .record({
        labels: fc.array(fc.tuple(fc.constantFrom('a', 'job'), alike), { maxLength: 3 }),
        samples: fc.tuple(sample),
      })
      .map((rest) => seriesNamed('', rest));
    await fc.assert(fc.property(fc.array(series, { minLength: 10 }), (all) => void expectConverted(all)));
  });

  it('compresses repeated labels, and keeps those that recur after more than 64 KiB', () => {
    const series = Array.from({ length: 1500 }, (_, i) =>
      seriesNamed('', {
        labels: [
          ['__name__', `metric_${i % 7}`],
          ['path', '/path'.repeat(20)],
          ['pod', `pod-${i % 700}`],
        ],
      }),
    );
    const block = expectConverted(series);
    expect(block.length).toBeLessThan(inflated(block).length / 5);
  });

  it('converts a request that needs more than the reused memory', () => {
    const labels = Array.from({ length: 30 }, (_, i) => [`l${i}`, 'x'.repeat(100_000)] as const);
    expectConverted([seriesNamed('x', { exemplars: [{ labels, value: 1, timestamp: 1 }] })]);
  });

  it.each([
    [1, ['requests_total'], 'requests_total'],
    [2, ['thread_count'], 'thread_count'],
    [3, ['wait_bucket', 'wait_sum', 'wait_count', 'wait_created'], 'wait'],
    [4, ['queue_bucket', 'queue_gsum', 'queue_gcount'], 'queue'],
    [5, ['s3_bucket', 's3_bucket_sum', 's3_bucket_count'], 's3_bucket'],
  ])('describes type %d with the series %j once, as %s', (type, names, metricFamilyName) => {
    const metadata = { type, help: 'Größe.', unit: 'seconds' };
    const series = names.flatMap((name) => [seriesNamed(name), seriesNamed(name, { metadata })]);
    const families = (isWanted: boolean): unknown =>
      v1.WriteRequest.decode(
        encodeFamilies(expectOk(toV1(bytesOf('v2', { series, families: [] }), () => isWanted)).families),
      ).metadata;
    expect(families(true)).toMatchObject([{ metricFamilyName, ...metadata }]);
    expect(families(false)).toEqual([]);
  });

  it('takes the whole name of a native histogram as its family', () => {
    const symbols = ['', '__name__', 'row_count'].map((symbol) => text(4, symbol));
    const series = message(5, message(1, [1, 2]), message(3, integer(15, 1)), message(5, integer(1, 3)));
    expect(toV1(requestOf(...symbols, series), () => true)).toMatchObject({ families: [{ name: 'row_count' }] });
  });
});

function expectConverted(series: readonly SeriesModel[]): Uint8Array {
  const expected = series.map(inV1).filter((one) => timesOf(one).length + one.exemplars.length > 0);
  const { block, ...counts } = expectOk(toV1(bytesOf('v2', { series, families: [] })));
  expect(readBack('v1', inflated(block))).toEqual({ series: expected, families: [] });
  const items = series.flatMap(({ samples, histograms }) => [...samples, ...histograms]);
  const kept = items.filter((item) => !('schema' in item) || item.schema !== CUSTOM_BUCKETS);
  expect(counts).toMatchObject({
    series: expected.length,
    droppedHistograms: items.length - kept.length,
    droppedStartTimestamps: kept.filter(({ startTimestamp }) => startTimestamp !== 0).length,
  });
  return block;
}
