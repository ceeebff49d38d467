import { HEADER, isBody } from '@tandem/records';
import { type SampleReader } from '@tandem/remote-write';
import { type Element } from '../engine/value.ts';
import { labelsKey } from '../engine/labels/grouping.ts';
import { type PlannedGroup } from '../engine/plan/plan-groups.ts';
import { type Label } from '@tandem/prometheus/series';
import { type LogRecord, type PartitionSource, type RecordReader } from '@tandem/log';

import { readBody, sortedLabels } from '../read-body.ts';
import { type RollupSettings } from '../settings.ts';
import { type SeriesByKey } from './recorded-series.ts';

const CLOCK_SKEW_MS = 60_000;

const decoder = new TextDecoder();

/** Series by tenant. */
type SeriesOfTenants = Map<string, Map<string, Element>>;

export interface LastEvaluations {
  /** The last evaluation of each group, Unix ms. */
  readonly recorded: ReadonlyMap<string, number>;
  readonly groups: readonly PlannedGroup[];
  readonly settings: Pick<RollupSettings, 'maxDecodedBytes'>;
}

/** Reads the last output of cumulative groups back from a partition of `rollups`, by group id and tenant. */
export async function readLastRecorded(
  log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>,
  { topic, partition, signal }: PartitionSource,
  { recorded, groups, settings }: LastEvaluations,
): Promise<ReadonlyMap<string, ReadonlyMap<string, SeriesByKey>>> {
  const addingUp = new Set(groups.filter(({ addsUp }) => addsUp).map(({ id }) => id));
  const evaluations = new Map([...recorded].filter(([group]) => addingUp.has(group)));
  const found = new Map<string, SeriesOfTenants>();
  for (const group of evaluations.keys()) found.set(group, new Map());
  if (found.size === 0) return found;
  const from = await log.offsetAt(topic, partition, Math.min(...evaluations.values()) - CLOCK_SKEW_MS);
  const { end } = await log.bounds(topic, partition);
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    for (const record of records) {
      const group = groupOf(record);
      const series = found.get(group);
      if (series === undefined || !isBody(record.headers)) continue;
      // Each record belongs to one evaluation, so most can be skipped without decompressing them.
      if (record.headers[HEADER.maxTimestamp] !== String(evaluations.get(group))) continue;
      readBody(record, settings.maxDecodedBytes, (tenant) => readerInto(series, tenant));
    }
  }
  return found;
}

function groupOf({ key }: LogRecord): string {
  return key === null ? '' : decoder.decode(key);
}

/** Collects a tenant's values and ignores stale markers. */
function readerInto(tenants: SeriesOfTenants, tenant: string): SampleReader {
  const series = tenants.get(tenant) ?? new Map<string, Element>();
  tenants.set(tenant, series);
  let labels: readonly Label[] = [];
  return {
    series: (_high, _low, read) => {
      labels = sortedLabels(read());
      return 0;
    },
    sample: (_series, _timeMs, value) => {
      series.set(labelsKey(labels), { labels, value });
    },
    stale: () => undefined,
    histogram: () => undefined,
  };
}
