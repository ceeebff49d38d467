import { type HistogramMessage } from '@tandem/prometheus/histogram';
import { isStaleMarker, type Label } from '@tandem/prometheus/series';

import { labelsOf } from './decode.ts';
import { type Failure } from './problem.ts';
import { type Protocol } from './protocol.ts';
import { CurrentItem } from './wire/current-item.ts';
import { readHistogram } from './wire/histogram-message.ts';
import { NATIVE } from './wire/items.ts';
import { walkOver } from './wire/walker.ts';

/** Takes the samples of a request, series by series. */
export interface SampleReader {
  /**
   * The number by which the series is known, or a negative one to pass it over. The halves of its fingerprint are signed
   * integers; its labels are read where they are asked for, until this returns.
   */
  series(high: number, low: number, labels: () => readonly Label[]): number;
  sample(series: number, timestampMs: number, value: number): void;
  /** A stale marker, also that of a native histogram. */
  stale(series: number, timestampMs: number): void;
  histogram(series: number, timestampMs: number, message: HistogramMessage): void;
}

/** What {@link readSamples} says. */
export type ReadResult = { readonly ok: true } | Failure;

/** Gives a reader every sample and native histogram of the series it wants, in the order of the request. */
export function readSamples(protocol: Protocol, data: Uint8Array, reader: SampleReader): ReadResult {
  const options = { clusterLabel: null, replicaLabel: null, fingerprints: true };
  return walkOver(protocol, data, options, (walker): ReadResult => {
    const item = new CurrentItem(walker);
    const { view } = walker.cursor;
    const readLabels = (): readonly Label[] => labelsOf(walker);
    while (walker.next()) {
      const { items, high, low } = walker.series;
      const series = reader.series(high, low, readLabels);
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
    return { ok: true };
  });
}
