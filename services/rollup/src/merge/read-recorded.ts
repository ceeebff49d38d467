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

const CLOCK_SKEW_MS = 60_000;
const PASSED_OVER = -1;

export interface RecordedSource {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'>;
  readonly settings: Pick<RollupSettings, 'topics' | 'maxDecodedBytes'>;
  /** The merge partition whose share of the history is loaded. */
  readonly partition: number;
  readonly signal: AbortSignal;
  /** Called for a record or native histogram that cannot be decoded. */
  readonly unreadable: (problem: string) => void;
}

interface SeriesPast {
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly windows: readonly RecordedWindow[];
  readonly samples: RecordedSample[];
}

/**
 * Loads a new group's history from the output of its earlier versions and of other groups. It reads all partitions,
 * because a changed rule may have been partitioned differently.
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
  // An aborted read leaves the history incomplete.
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
