import type { HistogramMessage } from '@tandem/prometheus/histogram';
import { isStaleMarker, type Label, LabelReader } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { textOf } from '../protobuf/cursor.ts';
import { readHistogram } from '../protobuf/histogram-message.ts';
import type { Protocol } from '../protocol.ts';
import { CurrentItem } from '../wire/current-item.ts';
import type { MetricFilter } from '../wire/metric-filter.ts';
import { FLOAT, type LabelSpan, NATIVE } from '../wire/series-state.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { type Family, readFamilies } from './families.ts';

export interface DecodedSample {
  /** NaN for a stale marker. */
  readonly value: number;
  /** Unix ms. */
  readonly timestampMs: number;
  readonly stale: boolean;
}

export interface DecodedSeries {
  /** Non-empty labels in request order. */
  readonly labels: readonly Label[];
  readonly samples: readonly DecodedSample[];
  /** The times of its native histograms, Unix ms. */
  readonly histogramTimestampsMs: readonly number[];
}

export type DecodeResult = { readonly ok: true; readonly series: readonly DecodedSeries[] } | Failure;

/** Decodes a request into objects for the demo sink and tests. This is many times slower than a scan. */
export function decode(protocol: Protocol, data: Uint8Array): DecodeResult {
  const options = { clusterLabel: null, replicaLabel: null, checkUtf8: true };
  return walkOver(protocol, data, options, (walker): DecodeResult => {
    const series: DecodedSeries[] = [];
    while (walker.next()) {
      series.push({
        labels: decodeLabels(walker),
        samples: decodeSamples(walker),
        histogramTimestampsMs: decodeHistogramTimes(walker),
      });
    }
    return { ok: true, series };
  });
}

/** Returns the current series' non-empty labels in request order. */
export function decodeLabels(walker: Walker, shared?: LabelReader): Label[] {
  const { data } = walker.cursor;
  const span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
  const labels: Label[] = [];
  for (let index = 0; index < walker.labelCount(); index++) {
    walker.readLabel(index, span);
    const { nameFrom, nameTo, valueFrom, valueTo } = span;
    if (valueFrom === valueTo) continue;
    labels.push(
      shared?.read(index, nameFrom, nameTo, valueFrom, valueTo) ?? {
        name: textOf(data, nameFrom, nameTo),
        value: textOf(data, valueFrom, valueTo),
      },
    );
  }
  return labels;
}

export function decodeSamples(walker: Walker): DecodedSample[] {
  const { items } = walker.series;
  const { view } = walker.cursor;
  const samples: DecodedSample[] = [];
  for (let i = 0; i < items.length; i++) {
    if (items.kind(i) !== FLOAT) continue;
    const at = items.valueAt(i);
    const stale = at >= 0 && isStaleMarker(view.getInt32(at + 4, true), view.getInt32(at, true));
    const value = at < 0 ? 0 : view.getFloat64(at, true);
    samples.push({ value: stale ? NaN : value, timestampMs: items.time(i), stale });
  }
  return samples;
}

function decodeHistogramTimes(walker: Walker): number[] {
  const { items } = walker.series;
  const times: number[] = [];
  for (let i = 0; i < items.length; i++) {
    if (items.kind(i) !== FLOAT) times.push(items.time(i));
  }
  return times;
}

/** Receives a request's samples, series by series. */
export interface SampleReader {
  /** If it is set, the reader is spared most series of other metrics. */
  readonly metrics?: MetricFilter | undefined;
  /**
   * Returns an ID for the series, or a negative number to skip it. `high` and `low` are the signed halves of its
   * fingerprint. `labels` decodes lazily, and `hasEnded` tells whether it has nothing but a stale marker. Both are
   * only valid during the call.
   */
  series(high: number, low: number, labels: () => readonly Label[], hasEnded: () => boolean): number;
  sample(series: number, timestampMs: number, value: number): void;
  /** Receives the stale markers of both floats and native histograms. */
  stale(series: number, timestampMs: number): void;
  histogram(series: number, timestampMs: number, message: HistogramMessage): void;
  /** Receives the metadata of a 1.0 request that has any. */
  families?(families: readonly Family[]): void;
}

export type ReadResult = { readonly ok: true } | Failure;

/** Passes the samples and native histograms of the selected series to the reader, in request order. */
export function readSamples(protocol: Protocol, data: Uint8Array, reader: SampleReader): ReadResult {
  const options = { clusterLabel: null, replicaLabel: null, fingerprints: true, metrics: reader.metrics };
  return walkOver(protocol, data, options, (walker): ReadResult => {
    const item = new CurrentItem(walker);
    const { view } = walker.cursor;
    const shared = new LabelReader(walker.cursor.data);
    const readLabels = (): readonly Label[] => decodeLabels(walker, shared);
    const hasEnded = (): boolean => {
      item.moveTo(0);
      return walker.series.items.length === 1 && item.stale;
    };
    while (walker.next()) {
      const { items, high, low } = walker.series;
      const series = reader.series(high, low, readLabels, hasEnded);
      if (series < 0) continue;
      for (let index = 0; index < items.length; index++) {
        const timestampMs = items.time(index);
        if (items.kind(index) === NATIVE) {
          item.moveTo(index);
          if (item.stale) reader.stale(series, timestampMs);
          else reader.histogram(series, timestampMs, readHistogram(walker.cursor, items.from(index)));
          continue;
        }
        const at = items.valueAt(index);
        const value = at < 0 ? 0 : view.getFloat64(at, true);
        if (Number.isNaN(value) && isStaleMarker(view.getInt32(at + 4, true), view.getInt32(at, true))) {
          reader.stale(series, timestampMs);
        } else reader.sample(series, timestampMs, value);
      }
    }
    if (walker.metadata.length > 0) reader.families?.(readFamilies(walker));
    return { ok: true };
  });
}
