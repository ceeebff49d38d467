import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { type Protocol, removeBlanked, strip, toV2 } from '../../src/index.ts';
import { bytesOf, protocol, request, type RequestModel, type SeriesModel, seriesNamed } from '../arbitraries.ts';
import { integer, message, request as requestOf, text } from '../bytes.ts';
import { io } from '../generated/remote-write-v2.js';
import { asCarried, expectOk, inflated, readBack, rewrittenBlock, timesOf, withoutEmptyLabels } from '../oracle.ts';
import { emptyStores } from '../stores.ts';

const UNDESCRIBED = { type: 0, help: '', unit: '' };

function convert(from: Protocol, model: Partial<RequestModel>, stores = emptyStores()): readonly SeriesModel[] {
  const data = inflated(expectOk(toV2(from, bytesOf(from, { series: [], families: [], ...model }), stores)).block);
  const { symbols } = io.prometheus.write.v2.Request.decode(data);
  expect(symbols).toEqual([...new Set(['', ...symbols])]);
  return readBack('v2', data).series;
}

function inV2(series: SeriesModel): SeriesModel[] {
  const whole = { ...withoutEmptyLabels(series), metadata: series.metadata ?? UNDESCRIBED };
  if (series.samples.length === 0 || series.histograms.length === 0) return [whole];
  return [
    { ...whole, histograms: [] },
    { ...whole, samples: [], exemplars: [] },
  ];
}

describe('converting to 2.0', () => {
  it('keeps everything but empty labels, and separates samples from histograms', async () => {
    await fc.assert(
      fc.property(protocol, request, (from, model) => {
        const series = asCarried(from, model).series.filter((one) => timesOf(one).length > 0);
        expect(convert(from, { series })).toEqual(series.flatMap(inV2));
      }),
      { numRuns: testRuns(70) },
    );
  });

  it.each(['v1', 'v2'] as const)('moves lone exemplars of %s to a sample of their series, once', (from) => {
    const exemplars = [{ labels: [['trace_id', 'abc'] as const], value: 2, timestamp: 3 }];
    const lone = ['a', 'b'].map((name) => seriesNamed(name, { samples: [], exemplars }));
    const stores = emptyStores();
    expect(convert(from, { series: [seriesNamed('a'), ...lone] }, stores)).toMatchObject([{ exemplars }]);
    const later = convert(from, { series: ['a', 'b', 'b'].map((name) => seriesNamed(name)) }, stores);
    expect(later.map((series) => series.exemplars)).toEqual([[], exemplars, []]);
  });

  it.each([
    [1, ['x', 'x_total', 'x_created']],
    [2, ['x']],
    [3, ['x', 'x_bucket', 'x_count', 'x_created']],
    [5, ['x', 'x_count', 'x_created']],
    [6, ['x', 'x_info']],
  ])('gives the metadata of a family of type %d to %j', (type, expected) => {
    const names = ['x', 'x_total', 'x_bucket', 'x_count', 'x_created', 'x_info', 'x_other'];
    const families = [{ metricFamilyName: 'x', type, help: 'Größe.' }];
    const converted = convert('v1', { series: names.map((name) => seriesNamed(name)), families });
    expect(converted.map(({ metadata }) => metadata)).toEqual(
      names.map((name) => (expected.includes(name) ? { type, help: 'Größe.', unit: '' } : UNDESCRIBED)),
    );
  });
});

describe('removing a blanked label', () => {
  function expectRemoved(series: readonly SeriesModel[], place: number): void {
    const sent = series.map((one) => ({ ...one, labels: one.labels.toSpliced(place, 0, ['ha_replica', 'replica-1']) }));
    const data = bytesOf('v2', { series: sent, families: [] });
    const { body } = rewrittenBlock('v2', data, { replicaLabel: 'ha_replica' });
    const { block } = expectOk(removeBlanked(body));
    expect(typeof block === 'string' ? block : readBack('v2', inflated(block)).series).toEqual(series);
  }

  it('gives the series as they were without it', async () => {
    await fc.assert(
      fc.property(request, fc.nat(140), fc.nat(140), (model, count, place) => {
        const more = Array.from({ length: count }, (_, i) => [`l${i}`, 'v'] as const);
        const series = [seriesNamed('x', { labels: more }), ...model.series]
          .filter(({ samples }) => samples.length > 0)
          .map((one) => ({ ...one, histograms: [], labels: one.labels.filter((pair) => !pair.includes('')) }));
        expectRemoved(series, place);
      }),
    );
  });

  it('tells the blanked symbol from the second byte of a longer reference', () => {
    const series = Array.from({ length: 700 }, (_, i) =>
      seriesNamed('', {
        labels: [
          ['__name__', `m${i}`],
          ['pod', `p${i % 300}`],
        ],
      }),
    );
    expectRemoved(series, 1);
  });

  const SAMPLE = message(2, integer(2, 1));
  it.each([
    ['nothing empty', 'unchanged', 'c', [message(1, [1, 2]), SAMPLE]],
    ["a sender's empty label", 'unusual', 'c', [message(1, [1, 2, 2, 0]), SAMPLE]],
    ['two blanked labels', 'unusual', '', [message(1, [1, 3, 2, 3]), SAMPLE]],
    ['references in two runs', 'unusual', '', [message(1, [1, 2]), SAMPLE, message(1, [2, 3])]],
    ['only an exemplar', 'unusual', 'c', [message(1, [1, 2]), message(4)]],
    ['samples and histograms', 'unusual', 'c', [message(1, [1, 2]), SAMPLE, message(3)]],
  ])('reports a series with %s as %s', (_, block, last, fields) => {
    const symbols = ['', 'a', 'b', last].map((symbol) => text(4, symbol));
    expect(removeBlanked(requestOf(...symbols, message(5, ...fields)))).toEqual({ ok: true, block });
  });
});

describe('stripping', () => {
  const options = fc.record({ exemplars: fc.boolean(), histograms: fc.boolean(), families: fc.boolean() });
  const size = (series: SeriesModel): number => timesOf(series).length + series.exemplars.length;

  it('removes and counts exactly what is asked for', async () => {
    await fc.assert(
      fc.property(protocol, request, options, (version, model, remove) => {
        const { series, families } = asCarried(version, model);
        const { body, ...removed } = expectOk(strip(version, bytesOf(version, model), remove));
        const expected = series.flatMap((one) => {
          const left = {
            ...one,
            ...(remove.exemplars && { exemplars: [] }),
            ...(remove.histograms && { histograms: [] }),
          };
          return size(left) === 0 && size(one) > 0 ? [] : [left];
        });
        expect(readBack(version, body)).toEqual({ series: expected, families: remove.families ? [] : families });
        expect(removed).toMatchObject({
          exemplars: remove.exemplars ? series.flatMap((one) => one.exemplars).length : 0,
          histograms: remove.histograms ? series.flatMap((one) => one.histograms).length : 0,
          families: remove.families ? families.map(({ metricFamilyName: name, ...rest }) => ({ name, ...rest })) : [],
        });
      }),
    );
  });
});
