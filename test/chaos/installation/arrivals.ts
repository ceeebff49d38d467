import type { DecodedSample } from '@tandem/remote-write';

import type { SentSeries } from '../../harness/data/decode-body.ts';
import { REPLICA_LABEL } from '../../harness/data/samples.ts';

export interface Arrival extends DecodedSample {
  readonly arrivedAtMs: number;
}

export interface ArrivedSeries {
  /** Without the replica label. */
  readonly labels: Readonly<Record<string, string>>;
  readonly samples: Arrival[];
}

/** Every sample and marker that a sender delivered or a store accepted, by the text of its series. */
export type Arrivals = Map<string, ArrivedSeries>;

export function record(arrivals: Arrivals, sent: readonly SentSeries[], arrivedAtMs: number): void {
  for (const { labels, samples } of sent) {
    const kept = seriesIn(arrivals, labels).samples;
    for (const { timestampMs, value, stale } of samples) kept.push({ timestampMs, value, stale, arrivedAtMs });
  }
}

/** Finds a series, and adds it if it is new. */
export function seriesIn(arrivals: Arrivals, labels: Readonly<Record<string, string>>): ArrivedSeries {
  let key = `${labels['__name__'] ?? ''}{`;
  for (const name of Object.keys(labels).toSorted()) {
    if (name !== '__name__' && name !== REPLICA_LABEL) key += `${name}="${labels[name] ?? ''}",`;
  }
  key += '}';
  const known = arrivals.get(key);
  if (known !== undefined) return known;
  const { [REPLICA_LABEL]: _, ...others } = labels;
  const series = { labels: others, samples: [] };
  arrivals.set(key, series);
  return series;
}
