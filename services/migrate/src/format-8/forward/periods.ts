// In format 4, rollup computed the aggregates and wrote them to `rollups`. Its checkpoint listed the *periods* in which
// it did so, and formats 5 to 7 copied those into a store's entries.
import { type AggregateEntry, type ClusterLabels, entryFinder, kindByName, valueOf } from '@tandem/aggregates/entries';
import { type FormChange, Version } from '@tandem/aggregates/forms';
import { lastRecordBefore } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { seriesKey, type Value } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { HEADER, isAggregates } from '@tandem/records';
import { inflate, readSamples } from '@tandem/remote-write';

import type { MigrationContext } from '../../step/step.ts';

/** Times are Unix ms. */
export interface Period {
  readonly target: string;
  readonly entries: readonly AggregateEntry[];
  readonly intervalMs: number;
  readonly clusters: ClusterLabels;
  /** The samples are newer than this. */
  readonly fromMs: number;
  /** The last evaluation, or `fromMs`. */
  readonly lastMs: number;
  /** Whether further evaluations were to follow. */
  readonly isOpen: boolean;
}

/** The last sample that rollup has written of an aggregate. A stale marker has no value. */
export interface LastSample {
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly timeMs: number;
  readonly value: Value | undefined;
}

const CHECKPOINT_HEADER = 'aggregated';
/** Rollup has not noted scrape intervals. Each series finds a longer one by itself, and the aggregator corrects the form. */
const UNKNOWN_SCRAPE_MS = 1000;

export function parsePeriods(text: string | undefined): readonly Period[] {
  return text === undefined || text === '' ? [] : (JSON.parse(text) as readonly Period[]);
}

/** Returns the periods of all stores, oldest first. Rollup's own step leaves them out of the next checkpoint. */
export async function periodsInCheckpoint({
  log,
  topic: nameOf,
  signal,
}: MigrationContext): Promise<readonly Period[]> {
  const topic = nameOf('rollups');
  const { start, end } = await log.bounds(topic, 0);
  const checkpoint = await lastRecordBefore(log, { topic, partition: 0, signal }, end, start);
  return parsePeriods(checkpoint?.headers[CHECKPOINT_HEADER]);
}

/** A period that no other follows at once is ended by a version without entries. */
export function versionsOf(periods: readonly Period[]): readonly Version[] {
  return periods.flatMap((period, index) => {
    const { entries, intervalMs, clusters, fromMs, lastMs, isOpen } = period;
    const version = new Version({ entries, intervalMs, clusters }, fromMs);
    if (isOpen || (periods[index + 1]?.fromMs ?? Infinity) <= lastMs) return [version];
    return [version, new Version({ entries: [], intervalMs, clusters }, lastMs)];
  });
}

/** Returns the key of an aggregate's metric. An entry that drops `job` has left none. */
export function metricKeyOf(version: Version, { tenant, labels }: LastSample): string {
  return JSON.stringify([
    tenant,
    version.clusterOf(tenant, labels),
    valueOf(labels, 'job'),
    valueOf(labels, METRIC_NAME),
  ]);
}

/** Returns the forms that rollup has given to the metrics of its aggregates, by their keys. */
export function formsOf(
  versions: readonly Version[],
  samples: readonly LastSample[],
): ReadonlyMap<string, readonly FormChange[]> {
  const forms = new Map<string, FormChange[]>();
  for (const version of versions) {
    const { fromMs } = version;
    const { entries, intervalMs = 0 } = version.settings;
    // An aggregate lacks the labels that its entry drops, so only the selectors can find that entry.
    const entryOf = entryFinder(entries.map((entry) => ({ ...entry, without: [METRIC_NAME] })));
    for (const sample of samples) {
      const key = metricKeyOf(version, sample);
      const entry = forms.get(key)?.at(-1)?.fromMs === fromMs ? undefined : entryOf(sample.labels);
      if (entry === undefined) continue;
      const kind = entry.type ?? kindByName(valueOf(sample.labels, METRIC_NAME));
      forms
        .getOrInsert(key, [])
        .push({ fromMs, form: { kind, isCertain: false, scrapeMs: UNKNOWN_SCRAPE_MS, intervalMs } });
    }
  }
  return forms;
}

/** Returns the last sample of each aggregate of a store that `rollups` still has. */
export async function lastSamplesOf(context: MigrationContext, id: string): Promise<readonly LastSample[]> {
  const { log, signal } = context;
  const topic = context.topic('rollups');
  const samples = new Map<string, LastSample>();
  for (let partition = 0; partition < (await log.partitions(topic)); partition++) {
    const { start: from, end: until } = await log.bounds(topic, partition);
    for await (const { records } of log.read({ topic, partition, from, until, signal })) {
      for (const { headers, value } of records) {
        if (value === null || !isAggregates(headers) || headers[HEADER.target] !== id) continue;
        inflate(value, Infinity, (data) => readLastInto(samples, headers[HEADER.tenant] ?? '', data));
      }
    }
  }
  signal.throwIfAborted();
  return [...samples.values()];
}

function readLastInto(samples: Map<string, LastSample>, tenant: string, data: Uint8Array): void {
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
