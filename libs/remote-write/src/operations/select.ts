import type { Fingerprint } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import type { Protocol } from '../protocol.ts';
import { countSeriesOf, dataPointsOf } from '../wire/histogram-parts.ts';
import { builderFor, buildWithMetadata, copyMetadata } from '../wire/request-builder.ts';
import { walkOver } from '../wire/walker.ts';
import { describeSeries } from './canonical.ts';

/**
 * Decides about a series by the signed halves of its fingerprint.
 *
 * @param countSeries returns the fingerprint of the `_count` that belongs to a bucket, a quantile or a sum. It is only
 * valid during the call.
 */
export type SeriesSelector = (high: number, low: number, countSeries: () => Fingerprint | undefined) => boolean;

/** What was left out of a request. */
export interface LeftOut {
  samples: number;
  histograms: number;
  exemplars: number;
  /** The samples and histograms as OpenTelemetry counts them. */
  points: number;
  /** The first series, for a message. */
  first: string;
}

export interface Selected {
  readonly ok: true;
  /** The caller owns this uncompressed body. It is `undefined` if the selector kept every series. */
  readonly body: Uint8Array | undefined;
  readonly leftOut: LeftOut;
}

/**
 * Keeps the series that a selector wants. Nothing remains of the others, not even their exemplars or symbols.
 *
 * @param replicaLabel is left out of fingerprints, but stays in the request
 */
export function selectSeries(
  protocol: Protocol,
  data: Uint8Array,
  replicaLabel: string | null,
  isKept: SeriesSelector,
): Selected | Failure {
  return walkOver(protocol, data, { clusterLabel: null, replicaLabel, fingerprints: true }, (walker): Selected => {
    const countSeries = countSeriesOf(walker);
    const leftOut = { samples: 0, histograms: 0, exemplars: 0, points: 0, first: '' };
    const dropped: number[] = [];
    let count = 0;
    for (; walker.next(); count++) {
      const { series } = walker;
      if (isKept(series.high, series.low, countSeries)) continue;
      const histograms = series.items.histograms();
      if (dropped.push(count) === 1) leftOut.first = describeSeries(walker);
      leftOut.samples += series.items.length - histograms;
      leftOut.histograms += histograms;
      leftOut.exemplars += series.exemplars;
      leftOut.points += dataPointsOf(walker);
    }
    if (dropped.length === 0) return { ok: true, body: undefined, leftOut };
    const metadata = copyMetadata(walker);
    if (dropped.length === count) return { ok: true, body: metadata, leftOut };
    const again = walker.restart(data.length, { clusterLabel: null, replicaLabel: null });
    const builder = builderFor(again);
    for (let index = 0, next = 0; again.next(); index++) {
      if (dropped[next] === index) next++;
      else builder.add();
    }
    return { ok: true, body: buildWithMetadata(builder, metadata), leftOut };
  });
}
