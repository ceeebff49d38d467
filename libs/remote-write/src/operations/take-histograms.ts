import { CUSTOM_BUCKETS, type HistogramMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { readHistogram } from '../protobuf/histogram-message.ts';
import type { Protocol } from '../protocol.ts';
import { SampleIndexFilter } from '../series-tracker.ts';
import { CurrentItem } from '../wire/current-item.ts';
import { NATIVE } from '../wire/series-state.ts';
import { walkOver } from '../wire/walker.ts';
import { decodeLabels } from './decode.ts';
import { rewrite } from './rewrite.ts';

/** A native histogram or a stale marker that has been taken out of a request. */
export interface TakenHistogram {
  /** Stands for its series in every request. */
  readonly key: string;
  readonly labels: readonly Label[];
  readonly timestampMs: number;
  /** It is absent for a stale marker. */
  readonly message: HistogramMessage | undefined;
}

export interface TakenHistograms {
  readonly ok: true;
  /** The rest of the request, as a view into the input. */
  readonly body: Uint8Array;
  /** In request order. */
  readonly taken: readonly TakenHistogram[];
}

/**
 * Takes the histograms with custom buckets, and the stale markers of their series, out of an uncompressed request. It
 * works in place.
 *
 * @param wasTaken whether earlier requests had histograms of a series taken out. A stale marker does not tell what it ends.
 */
export function takeHistograms(
  protocol: Protocol,
  data: Uint8Array,
  wasTaken: (key: string) => boolean = () => false,
): TakenHistograms | Failure {
  const taken: TakenHistogram[] = [];
  const indexes: number[] = [];
  const keys = new Set<string>();
  const walked = walkOver(protocol, data, { clusterLabel: null, replicaLabel: null, fingerprints: true }, (walker) => {
    const item = new CurrentItem(walker);
    let passed = 0;
    while (walker.next()) {
      const { items, high, low } = walker.series;
      let labels: readonly Label[] | undefined;
      for (let index = 0; index < items.length; index++) {
        item.moveTo(index);
        const message = item.histogram;
        if (message === undefined && !item.stale) continue;
        const key = `${high} ${low}`;
        const endsTaken = item.stale && (keys.has(key) || wasTaken(key));
        if (message?.schema !== CUSTOM_BUCKETS && !endsTaken) continue;
        labels ??= decodeLabels(walker);
        keys.add(key);
        indexes.push(passed + index);
        taken.push({ key, labels, timestampMs: items.time(index), message: item.stale ? undefined : message });
      }
      passed += items.length;
    }
    return { ok: true } as const;
  });
  if (!walked.ok) return walked;
  if (taken.length === 0) return { ok: true, body: data, taken };
  const rest = rewrite(protocol, data, { replicaLabel: null, series: new SampleIndexFilter(false, indexes) });
  return rest.ok ? { ok: true, body: rest.body, taken } : rest;
}

/** Returns whether an uncompressed request has a histogram with custom buckets. A damaged one has none. */
export function holdsCustomBuckets(protocol: Protocol, data: Uint8Array): boolean {
  const walked = walkOver(protocol, data, { clusterLabel: null, replicaLabel: null }, (walker) => {
    while (walker.next()) {
      const { items } = walker.series;
      for (let index = 0; index < items.length; index++) {
        const isNative = items.kind(index) === NATIVE;
        if (isNative && readHistogram(walker.cursor, items.from(index)).schema === CUSTOM_BUCKETS)
          return { ok: true, isFound: true } as const;
      }
    }
    return { ok: true, isFound: false } as const;
  });
  return walked.ok && walked.isFound;
}
