import { type LogRecord, type PartitionSource, readToBarrier, type RecordReader } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import type { Label } from '@tandem/prometheus/series';
import { HEADER, isBody } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';

import { labelsKey } from '../engine/labels/grouping.ts';
import { mergePartitionOf } from '../engine/merge/merge-stage.ts';
import type { RecordedSample } from '../engine/merge/recorded-history.ts';
import type { PlannedGroup } from '../engine/plan/plan-groups.ts';
import type { RecordedWindow } from '../engine/plan/program.ts';
import type { Element } from '../engine/value.ts';
import { CLOCK_SKEW_MS, readBody, sortedLabels } from '../records/read-body.ts';
import type { RollupSettings } from '../settings.ts';
import type { GroupState, MissingHistory, SeriesByKey } from './group-state.ts';

const SKIPPED = -1;

interface RecordedSource {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'>;
  readonly settings: Pick<RollupSettings, 'topics' | 'maxDecodedBytes'>;
  /** The merge partition whose share of the history is loaded. */
  readonly partition: number;
  readonly signal: AbortSignal;
  /** Called for a record or native histogram that cannot be decoded. */
  readonly unreadable: (problem: string) => void;
}

interface SeriesHistory {
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly windows: readonly RecordedWindow[];
  readonly samples: RecordedSample[];
}

/**
 * Loads a new group's history from the output of its earlier versions and of other groups. It reads all partitions,
 * because a changed rule may have been partitioned differently.
 */
export async function restoreHistory(
  group: GroupState,
  { afterMs, beforeMs }: MissingHistory,
  source: RecordedSource,
): Promise<void> {
  const { log, settings, signal, unreadable } = source;
  const { partials, rollups: topic } = settings.topics;
  const partitions = await log.partitions(partials);
  const history = new Map<string, SeriesHistory>();
  const windowsOf = (labels: readonly Label[]): readonly RecordedWindow[] => {
    const metric = labels.find(({ name }) => name === METRIC_NAME)?.value;
    return group.planned.windows.filter(
      (window) => window.metric === metric && mergePartitionOf(window, labels, partitions) === source.partition,
    );
  };
  const onRecord = (record: LogRecord): void => {
    if (!isBody(record.headers)) return;
    const problem = readBody(record, settings.maxDecodedBytes, (tenant) =>
      historyReader(history, tenant, windowsOf, unreadable),
    );
    if (problem !== undefined) unreadable(problem);
  };
  for (let partition = 0; partition < partitions; partition++) {
    const from = await log.offsetAt(topic, partition, afterMs - CLOCK_SKEW_MS);
    await readToBarrier(log, { topic, partition, signal }, from, onRecord);
  }
  // An aborted read leaves the history incomplete.
  signal.throwIfAborted();
  for (const { tenant, labels, windows, samples } of history.values()) {
    const needed = samples.filter(({ timeMs }) => timeMs > afterMs && timeMs < beforeMs);
    if (needed.length === 0) continue;
    needed.sort((a, b) => a.timeMs - b.timeMs);
    for (const window of windows) group.historyOf(tenant).restore(window, labels, needed);
  }
}

function historyReader(
  history: Map<string, SeriesHistory>,
  tenant: string,
  windowsOf: (labels: readonly Label[]) => readonly RecordedWindow[],
  unreadable: (problem: string) => void,
): SampleReader {
  let samples: RecordedSample[] = [];
  return {
    series: (high, low, unsorted) => {
      const key = `${high} ${low} ${tenant}`;
      const existing = history.get(key);
      if (existing === undefined) {
        const labels = sortedLabels(unsorted());
        const windows = windowsOf(labels);
        if (windows.length === 0) return SKIPPED;
        samples = [];
        history.set(key, { tenant, labels, windows, samples });
      } else ({ samples } = existing);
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

const decoder = new TextDecoder();

/** Series by tenant. */
type SeriesOfTenants = Map<string, Map<string, Element>>;

/** Reads the last output of cumulative groups back from a partition of `rollups`, by group id and tenant. */
export async function readLastRecorded(
  log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>,
  { topic, partition, signal }: PartitionSource,
  recorded: ReadonlyMap<string, number>,
  groups: readonly PlannedGroup[],
  maxDecodedBytes: number,
): Promise<ReadonlyMap<string, ReadonlyMap<string, SeriesByKey>>> {
  const cumulative = new Set(groups.filter(({ isCumulative }) => isCumulative).map(({ id }) => id));
  const evaluations = new Map([...recorded].filter(([group]) => cumulative.has(group)));
  const seriesByGroup = new Map<string, SeriesOfTenants>();
  for (const group of evaluations.keys()) seriesByGroup.set(group, new Map());
  if (seriesByGroup.size === 0) return seriesByGroup;
  const from = await log.offsetAt(topic, partition, Math.min(...evaluations.values()) - CLOCK_SKEW_MS);
  const { end } = await log.bounds(topic, partition);
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    for (const record of records) {
      const group = decodeGroupId(record);
      const series = seriesByGroup.get(group);
      if (series === undefined || !isBody(record.headers)) continue;
      // Each record belongs to one evaluation, so most can be skipped without decompressing them.
      if (record.headers[HEADER.maxTimestamp] !== String(evaluations.get(group))) continue;
      readBody(record, maxDecodedBytes, (tenant) => lastValueReader(series, tenant));
    }
  }
  return seriesByGroup;
}

function decodeGroupId({ key }: LogRecord): string {
  return key === null ? '' : decoder.decode(key);
}

/** Collects a tenant's values and ignores stale markers. */
function lastValueReader(tenants: SeriesOfTenants, tenant: string): SampleReader {
  const series = tenants.get(tenant) ?? new Map<string, Element>();
  tenants.set(tenant, series);
  let labels: readonly Label[] = [];
  return {
    series: (_high, _low, readLabels) => {
      labels = sortedLabels(readLabels());
      return 0;
    },
    sample: (_series, _timeMs, value) => {
      series.set(labelsKey(labels), { labels, value });
    },
    stale: () => undefined,
    histogram: () => undefined,
  };
}
