// Writes and reads all that an aggregation needs to go on. Everything keeps its order, on which the results depend.
import type { Buckets, ResetHint } from '@tandem/prometheus/histogram';
import { sharedLabel } from '@tandem/prometheus/series';
import { labelsFromTexts, labelsToTexts, type Value } from '@tandem/promql';
import type { AggregatorState } from '@tandem/records';

import { GAUGE_OPERATORS, METRIC_KINDS } from '../entries/index.ts';
import { metricNameOf } from '../forms/version.ts';
import type { Aggregation } from './aggregation.ts';
import type { Job } from './job.ts';
import { LateGrowth, type LateSeries } from './late-growth.ts';
import type { Metric } from './metric.ts';
import type { Output } from './output.ts';
import { Series } from './series.ts';
import { bytesOfContents, SERIES_PER_PART } from './sizes.ts';
import type { Stretch } from './slot.ts';
import type { Tenant } from './tenant.ts';

type StoredMetric = AggregatorState['metrics'][number];
type StoredOutput = StoredMetric['outputs'][number];
type StoredStretch = StoredOutput['waiting'][number];

const STATES = ['raw', 'taken', 'ended', 'moved'] as const;
const HINTS: readonly ResetHint[] = ['unknown', 'reset', 'not-reset', 'gauge'];

/** Yields the state in parts. The aggregation must not change meanwhile. */
export function* snapshotOf({ tenants }: Aggregation): Generator<AggregatorState, void, void> {
  let part: StoredMetric[] = [];
  let size = 0;
  const storedJobs = new Set<Job>();
  for (const tenant of tenants.values()) {
    for (const metric of tenant.metrics.values()) {
      let outputs: StoredOutput[] | undefined;
      for (const output of metric.outputs.values()) {
        if (outputs === undefined) part.push(storedMetric(metric, (outputs = []), storedJobs));
        outputs.push(storedOutput(output));
        if ((size += output.members.length + 1) < SERIES_PER_PART) continue;
        yield { metrics: part };
        [part, size, outputs] = [[], 0, undefined];
      }
    }
  }
  yield { metrics: part };
}

/** Adds the next part of a snapshot to an aggregation that has read nothing else. */
export function restoreInto(aggregation: Aggregation, { metrics }: AggregatorState): void {
  for (const { key, entryType, versionMs, continuedMs, outputs, ...clusterTimes } of metrics) {
    const tenant = aggregation.tenantOf(metricNameOf(key)[0]);
    const metric = tenant.metricOf(key);
    Object.assign(metric, { versionMs, entryType: METRIC_KINDS.find((kind) => kind === entryType) });
    Object.assign(metric.cluster, clusterTimes);
    for (const timeMs of continuedMs) metric.job.continuedMs.add(timeMs);
    for (const stored of outputs) restoreOutput(stored, metric, tenant);
  }
}

/** Only the first metric of a job has its scrapes. */
function storedMetric(metric: Metric, outputs: StoredOutput[], storedJobs: Set<Job>): StoredMetric {
  const { key, entryType = '', versionMs, cluster, job } = metric;
  const { newestMs, beganMs, completeMs, resumedMs, behindAtMs } = cluster;
  const continuedMs = storedJobs.has(job) ? [] : [...job.continuedMs];
  storedJobs.add(job);
  return { key, entryType, versionMs, newestMs, beganMs, completeMs, resumedMs, behindAtMs, continuedMs, outputs };
}

function storedOutput(output: Output): StoredOutput {
  const { labels, kind, operator, intervalMs, total, cutMs, timeMs, countedMs, isStale, members, slots } = output;
  const indexes = new Map(slots.some(({ values }) => values) ? members.map((series, index) => [series, index]) : []);
  return {
    labels: labelsToTexts(labels),
    kind: kind ?? '',
    operator,
    intervalMs,
    total: numbersOf(total),
    totalMs: output.totalMs,
    beganMs: output.beganMs,
    droppedLabel: output.droppedLabel,
    lateSeries: output.late?.series.map(storedLateSeries) ?? [],
    waiting: output.late?.waiting.map(storedStretch) ?? [],
    cutMs,
    timeMs,
    countedMs,
    isStale,
    members: members.map((series) => ({
      high: series.high,
      low: series.low,
      versionMs: series.versionMs,
      state: STATES.indexOf(series.state),
      timeMs: series.timeMs,
      stepMs: series.stepMs,
      dueMs: series.dueMs,
      value: numbersOf(series.value),
      valueMs: series.valueMs,
      isFirst: series.isFirst,
      held: numbersOf(series.held),
      heldMs: series.heldMs,
    })),
    slots: slots.map((slot) => ({
      timeMs: slot.timeMs,
      cutMs: slot.cutMs ?? null,
      openedMs: slot.openedMs,
      lateMs: slot.lateMs,
      growth: numbersOf(slot.growth),
      coveredMs: slot.coveredMs,
      earlier: slot.earlier?.map(storedStretch) ?? [],
      isReset: slot.isReset,
      values: Array.from(slot.values ?? [], ([series, value]) => ({
        member: indexes.get(series) ?? 0,
        value: numbersOf(value),
      })),
    })),
  };
}

function restoreOutput(stored: StoredOutput, metric: Metric, tenant: Tenant): void {
  const { intervalMs, cutMs, timeMs, countedMs, isStale } = stored;
  const output = tenant.outputOf(metric, labelsFromTexts(stored.labels).map(sharedLabel));
  Object.assign(output, { intervalMs, cutMs, timeMs, countedMs, isStale, total: valueOf(stored.total) });
  output.totalMs = stored.totalMs;
  output.beganMs = stored.beganMs;
  output.droppedLabel = stored.droppedLabel;
  output.late = lateGrowthOf(stored);
  output.kind = METRIC_KINDS.find((kind) => kind === stored.kind);
  output.operator = GAUGE_OPERATORS.find((operator) => operator === stored.operator) ?? 'sum';
  output.members = stored.members.map((member) => {
    const series = new Series(member.high, member.low);
    series.versionMs = member.versionMs;
    series.state = STATES[member.state] ?? 'ended';
    series.timeMs = member.timeMs;
    series.stepMs = member.stepMs;
    series.dueMs = member.dueMs;
    series.value = valueOf(member.value);
    series.valueMs = member.valueMs;
    series.isFirst = member.isFirst;
    series.held = valueOf(member.held);
    series.heldMs = member.heldMs;
    if (series.state !== 'moved') tenant.add({ series, output, metric });
    return series;
  });
  output.slots = stored.slots.map((slot) => {
    const values = new Map<Series, Value | undefined>();
    for (const { member, value } of slot.values) {
      const series = output.members[member];
      if (series !== undefined) values.set(series, valueOf(value));
    }
    return {
      timeMs: slot.timeMs,
      cutMs: slot.cutMs ?? undefined,
      openedMs: slot.openedMs,
      lateMs: slot.lateMs,
      growth: valueOf(slot.growth),
      coveredMs: slot.coveredMs,
      earlier: slot.earlier.length === 0 ? undefined : slot.earlier.map(stretchOf),
      isReset: slot.isReset,
      values,
    };
  });
  metric.bytes += bytesOfContents(output);
}

function lateGrowthOf({ lateSeries, waiting }: StoredOutput): LateGrowth | undefined {
  if (lateSeries.length + waiting.length === 0) return undefined;
  const late = new LateGrowth();
  late.series = lateSeries.map(({ base, total, cutMs, untilMs }) => ({
    base: base === null ? undefined : { name: base.name, value: valueOf(base.value) ?? 0 },
    total: valueOf(total),
    cutMs,
    untilMs,
  }));
  late.waiting = waiting.map(stretchOf);
  return late;
}

function storedLateSeries({ base, total, cutMs, untilMs }: LateSeries): StoredOutput['lateSeries'][number] {
  const storedBase = base === undefined ? null : { name: base.name, value: numbersOf(base.value) };
  return { base: storedBase, total: numbersOf(total), cutMs, untilMs };
}

function storedStretch({ fromMs, toMs, growth, coveredMs }: Stretch): StoredStretch {
  return { fromMs, toMs, growth: numbersOf(growth), coveredMs };
}

function stretchOf({ fromMs, toMs, growth, coveredMs }: StoredStretch): Stretch {
  return { fromMs, toMs, growth: valueOf(growth) ?? 0, coveredMs };
}

function numbersOf(value: Value | undefined): number[] {
  if (typeof value !== 'object') return value === undefined ? [] : [value];
  const { resetHint, schema, zeroThreshold, zeroCount, count, sum, customBounds, positive, negative } = value;
  const lists = [customBounds, positive.indexes, positive.counts, negative.indexes, negative.counts];
  const scalars = [HINTS.indexOf(resetHint), schema, zeroThreshold, zeroCount, count, sum];
  return scalars.concat(lists.flatMap((list) => [list.length, ...list]));
}

function valueOf(numbers: readonly number[]): Value | undefined {
  if (numbers.length <= 1) return numbers[0];
  const [hint = 0, schema = 0, zeroThreshold = 0, zeroCount = 0, count = 0, sum = 0, ...rest] = numbers;
  const nextList = (): number[] => rest.splice(0, rest.shift() ?? 0);
  const nextBuckets = (): Buckets => ({ indexes: nextList(), counts: nextList() });
  const layout = { schema, zeroThreshold, customBounds: nextList() };
  const buckets = { positive: nextBuckets(), negative: nextBuckets() };
  return { ...layout, ...buckets, zeroCount, count, sum, resetHint: HINTS[hint] ?? 'unknown' };
}
