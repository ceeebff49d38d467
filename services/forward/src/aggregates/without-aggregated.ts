import type { Label } from '@tandem/prometheus/series';
import type { DedupedHeaders } from '@tandem/records';
import {
  compress,
  decompress,
  encode,
  type Failure,
  merge,
  type Protocol,
  readSamples,
  type SampleInput,
} from '@tandem/remote-write';

import type { Aggregated, AggregatedTimes } from './aggregated-times.ts';

/** Every series with a usual scrape interval has a sample within this time. */
const MARKING_MS = 120_000;

/** The series that aggregates stand for in a request, and those that they stood for a while before. */
export interface Replaced {
  readonly now: Aggregated;
  readonly before: Aggregated | undefined;
}

/** A record counts by its newest sample. */
export function replacedIn(
  { span, tenant, pair }: Pick<DedupedHeaders, 'span' | 'tenant' | 'pair'>,
  times: Pick<AggregatedTimes, 'at'> | undefined,
): Replaced | undefined {
  if (span === undefined || times === undefined) return undefined;
  const now = times.at(span.maxTimestampMs, tenant, pair?.cluster);
  return now && { now, before: times.at(span.maxTimestampMs - now.intervalMs - MARKING_MS, tenant, pair?.cluster) };
}

export interface Reduced {
  readonly ok: true;
  /** Uncompressed. It is `undefined` if nothing has changed. */
  readonly body: Uint8Array | undefined;
  readonly removedSamples: number;
  readonly markers: number;
}

/**
 * Removes the series that aggregates stand for. One that the target got until just now ends with a stale marker
 * once its aggregate has a value, or queries would count both for five minutes.
 */
export function withoutAggregated(protocol: Protocol, data: Uint8Array, { now, before }: Replaced): Reduced | Failure {
  const rest = now.remover.relabel(protocol, data);
  if (!rest.ok) return rest;
  const reduced = { ok: true, body: rest.body, removedSamples: rest.droppedSamples, markers: 0 } as const;
  if (rest.body === undefined || before === now) return reduced;
  const ended = endedSeries(protocol, data, now.firstMs, (labels) => now.has(labels) && before?.has(labels) !== true);
  if (ended.length === 0) return reduced;
  const parts = [rest.body, encode(protocol, ended)].filter(({ length }) => length > 0);
  const merged = merge(protocol, parts.map(compress));
  const whole = merged.ok ? decompress(merged.block, Infinity) : merged;
  return whole.ok ? { ...reduced, body: whole.data, markers: ended.length } : whole;
}

interface Ended {
  readonly labels: readonly Label[];
  readonly samples: SampleInput[];
}

/** Returns for each series that ends its own marker, or one in place of its first sample from a time on. */
function endedSeries(
  protocol: Protocol,
  data: Uint8Array,
  fromMs: number,
  ends: (labels: readonly Label[]) => boolean,
): Ended[] {
  const all: Ended[] = [];
  const mark = (series: number, timestampMs: number): void => {
    if (all[series]?.samples.length === 0) all[series].samples.push({ value: 0, timestampMs, stale: true });
  };
  const replace: typeof mark = (series, timestampMs) => {
    if (timestampMs >= fromMs) mark(series, timestampMs);
  };
  readSamples(protocol, data, {
    series: (_high, _low, readLabels) => {
      const labels = readLabels();
      return ends(labels) ? all.push({ labels, samples: [] }) - 1 : -1;
    },
    ...{ sample: replace, stale: mark, histogram: replace },
  });
  return all.filter(({ samples }) => samples.length > 0);
}
