import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { TracedSample } from '../../data/traced-samples.ts';
import type { Findings } from '../findings.ts';
import type { LogContents } from './contents.ts';

/** This is the shortest allowed interval, so that every fault hits an evaluation. */
export const EVALUATION_INTERVAL_MS = 1000;
/** On a busy machine the first samples of a cluster take seconds, and nothing else lets a rule wait for those. */
export const QUERY_OFFSET_MS = 5000;
/** A partition's new owner must rebuild this whole window. */
const WINDOW_MS = 30_000;
/** A watermark may wait two minutes for a silent cluster or a hole, and trails the samples by its delay. */
const MOST_BEHIND_MS = 150_000;

/** The inputs are integers, so the order of additions does not matter. */
const RULES = {
  'cluster:chaos:sum': 'sum by (cluster) (chaos_total)',
  'cluster:chaos:samples': `sum by (cluster) (count_over_time(chaos_total[${WINDOW_MS}ms]))`,
  'cluster:chaos:share': 'cluster:chaos:sum / on () group_left () sum(cluster:chaos:sum)',
} as const;

/** The group whose results {@link auditRollups} knows. */
export const CHAOS_GROUP = { name: 'chaos', rules: Object.entries(RULES).map(([record, expr]) => ({ record, expr })) };

/** Writes the rule file and returns the `rollup` section that uses it. */
export function rollupConfig(dir: string): string {
  const file = join(dir, 'rules.yml');
  writeFileSync(file, JSON.stringify({ groups: [{ ...CHAOS_GROUP, query_offset: `${QUERY_OFFSET_MS}ms` }] }));
  return `rollup: { rule_files: [${JSON.stringify(file)}], evaluation_interval: ${EVALUATION_INTERVAL_MS}ms }\n`;
}

/** Values by series and timestamp, in log order. */
type RecordedValues = Map<string, number[]>;

/**
 * Checks that each evaluation is in `rollups` once, with the value of an undisturbed run, starting at the first one
 * that all partitions have. One that no watermark has made due may be missing, but not wrong. Returns the number of
 * evaluations.
 */
export function auditRollups(
  { rollups, ...source }: Pick<LogContents, 'deduped' | 'watermarks' | 'rollups'>,
  findings: Findings,
  queryOffsetMs = 0,
): number {
  const fromMs = firstOfAll(rollups);
  const { evaluations, dueMs } = expectedRollups(source, queryOffsetMs);
  const expected = [...evaluations].filter(([timeMs]) => timeMs >= fromMs);
  const early = evaluations.size - expected.length;
  findings.excuses.add('an evaluation before the first that all partitions have', early);
  auditEnd(newestOf(source.deduped) - dueMs, findings);
  const recorded = recordedFrom(rollups, fromMs);
  const audited = new Set(expected.flatMap(([timeMs]) => (timeMs <= dueMs ? [timeMs] : [])));
  for (const [timeMs, values] of expected) {
    for (const [series, value] of values) {
      const key = `${series}@${timeMs}`;
      if (timeMs > dueMs && !recorded.has(key)) continue;
      auditValues(key, value, recorded.get(key) ?? [], findings);
      recorded.delete(key);
      audited.add(timeMs);
    }
  }
  for (const key of recorded.keys()) findings.add('unexpected evaluation in rollups', key);
  return audited.size;
}

function newestOf(deduped: LogContents['deduped']): number {
  return deduped.flatMap(({ samples }) => samples).reduce((most, { timestampMs }) => Math.max(most, timestampMs), 0);
}

/** Tandem's own watermarks say which evaluations are due, so they must keep up with the samples. */
function auditEnd(behindMs: number, findings: Findings): void {
  if (behindMs > MOST_BEHIND_MS) findings.add('evaluations stop while samples go on', `${behindMs} ms before the end`);
  else findings.excuses.add('an evaluation after the last watermark', Math.floor(behindMs / EVALUATION_INTERVAL_MS));
}

function auditValues(key: string, value: number, got: readonly number[], findings: Findings): void {
  if (got.length === 0) findings.add('evaluation missing in rollups', key);
  if (got.length > 1) findings.add('evaluation more than once in rollups', `${key}: ${got.join(', ')}`);
  const other = got.find((one) => !Object.is(one, value));
  if (other !== undefined) findings.add('evaluation with a wrong value', `${key}=${other}, not ${value}`);
}

function firstOfAll(rollups: LogContents['rollups']): number {
  const firstMs = new Map<number, number>();
  for (const { partition, headers } of rollups) {
    if (!firstMs.has(partition)) firstMs.set(partition, headers.span?.minTimestampMs ?? Infinity);
  }
  return Math.max(...firstMs.values());
}

function recordedFrom(rollups: LogContents['rollups'], fromMs: number): RecordedValues {
  const recorded: RecordedValues = new Map();
  for (const { series, timestampMs, value } of rollups.flatMap(({ samples }) => samples)) {
    const key = `${series}@${timestampMs}`;
    if (timestampMs >= fromMs) recorded.set(key, [...(recorded.get(key) ?? []), value]);
  }
  return recorded;
}

/** Values by series name. NaN marks the end of a series. */
type Evaluation = ReadonlyMap<string, number>;

interface Sums {
  readonly sum: number;
  readonly samples: number;
}
type SumsByCluster = ReadonlyMap<string, Sums>;

type Source = Pick<LogContents, 'deduped' | 'watermarks'>;

interface Evaluations<Value> {
  /** By timestamp, up to the first one after the newest sample. */
  readonly evaluations: ReadonlyMap<number, Value>;
  /** The last one that a watermark has made due. */
  readonly dueMs: number;
}

/** Computes from `deduped` the evaluations of an undisturbed run. */
function expectedRollups(contents: Source, queryOffsetMs: number): Evaluations<Evaluation> {
  const partitions = [...new Set(contents.watermarks.map(({ partition }) => partition))];
  const all = partitions.map((partition) => sumsOf(contents, partition, queryOffsetMs));
  const [first, ...others] = all.map(({ evaluations }) => evaluations);
  const expected = new Map<number, Evaluation>();
  let before: Evaluation = new Map();
  for (const [timeMs, sums] of first ?? []) {
    const parts = others.map((other) => other.get(timeMs));
    if (parts.includes(undefined)) continue;
    const values = evaluate([sums, ...parts.filter((part) => part !== undefined)]);
    const ended = [...before].filter(([series, value]) => !Number.isNaN(value) && !values.has(series));
    for (const [series] of ended) values.set(series, NaN);
    expected.set(timeMs, values);
    before = values;
  }
  return { evaluations: expected, dueMs: all.length === 0 ? -Infinity : Math.min(...all.map(({ dueMs }) => dueMs)) };
}

/** Returns a partition's sums for each evaluation, over the samples before the watermark that makes it due, or all. */
function sumsOf({ deduped, watermarks }: Source, partition: number, queryOffsetMs: number): Evaluations<SumsByCluster> {
  const given = new Map<number, SumsByCluster>();
  const series = new Map<string, TracedSample[]>();
  const records = deduped.filter((record) => record.partition === partition).values();
  let record = records.next();
  let lastMs: number | undefined;
  for (const { offset, watermarkMs } of watermarks.filter((one) => one.partition === partition)) {
    for (; record.done !== true && record.value.offset < offset; record = records.next())
      keep(record.value.samples, series);
    const dueMs = Math.floor((watermarkMs - queryOffsetMs) / EVALUATION_INTERVAL_MS) * EVALUATION_INTERVAL_MS;
    // Evaluations start after the first watermark.
    lastMs ??= dueMs;
    for (; lastMs < dueMs; lastMs += EVALUATION_INTERVAL_MS) {
      given.set(lastMs + EVALUATION_INTERVAL_MS, sumAt(lastMs + EVALUATION_INTERVAL_MS, series));
    }
  }
  const dueMs = lastMs ?? -Infinity;
  for (; record.done !== true; record = records.next()) keep(record.value.samples, series);
  const newestMs = newestOf(deduped);
  for (let timeMs = lastMs ?? Infinity; timeMs < newestMs; timeMs += EVALUATION_INTERVAL_MS)
    given.set(timeMs + EVALUATION_INTERVAL_MS, sumAt(timeMs + EVALUATION_INTERVAL_MS, series));
  return { evaluations: given, dueMs };
}

function keep(samples: readonly TracedSample[], series: Map<string, TracedSample[]>): void {
  for (const sample of samples) {
    const known = series.get(sample.series);
    if (known === undefined) series.set(sample.series, [sample]);
    else known.push(sample);
  }
}

function sumAt(timeMs: number, series: ReadonlyMap<string, readonly TracedSample[]>): SumsByCluster {
  const byCluster = new Map<string, Sums>();
  for (const [name, samples] of series) {
    const last = samples.findLastIndex(({ timestampMs }) => timestampMs <= timeMs);
    const before = samples.findLastIndex(({ timestampMs }) => timestampMs <= timeMs - WINDOW_MS);
    add(byCluster, clusterOf(name), { sum: samples[last]?.value ?? 0, samples: last - before });
  }
  return byCluster;
}

function clusterOf(series: string): string {
  return series.slice(0, series.indexOf('/'));
}

function add(byCluster: Map<string, Sums>, cluster: string, more: Sums): void {
  const { sum, samples } = byCluster.get(cluster) ?? { sum: 0, samples: 0 };
  byCluster.set(cluster, { sum: sum + more.sum, samples: samples + more.samples });
}

function evaluate(parts: readonly SumsByCluster[]): Map<string, number> {
  const together = new Map<string, Sums>();
  for (const part of parts) for (const [cluster, sums] of part) add(together, cluster, sums);
  const total = [...together.values()].reduce((all, { sum }) => all + sum, 0);
  const values = new Map<string, number>();
  const record = (cluster: string, rule: keyof typeof RULES, value: number): void => {
    values.set(`${cluster}/${rule}`, value);
  };
  for (const [cluster, { sum, samples }] of together) {
    if (sum > 0) {
      record(cluster, 'cluster:chaos:sum', sum);
      record(cluster, 'cluster:chaos:share', sum / total);
    }
    if (samples > 0) record(cluster, 'cluster:chaos:samples', samples);
  }
  return values;
}
