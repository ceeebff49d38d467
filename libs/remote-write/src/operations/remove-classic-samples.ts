import type { Fingerprint } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { spanEquals } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import { SampleIndexFilter } from '../series-tracker.ts';
import { CurrentItem } from '../wire/current-item.ts';
import { NATIVE } from '../wire/series-state.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { rewrite } from './rewrite.ts';

const SUFFIXES = ['_bucket', '_sum', '_count'].map((suffix) => new TextEncoder().encode(suffix));

/** @param series its fingerprint leaves out `le`, and is only valid during the call */
export type IsUnwanted = (series: Fingerprint, timestampMs: number, isStale: boolean) => boolean;

export interface WithoutClassicSamples {
  readonly ok: true;
  /** The rest of the request, as a view into the input. */
  readonly body: Uint8Array;
  readonly removed: number;
}

/** Asks about each float sample of a `_bucket`, `_sum` or `_count` series, and removes the unwanted ones in place. */
export function removeClassicSamples(
  protocol: Protocol,
  data: Uint8Array,
  isUnwanted: IsUnwanted,
): WithoutClassicSamples | Failure {
  const indexes: number[] = [];
  const walked = walkOver(protocol, data, { clusterLabel: null, replicaLabel: 'le', fingerprints: true }, (walker) => {
    const item = new CurrentItem(walker);
    for (let passed = 0; walker.next(); passed += walker.series.items.length) {
      if (!isClassic(walker)) continue;
      const { series } = walker;
      for (let index = 0; index < series.items.length; index++) {
        item.moveTo(index);
        if (series.items.kind(index) !== NATIVE && isUnwanted(series, series.items.time(index), item.stale))
          indexes.push(passed + index);
      }
    }
    return { ok: true } as const;
  });
  if (!walked.ok) return walked;
  if (indexes.length === 0) return { ok: true, body: data, removed: 0 };
  const rest = rewrite(protocol, data, { replicaLabel: null, series: new SampleIndexFilter(false, indexes) });
  return rest.ok ? { ok: true, body: rest.body, removed: indexes.length } : rest;
}

function isClassic({ texts, series: { metricFrom, metricTo } }: Walker): boolean {
  return SUFFIXES.some(
    (suffix) => metricTo - metricFrom >= suffix.length && spanEquals(texts, metricTo - suffix.length, metricTo, suffix),
  );
}
