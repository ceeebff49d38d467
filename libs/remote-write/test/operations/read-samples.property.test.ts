import { describe, expect, it } from '@jest/globals';
import type { HistogramMessage } from '@tandem/prometheus/histogram';
import { fingerprintOf, type Label } from '@tandem/prometheus/series';
import * as fc from 'fast-check';

import { encode, MetricFilter, type Protocol, readSamples, type SeriesInput } from '../../src/index.ts';
import { protocol } from '../arbitraries.ts';
import { prometheus as v1 } from '../generated/remote-write-v1.js';
import { expectOk } from '../oracle.ts';

interface Read {
  readonly labels: readonly Label[];
  readonly items: (readonly [number, number | 'stale' | HistogramMessage])[];
}

function read(
  version: Protocol,
  bytes: Uint8Array,
  wanted: (labels: readonly Label[]) => boolean = () => true,
  metrics?: MetricFilter,
): readonly Read[] {
  const series: Read[] = [];
  const result = readSamples(version, bytes, {
    metrics,
    series: (high, low, labels) => {
      const own = labels();
      expect({ high, low }).toEqual(fingerprintOf(own));
      return wanted(own) ? series.push({ labels: own, items: [] }) - 1 : -1;
    },
    sample: (at, timeMs, value) => series[at]?.items.push([timeMs, value]),
    stale: (at, timeMs) => series[at]?.items.push([timeMs, 'stale']),
    histogram: (at, timeMs, message) => series[at]?.items.push([timeMs, message]),
  });
  expectOk(result);
  return series;
}

const timestampMs = fc.integer({ min: -(2 ** 52) + 1, max: 2 ** 52 - 1 });
const count = fc.double({ noNaN: true });
const spans = fc.array(fc.record({ offset: fc.integer({ min: -50, max: 50 }), length: fc.nat({ max: 9 }) }), {
  maxLength: 3,
});
const message: fc.Arbitrary<HistogramMessage> = fc.record({
  countFloat: count,
  sum: count,
  schema: fc.integer({ min: -53, max: 8 }),
  zeroThreshold: count,
  zeroCountFloat: count,
  negativeSpans: spans,
  negativeDeltas: fc.constant([]),
  negativeCounts: fc.array(count, { maxLength: 4 }),
  positiveSpans: spans,
  positiveDeltas: fc.constant([]),
  positiveCounts: fc.array(count, { maxLength: 4 }),
  resetHint: fc.integer({ min: 0, max: 3 }),
  customValues: fc.array(count, { maxLength: 3 }),
});
const name = fc.string({ unit: 'grapheme', minLength: 1 });
const series: fc.Arbitrary<SeriesInput> = fc.record({
  labels: fc.uniqueArray(fc.record({ name, value: name }), { selector: (label) => label.name, maxLength: 4 }),
  samples: fc.array(fc.record({ value: fc.double({ noNaN: true }), timestampMs }), { maxLength: 3 }),
  histograms: fc.array(fc.record({ message, timestampMs }), { maxLength: 3 }),
});

describe('the samples of a request', () => {
  it('round-trip, including histograms', async () => {
    await fc.assert(
      fc.property(protocol, fc.array(series, { maxLength: 4 }), (version, input) => {
        const found = read(version, encode(version, input));
        expect(found.map(({ items }) => items)).toEqual(
          input.map(({ samples, histograms = [] }) => [
            ...samples.map(({ timestampMs: at, value }) => [at, value]),
            ...histograms.map(({ timestampMs: at, message: histogram }) => [at, histogram]),
          ]),
        );
      }),
    );
  });

  it('include histograms that protobufjs can decode', async () => {
    await fc.assert(
      fc.property(message, (histogram) => {
        const bytes = encode('v1', [{ labels: [], samples: [], histograms: [{ message: histogram, timestampMs: 7 }] }]);
        const [found] = v1.WriteRequest.decode(bytes).timeseries[0]?.histograms ?? [];
        expect(found?.schema).toBe(histogram.schema);
        expect(found?.positiveCounts).toEqual(histogram.positiveCounts);
        expect(found?.customValues).toEqual(histogram.customValues);
        expect(found?.negativeSpans?.map(({ offset, length }) => ({ offset, length }))).toEqual(
          histogram.negativeSpans,
        );
      }),
    );
  });

  it('may include integer histograms, as Prometheus sends them', () => {
    const histogram = {
      countInt: 12,
      sum: 18.4,
      schema: 1,
      zeroThreshold: 0.001,
      zeroCountInt: 2,
      positiveSpans: [{ offset: 0, length: 2 }],
      positiveDeltas: [1, -3],
      resetHint: 2,
      timestamp: 99,
    };
    const bytes = v1.WriteRequest.encode(
      v1.WriteRequest.fromObject({ timeseries: [{ labels: [], histograms: [histogram] }] }),
    ).finish();
    expect(read('v1', bytes)[0]?.items).toEqual([
      [99, expect.objectContaining({ countInt: 12, zeroCountInt: 2, positiveDeltas: [1, -3], resetHint: 2 })],
    ]);
  });

  it('are skipped for unwanted series, and stale markers are reported separately', () => {
    const bytes = encode('v2', [
      { labels: [{ name: 'a', value: '1' }], samples: [{ value: 1, timestampMs: 1 }] },
      { labels: [{ name: 'a', value: '2' }], samples: [{ value: 0, timestampMs: 2, stale: true }] },
    ]);
    const found = read('v2', bytes, ([label]) => label?.value === '2');
    expect(found.map(({ items }) => items)).toEqual([[[2, 'stale']]]);
  });
});

describe('a filter of metrics', () => {
  const metricOf = (labels: readonly Label[]): string => labels.find((label) => label.name === '__name__')?.value ?? '';
  const named = (metric: string, ...others: readonly Label[]): SeriesInput => ({
    labels: [{ name: '__name__', value: metric }, ...others],
    samples: [{ value: 1, timestampMs: 1_800_000_000_000 }],
  });

  it('loses no series of its metrics, wherever their name stands and however long it is', async () => {
    const metric = fc.oneof(fc.constantFrom('up', 'a', 'ab', 'größe', 'x'.repeat(200), 'x'.repeat(20_000)), name);
    const withName = fc.tuple(series, metric, fc.nat({ max: 2 })).map(([{ labels, ...rest }, value, at]) => {
      const others = labels.filter((label) => label.name !== '__name__');
      return { ...rest, labels: others.toSpliced(at, 0, { name: '__name__', value }) };
    });
    await fc.assert(
      fc.property(protocol, fc.array(fc.oneof(withName, series)), fc.array(metric), (version, input, metrics) => {
        const bytes = encode(version, input);
        const isWanted = (labels: readonly Label[]): boolean => ['', ...metrics].includes(metricOf(labels));
        expect(read(version, bytes, isWanted, new MetricFilter(metrics))).toEqual(read(version, bytes, isWanted));
      }),
    );
  });

  it.each(['v1', 'v2'] as const)('spares the reader nearly all other series of a %s request', (version) => {
    const metrics = Array.from({ length: 1000 }, (_, index) => `metric_${index}`);
    const wanted = metrics.filter((_, index) => index % 10 === 0);
    const input = metrics.flatMap((metric) => ['a', 'b'].map((value) => named(metric, { name: 'pod', value })));
    const found = read(version, encode(version, input), () => true, new MetricFilter(wanted));
    const names = found.map(({ labels }) => metricOf(labels));
    expect(names.filter((metric) => wanted.includes(metric))).toEqual(wanted.flatMap((metric) => [metric, metric]));
    expect(names.length).toBeLessThan(220);
  });

  it('finds its metrics among more symbols than a reference of two bytes can tell', () => {
    const metrics = Array.from({ length: 40_000 }, (_, index) => `metric_${index}`);
    const wanted = metrics.filter((_, index) => index % 1000 === 999);
    const bytes = encode(
      'v2',
      metrics.map((metric) => named(metric)),
    );
    const seen: string[] = [];
    const ignore = (): void => undefined;
    const series = (_high: number, _low: number, labels: () => readonly Label[]): number =>
      seen.push(metricOf(labels()));
    expectOk(
      readSamples('v2', bytes, {
        metrics: new MetricFilter(wanted),
        series,
        sample: ignore,
        stale: ignore,
        histogram: ignore,
      }),
    );
    expect(seen.filter((metric) => wanted.includes(metric))).toEqual(wanted);
  });
});
