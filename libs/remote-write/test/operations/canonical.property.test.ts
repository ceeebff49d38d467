import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { scan, type SeriesProblem, toCanonical } from '../../src/index.ts';
import {
  bytesOf,
  type HistogramModel,
  protocol,
  request,
  type RequestModel,
  type SeriesModel,
} from '../arbitraries.ts';
import { prometheus as v1 } from '../generated/remote-write-v1.js';
import { expectOk, readBack } from '../oracle.ts';

const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
const LIMITS = { maxLabels: 6, maxNameBytes: 130, maxValueBytes: 135 };
const T0 = 1_700_000_000_000;

const VALID: HistogramModel = {
  countInt: 5,
  sum: 12.5,
  schema: 3,
  positiveSpans: [
    { offset: -2, length: 1 },
    { offset: 3, length: 2 },
  ],
  positiveDeltas: [2, -1, 1],
  timestamp: T0,
  startTimestamp: 0,
};

function model(labels: SeriesModel['labels'], histograms: readonly HistogramModel[] = []): RequestModel {
  const samples = histograms.length > 0 ? [] : [{ value: 1, timestamp: T0, startTimestamp: 0 }];
  return { series: [{ labels, samples, histograms, exemplars: [], metadata: undefined }], families: [] };
}

const hasValue = ([, value]: readonly [string, string]): boolean => value !== '';
const bytes = (text: string): Buffer => Buffer.from(text);
const suspectsIn = (version: 'v1' | 'v2', data: Uint8Array): number =>
  expectOk(scan(version, data, LABELS, LIMITS)).summary.suspectSeries;

describe('a canonical request', () => {
  it('keeps valid series intact and sorts their labels', async () => {
    await fc.assert(
      fc.property(protocol, request, (version, sent) => {
        const data = bytesOf(version, sent);
        const { body, dropped } = expectOk(toCanonical(version, data, LIMITS));
        const kept = readBack(version, body);
        const ordered = readBack(version, data).series.map((series) => ({
          ...series,
          // Empty exemplar labels in 2.0 are removed during forwarding.
          exemplars: series.exemplars.map((one) =>
            version === 'v2' ? one : { ...one, labels: one.labels.filter(hasValue) },
          ),
          labels: series.labels.filter(hasValue).toSorted(([a], [b]) => Buffer.compare(bytes(a), bytes(b))),
        }));
        const refused = dropped.reduce((sum, { series }) => sum + series, 0);
        expect(kept.series).toHaveLength(ordered.length - refused);
        for (const series of kept.series) expect(ordered).toContainEqual(series);
        expect(kept.families).toEqual(readBack(version, data).families);
      }),
      { numRuns: testRuns(120) },
    );
  });

  it('equals the input if a scan finds no suspect series', async () => {
    await fc.assert(
      fc.property(protocol, request, (version, sent) => {
        const data = bytesOf(version, sent);
        fc.pre(suspectsIn(version, data) === 0);
        const { body, dropped } = expectOk(toCanonical(version, data, LIMITS));
        expect(dropped).toEqual([]);
        const came = readBack(version, data);
        // A 2.0 scan accepts empty labels, because forwarding removes them.
        const series = came.series.map((one) =>
          version === 'v2' ? { ...one, labels: one.labels.filter(hasValue) } : one,
        );
        expect(readBack(version, body)).toEqual({ ...came, series });
      }),
      { numRuns: testRuns(120) },
    );
  });

  it('has no suspect series', async () => {
    await fc.assert(
      fc.property(protocol, request, (version, sent) => {
        const { body } = expectOk(toCanonical(version, bytesOf(version, sent), LIMITS));
        expect(suspectsIn(version, body)).toBe(0);
      }),
      { numRuns: testRuns(200) },
    );
  });
});

const NAMED = ['__name__', 'm'] as const;

it.each([
  ['bucket counts but no total', { positiveSpans: [{ offset: 0, length: 1 }], positiveCounts: [1] }],
  ['another kind of count in its zero bucket', { countInt: 3, zeroCountFloat: 3 }],
])('a histogram with %s is suspect', (_, histogram) => {
  const labels = [{ name: '__name__', value: 'm' }];
  const data = v1.WriteRequest.encode({ timeseries: [{ labels, histograms: [{ ...histogram, timestamp: T0 }] }] });
  expect(suspectsIn('v1', Uint8Array.from(data.finish()))).toBe(1);
});

describe.each(['v1', 'v2'] as const)('in a %s request', (version) => {
  it.each<[string, SeriesProblem, SeriesModel['labels']]>([
    ['without a metric name', 'no-metric-name', [['job', 'a']]],
    ['with an empty metric name', 'no-metric-name', [['__name__', '']]],
    ['with a label without a name', 'empty-label-name', [['', 'a'], NAMED]],
    ['with a label twice', 'duplicate-label', [NAMED, ['a', '1'], ['a', '2']]],
    ['with a label twice, not side by side', 'duplicate-label', [['a', '1'], NAMED, ['a', '1']]],
    [
      'with too many labels',
      'too-many-labels',
      [NAMED, ...['a', 'b', 'c', 'd', 'e', 'f'].map((name) => [name, '1'] as const)],
    ],
    ['with a name that is too long', 'label-name-too-long', [NAMED, ['x'.repeat(131), '1']]],
    ['with a value that is too long', 'label-value-too-long', [NAMED, ['x', '1'.repeat(136)]]],
  ])('a series %s is dropped as %s', (_, problem, labels) => {
    const good = model([NAMED]);
    const data = bytesOf(version, { families: [], series: [...good.series, ...model(labels).series, ...good.series] });
    expect(suspectsIn(version, data)).toBeGreaterThan(0);
    const { body, dropped } = expectOk(toCanonical(version, data, LIMITS));
    expect(dropped).toEqual([{ problem, series: 1, samples: 1, points: 1, first: expect.any(String) }]);
    expect(readBack(version, body).series).toHaveLength(2);
  });

  it('a series with unusual but valid labels passes unchanged', () => {
    const labels = [NAMED, ['a.b', 'ä'], ['ü', '1']] as const;
    expect(suspectsIn(version, bytesOf(version, model(labels)))).toBe(0);
  });

  it('a series with many long labels is truncated in messages', () => {
    const long = 'x'.repeat(100_000);
    const labels = Array.from({ length: 40 }, (_, index) => [`l${index}`, long] as const);
    const { dropped } = expectOk(toCanonical(version, bytesOf(version, model(labels)), LIMITS));
    expect(dropped).toMatchObject([{ problem: 'too-many-labels' }]);
    expect(dropped[0]?.first.length).toBeLessThan(400);
  });

  it('a histogram with too many buckets is dropped', () => {
    const spans = [0, 1].map(() => ({ offset: 0, length: 65_536 }));
    const wide = { ...VALID, countInt: 0, positiveSpans: spans, positiveDeltas: new Array<number>(131_072).fill(0) };
    const data = bytesOf(version, model([NAMED], [wide]));
    expect(suspectsIn(version, data)).toBe(1);
    expect(expectOk(toCanonical(version, data, LIMITS)).dropped).toMatchObject([{ problem: 'invalid-histogram' }]);
  });

  it('a valid histogram or stale marker is not suspect', () => {
    const empty = { ...VALID, countInt: 0, positiveSpans: [], positiveDeltas: [], sum: NaN };
    expect(suspectsIn(version, bytesOf(version, model([NAMED], [VALID, empty])))).toBe(0);
  });

  it.each<[string, Partial<HistogramModel>]>([
    ['a count that differs from its buckets', { countInt: 6 }],
    ['a negative count', { positiveDeltas: [2, -3, 1], countInt: 0 }],
    ['fewer buckets than its spans', { positiveDeltas: [2, -1], countInt: 3 }],
    [
      'spans that run backwards',
      {
        positiveSpans: [
          { offset: 0, length: 2 },
          { offset: -1, length: 1 },
        ],
      },
    ],
    ['an unknown schema', { schema: 53 }],
    ['custom buckets without bounds', { schema: -53 }],
  ])('a histogram with %s is dropped', (_, change) => {
    const data = bytesOf(version, model([NAMED], [{ ...VALID, ...change }]));
    expect(suspectsIn(version, data)).toBe(1);
    const { dropped } = expectOk(toCanonical(version, data, LIMITS));
    expect(dropped).toMatchObject([{ problem: 'invalid-histogram', series: 1 }]);
  });
});
