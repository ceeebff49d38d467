// The constants are measured on series with nine labels of about 250 bytes in all. test/cost.itest.ts
// compares the model with the memory that windows really take.
import { METRIC_NAME } from '@tandem/promql/syntax';
import { BLOCK_BYTES, samplesPerBlock } from '@tandem/promql/window';

import { keyOfWindow, type LongWindow, SPAN_MS, spanAt, TOP_LEVEL } from '../parts/spans.ts';
import type { PlannedGroup, PlannedRule } from './planned-group.ts';
import { type Leaf, longReachOf, windowInMemoryOf } from './program.ts';
import { metricsOf } from './rule.ts';
import { isSaved } from './saved-leaves.ts';

/** What a rule needs for each series that it reads, if no other rule reads that series. */
export interface RuleCost {
  /** Live memory, without garbage and the process' fixed costs. */
  readonly memoryBytes: number;
  /** The size in `windows` once its long windows are full, without replication. */
  readonly logBytes: number;
}

/** A series' id and its place in the sample store. */
const SERIES_BYTES = 80;
/** A leaf without an aggregation keeps the labels of each series. */
const LABELS_BYTES = 800;
/** A long window keeps each series' name for its parts, and a source does so for its saves. */
const NAME_BYTES = 400;
/** A cover's summary of a series, and its position. */
const SUMMARY_BYTES = 175;
/** The compressed size of a series in a part: without its samples at level 0, and whole above that. */
const STORED_BYTES = { chunk: 25, summary: 95 };
const CHUNK_SAMPLE_BYTES = { integer: 2, other: 9 };

/** The samples of the series that a selector reads. */
interface Sampling {
  readonly intervalMs: number;
  readonly areIntegers: boolean;
  readonly isSaved?: boolean;
}

/**
 * Estimates the cost of every planned rule. Scraped values are taken to be integers, and recorded ones not. Selectors
 * share the samples of a series, so a rule costs what its most expensive selector does, on the stream and in the
 * history. A recorded name is taken not to be sent as well.
 */
export function estimateCosts(
  groups: readonly PlannedGroup[],
  scrapeIntervalMs: number,
): ReadonlyMap<PlannedRule['rule'], RuleCost> {
  const intervalOf = recordingIntervals(groups);
  const costOf = (planned: PlannedRule, evaluationMs: number): RuleCost => {
    const all = [planned, ...(planned.subqueries ?? [])];
    const stream = bySelector(all.flatMap(({ leaves = [] }) => leaves.filter(({ isSent }) => !isSent))).map((leaves) =>
      selectorCost(
        leaves,
        { intervalMs: scrapeIntervalMs, areIntegers: true, isSaved: leaves.some(isSaved) },
        evaluationMs,
      ),
    );
    const history = bySelector(all.flatMap(({ historyLeaves = [] }) => historyLeaves)).map((leaves) =>
      selectorCost(leaves, { intervalMs: Math.min(...leaves.map(intervalOf)), areIntegers: false }, evaluationMs),
    );
    const total = (key: keyof RuleCost): number =>
      sum([stream, history].map((costs) => Math.max(0, ...costs.map((cost) => cost[key]))));
    return { memoryBytes: total('memoryBytes'), logBytes: total('logBytes') };
  };
  return new Map(groups.flatMap(({ group, rules }) => rules.map((own) => [own.rule, costOf(own, group.intervalMs)])));
}

/** Returns a function that gives the shortest interval at which the series of a history leaf are recorded. */
function recordingIntervals(groups: readonly PlannedGroup[]): (leaf: Leaf) => number {
  const byMetric = new Map<string, number>();
  const note = (metric: string, intervalMs: number): void => {
    byMetric.set(metric, Math.min(intervalMs, byMetric.get(metric) ?? Infinity));
  };
  for (const { group, rules } of groups) {
    for (const { rule, subqueries = [] } of rules) {
      for (const metric of metricsOf(rule)) note(metric, group.intervalMs);
      for (const subquery of subqueries) note(subquery.rule.record, subquery.stepMs);
    }
  }
  return ({ program }) => {
    const names = program.matchers.filter(({ name }) => name === METRIC_NAME);
    const read = [...byMetric].filter(([metric]) => names.every(({ matches }) => matches(metric)));
    return Math.min(...read.map(([, intervalMs]) => intervalMs));
  };
}

function bySelector(leaves: readonly Leaf[]): readonly (readonly Leaf[])[] {
  const keyOf = ({ program }: Leaf): string =>
    JSON.stringify(program.matchers.map(({ name, type, value }) => [name, type, value]));
  return [...Map.groupBy(leaves, keyOf).values()];
}

function selectorCost(leaves: readonly Leaf[], sampling: Sampling, evaluationMs: number): RuleCost {
  const { intervalMs, areIntegers } = sampling;
  // Samples are freed after an evaluation, in whole blocks.
  const samples = (Math.max(...leaves.map(windowInMemoryOf)) + evaluationMs) / intervalMs;
  const blocks = samples / samplesPerBlock(intervalMs, areIntegers) + 1;
  const chunkBytes = (SPAN_MS / intervalMs) * CHUNK_SAMPLE_BYTES[areIntegers ? 'integer' : 'other'];
  const windows = new Map(leaves.flatMap(({ long }) => (long === undefined ? [] : [[keyOfWindow(long), long]])));
  const covers = [...windows.values()].map((window) => SUMMARY_BYTES + chunksInCover(window) * chunkBytes);
  const labels = leaves.filter(({ aggregation }) => aggregation === undefined).length * LABELS_BYTES;
  return {
    memoryBytes:
      SERIES_BYTES +
      blocks * BLOCK_BYTES +
      labels +
      (windows.size > 0 || sampling.isSaved === true ? NAME_BYTES : 0) +
      sum(covers),
    logBytes: storedBytes(longReachOf(leaves), chunkBytes),
  };
}

function chunksInCover({ rangeMs, offsetMs, isSummarised }: LongWindow): number {
  if (!isSummarised) return rangeMs / SPAN_MS + 1;
  return offsetMs > 0 ? 2 : 1;
}

/** Every level is kept for as long as the window reaches. */
function storedBytes(reachMs: number, chunkBytes: number): number {
  const levels = Array.from({ length: TOP_LEVEL + 1 }, (_, level) => {
    const partBytes = level === 0 ? STORED_BYTES.chunk + chunkBytes : STORED_BYTES.summary;
    return (reachMs / spanAt(level, 0).toMs) * partBytes;
  });
  return sum(levels);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
