import { fromMessage, toMessage } from '@tandem/prometheus/histogram';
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
  Relabeler,
  type SeriesInput,
} from '@tandem/remote-write';

import { type Aggregated, type AggregatedTimes, startOf } from './aggregated-times.ts';

/** Every series with a usual scrape interval has a sample within this time. */
const MARKING_MS = 120_000;

/** The beginning of a period, for a request that is close to it. */
interface Change {
  /** Unix ms. */
  readonly atMs: number;
  readonly before: Aggregated | undefined;
  /** Whether the request also has samples from before. */
  readonly isWithin: boolean;
}

/** The series that aggregates stand for in a request. */
export interface Replaced {
  readonly now: Aggregated;
  readonly change: Change | undefined;
}

export function replacedIn(
  { span, tenant, pair }: Pick<DedupedHeaders, 'span' | 'tenant' | 'pair'>,
  times: Pick<AggregatedTimes, 'at'> | undefined,
): Replaced | undefined {
  const now = span && times?.at(span.maxTimestampMs, tenant, pair?.cluster);
  if (span === undefined || now === undefined) return undefined;
  const atMs = startOf(now.period, tenant, pair?.cluster);
  if (span.minTimestampMs > atMs + MARKING_MS)
    return now.period.entries.length > 0 ? { now, change: undefined } : undefined;
  return {
    now,
    change: { atMs, before: times?.at(atMs, tenant, pair?.cluster), isWithin: span.minTimestampMs <= atMs },
  };
}

export interface Reduced {
  readonly ok: true;
  /** Uncompressed. It is `undefined` if nothing has changed. */
  readonly body: Uint8Array | undefined;
  readonly removedSamples: number;
  readonly markers: number;
}

/** Removes the samples that aggregates stand for. */
export function withoutAggregated(protocol: Protocol, data: Uint8Array, { now, change }: Replaced): Reduced | Failure {
  const earlier = change?.isWithin === true ? change.before : undefined;
  const remover = earlier && new Relabeler((labels) => (now.has(labels) || earlier.has(labels) ? undefined : labels));
  const rest = (remover ?? now.remover).relabel(protocol, data);
  if (!rest.ok) return rest;
  const reduced = { ok: true, body: rest.body, removedSamples: rest.droppedSamples, markers: 0 } as const;
  if (rest.body === undefined || change === undefined) return reduced;
  const { kept, markers } = handOver(protocol, data, now, change);
  if (kept.length + markers.length === 0) return reduced;
  const parts = [rest.body, encode(protocol, [...kept, ...markers])].filter(({ length }) => length > 0);
  const merged = merge(protocol, parts.map(compress));
  const whole = merged.ok ? decompress(merged.block, Infinity) : merged;
  if (!whole.ok) return whole;
  return { ok: true, body: whole.data, removedSamples: rest.droppedSamples - kept.length, markers: markers.length };
}

/**
 * Looks at the series that a change of entries adds to the aggregates or takes out of them. Forward sends `kept`, their
 * samples from the time without an aggregate. It also sends `markers`, which end the newly aggregated series in the
 * store. Otherwise the store would return such a series beside its aggregate for five minutes, and a sum would double.
 */
function handOver(
  protocol: Protocol,
  data: Uint8Array,
  now: Aggregated,
  { atMs, before, isWithin }: Change,
): Record<'kept' | 'markers', readonly SeriesInput[]> {
  const [kept, markers]: [SeriesInput[], SeriesInput[]] = [[], []];
  const { fromMs, intervalMs } = now.period;
  // Forward dates a marker just before the first aggregate, so that queries see a raw gauge until then.
  const floatMarkerMs = (timeMs: number): number =>
    timeMs > fromMs ? Math.max(timeMs, fromMs + intervalMs - 1) : timeMs;
  let labels: readonly Label[] = [];
  let isTaken = false;
  const isKept = (timeMs: number): boolean => isTaken === timeMs <= atMs;
  const mark = (timestampMs: number): void => {
    if (isTaken && markers.at(-1)?.labels !== labels)
      markers.push({ labels, samples: [{ value: 0, timestampMs, stale: true }] });
  };
  readSamples(protocol, data, {
    series: (_high, _low, readLabels) => {
      labels = readLabels();
      isTaken = now.has(labels);
      return isTaken !== (before?.has(labels) === true) && (isTaken || isWithin) ? 0 : -1;
    },
    sample: (_series, timestampMs, value) => {
      if (isKept(timestampMs)) kept.push({ labels, samples: [{ value, timestampMs }] });
      else mark(floatMarkerMs(timestampMs));
    },
    // Prometheus refuses a second marker for the same time if the series has histograms.
    histogram: (_series, timestampMs, message) => {
      // The encoder writes only float counts.
      const read = isKept(timestampMs) ? fromMessage(message) : undefined;
      if (read?.ok === true)
        kept.push({ labels, samples: [], histograms: [{ message: toMessage(read.value), timestampMs }] });
      else mark(timestampMs);
    },
    stale: (_series, timestampMs) => {
      if (isKept(timestampMs)) kept.push({ labels, samples: [{ value: 0, timestampMs, stale: true }] });
      else mark(floatMarkerMs(timestampMs));
    },
  });
  return { kept, markers };
}
