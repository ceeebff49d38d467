// In `7b0213ac`, rollup computed the aggregates. This reads what it has left, so that they go on without a break.
import type { InheritedSample } from '@tandem/aggregates/aggregation';
import { lastRecordBefore } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { seriesKey, type Value } from '@tandem/promql';
import { type AggregatePeriod, HEADER, isAggregates, readHeader } from '@tandem/records';
import { inflate, readSamples } from '@tandem/remote-write';

import type { AggregatesContext } from './context.ts';

/** Rollup forgot a series after five minutes, and its interval was at most two. */
export const INHERITED_REACH_MS = 420_000;
/** It wrote a checkpoint at every interval. */
const RUNNING_MARGIN_MS = 10_000;

interface Periods {
  /** Oldest first. */
  readonly periods: readonly AggregatePeriod[];
  /** Whether that rollup is still at work. */
  readonly isRunning: boolean;
}

export const NO_PERIODS: Periods = { periods: [], isRunning: false };

/** Returns the target's periods. @throws {LogError} */
export async function readPeriods(context: AggregatesContext): Promise<Periods> {
  const { log, settings, id, now, stopping: signal } = context;
  const topic = settings.topics.rollups;
  if (topic === undefined) return NO_PERIODS;
  const { start, end } = await log.bounds(topic, 0);
  const checkpoint = await lastRecordBefore(log, { topic, partition: 0, signal }, end, start);
  const periods = (readHeader(checkpoint?.headers, 'aggregated') ?? []).filter(({ target }) => target === id);
  const quietMs = now() - (checkpoint?.timestampMs ?? 0);
  const isRunning = periods.some(({ isOpen, intervalMs }) => isOpen && quietMs < 2 * intervalMs + RUNNING_MARGIN_MS);
  return { periods, isRunning };
}

/** Returns the last sample of each aggregate of a period. @throws {LogError} */
export async function readInherited(
  { log, settings, id }: AggregatesContext,
  { lastMs }: AggregatePeriod,
  signal: AbortSignal,
): Promise<readonly InheritedSample[]> {
  const topic = settings.topics.rollups;
  if (topic === undefined) return [];
  const samples = new Map<string, InheritedSample>();
  for (let partition = await log.partitions(topic); partition-- > 0;) {
    const from = await log.offsetAt(topic, partition, lastMs - INHERITED_REACH_MS);
    const { end: until } = await log.bounds(topic, partition);
    for await (const { records } of log.read({ topic, partition, from, until, signal })) {
      for (const { headers, value } of records) {
        if (value === null || !isAggregates(headers) || headers[HEADER.target] !== id) continue;
        inflate(value, settings.maxDecodedBytes, (data) => readLastInto(samples, headers[HEADER.tenant] ?? '', data));
      }
    }
  }
  signal.throwIfAborted();
  return [...samples.values()];
}

function readLastInto(samples: Map<string, InheritedSample>, tenant: string, data: Uint8Array): void {
  let labels: readonly Label[] = [];
  const note = (_series: number, timeMs: number, value?: Value): void => {
    const key = tenant + seriesKey(labels);
    if (timeMs > (samples.get(key)?.timeMs ?? 0)) samples.set(key, { tenant, labels, timeMs, value });
  };
  readSamples('v1', data, {
    series: (_high, _low, readLabels) => {
      labels = readLabels();
      return 0;
    },
    sample: note,
    stale: note,
    histogram: (series, timeMs, message) => {
      const read = fromMessage(message);
      if (read.ok) note(series, timeMs, read.value);
    },
  });
}
