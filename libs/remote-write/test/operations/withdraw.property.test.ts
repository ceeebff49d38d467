import { describe, expect, it } from '@jest/globals';
import { fingerprintOf } from '@tandem/prometheus/series';
import * as fc from 'fast-check';

import { decode, encode, type Withdrawal, withdrawSeries } from '../../src/index.ts';
import { bytesOf, protocol, request, type SeriesModel } from '../arbitraries.ts';
import { expectOk, readBack } from '../oracle.ts';

function isChosen({ labels }: SeriesModel): boolean {
  return fingerprintOf(labels.map(([name, value]) => ({ name, value }))).low % 2 === 0;
}

function samplesIn({ samples, histograms }: SeriesModel): number {
  return samples.length + histograms.length;
}

function markersOf(series: SeriesModel, timestamp: number | undefined): readonly SeriesModel[] {
  if (timestamp === undefined || samplesIn(series) === 0) return [];
  const samples = [{ value: NaN, timestamp, startTimestamp: 0 }];
  return [{ labels: series.labels, samples, histograms: [], exemplars: [], metadata: undefined }];
}

describe('withdrawing series', () => {
  it('leaves only their markers, and keeps the other series and the metadata', async () => {
    await fc.assert(
      fc.property(protocol, request, fc.constantFrom(undefined, 7), (version, model, markerMs) => {
        const bytes = bytesOf(version, model);
        const { series, families } = readBack(version, bytes);
        const withdrawal: Withdrawal = { includes: (_high, low) => low % 2 === 0, markerMsFor: () => markerMs };

        const { body, removedSamples, markers } = expectOk(withdrawSeries(version, bytes, withdrawal));

        const chosen = series.filter(isChosen);
        const left = series.flatMap((one) => (isChosen(one) ? markersOf(one, markerMs) : [one]));
        expect(readBack(version, body ?? bytes)).toEqual({ series: left, families });
        expect(body === undefined).toBe(chosen.length === 0);
        expect(removedSamples).toBe(chosen.reduce((sum, one) => sum + samplesIn(one), 0));
        expect(markers).toBe(chosen.flatMap((one) => markersOf(one, markerMs)).length);
      }),
      { numRuns: 200 },
    );
  });

  it.each(['v1', 'v2'] as const)('chooses by labels, and dates a marker by the first sample, in %s', (version) => {
    const samples = [10, 20].map((timestampMs) => ({ value: 1, timestampMs, stale: false }));
    const series = ['kept', 'ended'].map((value) => ({ labels: [{ name: '__name__', value }], samples }));
    const withdrawal: Withdrawal = {
      includes: (_high, _low, labels) => labels()[0]?.value === 'ended',
      markerMsFor: (timeMs) => timeMs + 1,
    };

    const { body = new Uint8Array() } = expectOk(withdrawSeries(version, encode(version, series), withdrawal));

    const arrived = expectOk(decode(version, body)).series.map((one) => one.samples);
    expect(arrived).toEqual([samples, [{ value: NaN, timestampMs: 11, stale: true }]]);
  });
});
