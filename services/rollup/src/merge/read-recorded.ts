import { fromMessage } from '@tandem/prometheus/histogram';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import { isBody } from '@tandem/records';
import { type SampleReader } from '@tandem/remote-write';
import { placeOf } from '../engine/merge/place.ts';
import { type RecordedSample } from '../engine/merge/recorded-past.ts';
import { type RecordedWindow } from '../engine/plan/recorded-window.ts';
import { type Label } from '@tandem/prometheus/series';
import { type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';

import { readBody, sortedLabels } from '../read-body.ts';
import { type RollupSettings } from '../settings.ts';
import { type GroupInPlace, type MissingPast } from './group-in-place.ts';

/** By how much clocks of senders may be ahead of the log's, ms: what was recorded may have been written so much earlier. */
const CLOCK_SKEW_MS = 60_000;
const PASSED_OVER = -1;

/** Where what was recorded is read. */
export interface RecordedSource {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'>;
  readonly settings: Pick<RollupSettings, 'topics' | 'maxDecodedBytes'>;
  /** The place that remembers its part of it. */
  readonly partition: number;
  readonly signal: AbortSignal;
  /** Told of a record, or a native histogram, that cannot be read. */
  readonly unreadable: (problem: string) => void;
}

/** What was recorded of a series that a place needs. */
interface SeriesPast {
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly windows: readonly RecordedWindow[];
  readonly samples: RecordedSample[];
}

/**
 * Gives a group that begins what was recorded before it: by itself when its rules were others, and by other groups. A rule that
 * was changed may have been in other places, so all partitions are read.
 */
export async function rememberRecorded(
  group: GroupInPlace,
  { afterMs, beforeMs }: MissingPast,
  source: RecordedSource,
): Promise<void> {
  const { log, settings, signal, unreadable } = source;
  const { partials, rollups: topic } = settings.topics;
  const places = await log.partitions(partials);
  const past = new Map<string, SeriesPast>();
  const windowsOf = (labels: readonly Label[]): readonly RecordedWindow[] => {
    const metric = labels.find(({ name }) => name === METRIC_NAME)?.value;
    return group.planned.windows.filter(
      (window) => window.metric === metric && placeOf(window, labels, places) === source.partition,
    );
  };
  const take = (record: LogRecord): void => {
    if (!isBody(record.headers)) return;
    const problem = readBody(record, settings.maxDecodedBytes, (tenant) =>
      readerInto(past, { tenant, windowsOf, unreadable }),
    );
    if (problem !== undefined) unreadable(problem);
  };
  for (let partition = 0; partition < places; partition++) {
    const from = await log.offsetAt(topic, partition, afterMs - CLOCK_SKEW_MS);
    await readToBarrier(log, { topic, partition, signal }, from, take);
  }
  // Where that ended the reading, the past is not whole.
  signal.throwIfAborted();
  for (const { tenant, labels, windows, samples } of past.values()) {
    const needed = samples.filter(({ timeMs }) => timeMs > afterMs && timeMs < beforeMs);
    if (needed.length === 0) continue;
    needed.sort((a, b) => a.timeMs - b.timeMs);
    for (const window of windows) group.pastOf(tenant).remember(window, labels, needed);
  }
}

function readerInto(
  past: Map<string, SeriesPast>,
  {
    tenant,
    windowsOf,
    unreadable,
  }: {
    readonly tenant: string;
    readonly windowsOf: (labels: readonly Label[]) => readonly RecordedWindow[];
    readonly unreadable: (problem: string) => void;
  },
): SampleReader {
  let samples: RecordedSample[] = [];
  return {
    series: (high, low, unsorted) => {
      const key = `${high} ${low} ${tenant}`;
      const known = past.get(key);
      if (known === undefined) {
        const labels = sortedLabels(unsorted());
        const windows = windowsOf(labels);
        if (windows.length === 0) return PASSED_OVER;
        samples = [];
        past.set(key, { tenant, labels, windows, samples });
      } else ({ samples } = known);
      return 0;
    },
    sample: (_series, timeMs, value) => samples.push({ timeMs, value }),
    stale: (_series, timeMs) => samples.push({ timeMs, value: 'stale' }),
    histogram: (_series, timeMs, message) => {
      const histogram = fromMessage(message);
      if (histogram.ok) samples.push({ timeMs, value: histogram.value });
      else unreadable(histogram.error);
    },
  };
}
