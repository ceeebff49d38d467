import { type Label, LabelReader } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import type { Protocol } from '../protocol.ts';
import { CurrentItem } from '../wire/current-item.ts';
import { builderFor, buildWithMetadata, copyMetadata } from '../wire/request-builder.ts';
import { NATIVE } from '../wire/series-state.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { decodeLabels } from './decode.ts';
import { MarkerWriter } from './stale-markers.ts';

/** The caller of {@link withdrawSeries} uses this to say which series to remove, and which of them get a marker. */
export interface Withdrawal {
  /**
   * Checks whether to leave a series out. It must give the same answer if it is asked twice.
   *
   * @param high and `low` are the signed halves of the series' fingerprint
   * @param labels is valid until the next call
   */
  includes(high: number, low: number, labels: () => readonly Label[]): boolean;
  /**
   * Returns the time of the stale marker that replaces the series just included, or `undefined` for no marker. The
   * parameters describe the series' first sample, and times are Unix ms.
   */
  markerMsFor(timeMs: number, isHistogram: boolean): number | undefined;
}

export interface Withdrawn {
  readonly ok: true;
  /** The caller owns this uncompressed body. It is `undefined` if no series was left out. */
  readonly body: Uint8Array | undefined;
  /** This includes native histograms. */
  readonly removedSamples: number;
  readonly markers: number;
}

const WALK = { clusterLabel: null, replicaLabel: null, fingerprints: true } as const;
const UNCHANGED: Withdrawn = { ok: true, body: undefined, removedSamples: 0, markers: 0 };

/** Removes series from a request, or replaces them with stale markers. It decodes only the labels that are asked for. */
export function withdrawSeries(protocol: Protocol, data: Uint8Array, withdrawal: Withdrawal): Withdrawn | Failure {
  return walkOver(protocol, data, WALK, (walker) => {
    const labels = labelsOf(walker);
    while (walker.next()) {
      const { high, low } = walker.series;
      if (withdrawal.includes(high, low, labels)) return rebuild(walker.restart(data.length, WALK), withdrawal);
    }
    return UNCHANGED;
  });
}

function rebuild(walker: Walker, withdrawal: Withdrawal): Withdrawn {
  const builder = builderFor(walker);
  const labels = labelsOf(walker);
  const item = new CurrentItem(walker);
  const writer = new MarkerWriter(walker, builder);
  let removedSamples = 0;
  let markers = 0;
  let kept = 0;
  while (walker.next()) {
    const { high, low, items } = walker.series;
    if (!withdrawal.includes(high, low, labels)) {
      builder.add();
      kept++;
      continue;
    }
    removedSamples += items.length;
    if (items.length === 0) continue;
    item.moveTo(0);
    const markerMs = withdrawal.markerMsFor(items.time(0), items.kind(0) === NATIVE && !item.stale);
    if (markerMs === undefined) continue;
    writer.add(markerMs);
    markers++;
  }
  const metadata = copyMetadata(walker);
  const body = kept + markers === 0 ? metadata : buildWithMetadata(builder, metadata);
  return { ok: true, body, removedSamples, markers };
}

function labelsOf(walker: Walker): () => readonly Label[] {
  const shared = new LabelReader(walker.cursor.data);
  return () => decodeLabels(walker, shared);
}
