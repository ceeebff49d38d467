// A target's `aggregate` becomes one group that runs for each cluster (see "Aggregates of targets" in rollup's
// SPEC.md).
import { add, emptyLike } from '@tandem/prometheus/histogram';
import { fingerprintOf, type Label, toHex } from '@tandem/prometheus/series';
import {
  type Element,
  EvaluationError,
  filterLabels,
  joined,
  type LabelFilter,
  labelValue,
  NO_LABELS,
  seriesKey,
  type Value,
  withLabels,
} from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import type { AggregateVersion } from '@tandem/records';
import type { Leaf, PlannedGroup, PlannedRule } from '@tandem/rules/groups';
import { PER_CLUSTER } from '@tandem/rules/lanes';
import { forEachCluster, type Inputs, type SeriesProgram } from '@tandem/rules/planning';

import { type AggregateEntry, entryFinder, isQuantile, kindOf, NO_MERGED_QUANTILES } from '../entries/index.ts';
import { counterGrowth, GAUGE_VALUE, histogramGrowth, KEEPS_FALLING, PRESENT } from './series-programs.ts';

/** The keys of a target that say what it gets as aggregates. */
export interface AggregatingTarget {
  readonly name: string;
  readonly aggregate: readonly AggregateEntry[];
  readonly aggregate_interval: number;
}

/** The groups of aggregates have this in place of a file name. */
const FILE = 'forward.targets';
const ALL_LABELS: LabelFilter = { mode: 'without', labels: [] };
const BY_NAME: LabelFilter = { mode: 'by', labels: [METRIC_NAME] };
/** A total starts again at this size, because a float would begin to lose increments. */
const MAX_TOTAL = 2 ** 53;

type Takes = (entry: AggregateEntry, labels: readonly Label[]) => boolean;

const isCounter: Takes = (entry, labels) => kindOf(labelValue(labels, METRIC_NAME), entry) === 'counter';

export function planAggregates(settings: AggregateVersion, queryOffsetMs = 0): PlannedGroup {
  const { target: name, entries, intervalMs, clusters } = settings;
  const version = toHex(fingerprintOf([{ name, value: JSON.stringify([entries, intervalMs, clusters]) }]));
  const entryOf = lastResultOf(entryFinder(entries));
  const leafOf = (key: string, program: SeriesProgram, takes: Takes, operator = 'sum', by = ALL_LABELS): Leaf => {
    const relabel = (labels: readonly Label[]): readonly Label[] | undefined => {
      const entry = entryOf(labels);
      if (entry === undefined || isQuantile(labels) !== (program === PRESENT) || !takes(entry, labels))
        return undefined;
      return filterLabels(labels, { mode: 'without', labels: entry.without });
    };
    const leaf = { id: `${version} ${key}`, program, relabel, aggregation: { operator, by }, partitionBy: NO_LABELS };
    return forEachCluster(leaf, clusters, false);
  };
  const totals = [
    leafOf('counters', counterGrowth(intervalMs), isCounter),
    leafOf('histograms', histogramGrowth(intervalMs), () => true),
  ];
  const gauges = [...new Set(entries.map((entry) => entry.gauges))].map((operator) =>
    leafOf(operator, GAUGE_VALUE, (entry, labels) => entry.gauges === operator && !isCounter(entry, labels), operator),
  );
  const isGuessed: Takes = (entry, labels) => entry.type === undefined && isCounter(entry, labels);
  const falling = leafOf('falling', KEEPS_FALLING, isGuessed, 'count', BY_NAME);
  const quantiles = leafOf('quantiles', PRESENT, () => true, 'count', BY_NAME);
  const outputs = [...totals, ...gauges];
  const matchOf = entryFinder(entries.map(({ match }) => ({ match, without: [METRIC_NAME] })));
  const isLeftRaw = (labels: readonly Label[]): boolean =>
    entryOf(labels) === undefined && matchOf(labels) !== undefined;
  const relabel: Leaf['relabel'] = (labels) => (isLeftRaw(labels) ? labels : undefined);
  const raw = forEachCluster(
    { id: `${version} raw`, program: PRESENT, relabel, partitionBy: NO_LABELS },
    clusters,
    false,
  );
  const all = [...outputs, falling, quantiles, raw];
  const aggregates: PlannedRule = {
    rule: { record: '', labels: [], text: entries.map(describeEntry).join('\n') },
    leaves: outputs,
    program: (inputs) => aggregatesOf(inputs, totals, gauges),
  };
  const check: PlannedRule = {
    rule: { record: `${name}:unmergeable`, labels: [], text: 'series that the entries cannot merge' },
    leaves: all,
    program: ({ elementsOf }) => {
      refuse(elementsOf(quantiles), `${NO_MERGED_QUANTILES}, so they are sent as they are; add quantile="" to match`);
      refuse(elementsOf(falling), 'it has the name of a counter, but keeps falling; give its entry a type');
      const twins = repeatsIn(joined([...outputs, raw].map(elementsOf)));
      refuse(twins, 'an aggregate has the labels of a raw series or of another kind; drop other labels');
      return [];
    },
  };
  return {
    id: `${FILE};${name};${version}`,
    group: { name, file: FILE, intervalMs, evaluationOffsetMs: 0, queryOffsetMs, limit: 0, perCluster: clusters },
    aggregates: { target: name, entries, intervalMs, clusters },
    ...(entries.length > 0 ? { rules: [aggregates, check], leaves: all } : { rules: [], leaves: [] }),
    historyLeaves: [],
    stepsMs: [],
    isCumulative: true,
    laneScheme: PER_CLUSTER,
  };
}

/**
 * Returns a version without entries for each target that has lost all of them. It takes over like any other, so the
 * aggregates go on until the raw series follow.
 */
export function planEnds(running: readonly PlannedGroup[], configured: readonly PlannedGroup[]): PlannedGroup[] {
  const targets = new Set(configured.map(({ aggregates }) => aggregates?.target));
  return running.flatMap(({ aggregates, group }) => {
    if (aggregates === undefined || targets.has(aggregates.target)) return [];
    targets.add(aggregates.target);
    return planAggregates({ ...aggregates, entries: [] }, group.queryOffsetMs);
  });
}

export function isEnd({ aggregates }: PlannedGroup): boolean {
  return aggregates?.entries.length === 0;
}

/** Every leaf asks about a new series in turn. */
function lastResultOf<Result>(find: (labels: readonly Label[]) => Result): (labels: readonly Label[]) => Result {
  let last: { readonly labels: readonly Label[]; readonly result: Result } | undefined;
  return (labels) => (last = last?.labels === labels ? last : { labels, result: find(labels) }).result;
}

function describeEntry({ match, without }: AggregateEntry): string {
  return `${match.join(', ')} without (${without.join(', ')})`;
}

function repeatsIn(elements: readonly Element[]): readonly Element[] {
  const keys = new Set<string>();
  return elements.filter(({ labels }) => keys.size === keys.add(seriesKey(labels)).size);
}

function refuse(metrics: readonly Element[], reason: string): void {
  const [first] = metrics.map(({ labels }) => labelValue(labels, METRIC_NAME)).sort();
  const more = metrics.length > 1 ? ` and ${metrics.length - 1} more` : '';
  if (first !== undefined) throw new EvaluationError(`${first}${more}: ${reason}`);
}

function aggregatesOf(inputs: Inputs, totals: readonly Leaf[], gauges: readonly Leaf[]): readonly Element[] {
  const { elementsOf, last, cluster } = inputs;
  const lastValues = new Map(last.series.map(({ labels, value }) => [seriesKey(labels), value]));
  const results = new Map<string, Element>();
  for (const leaf of [...totals, ...gauges]) {
    for (const { labels, value } of elementsOf(leaf)) {
      const whole = cluster === undefined ? labels : withLabels(labels, [cluster]);
      const key = seriesKey(whole);
      if (results.has(key)) continue;
      const before = lastValues.get(key);
      const isTotal = typeof value === 'number' ? totals.includes(leaf) : value.resetHint !== 'gauge';
      // A replayed evaluation has been added already.
      const total = isTotal ? (last.isReplayed ? before : totalOf(before, value)) : value;
      // Rollup writes a 0 first, because `rate` needs two samples to see growth, and a lower value to see a reset.
      if (total === undefined)
        last.starts?.push({ labels: whole, value: typeof value === 'number' ? 0 : emptyLike(value) });
      results.set(key, { labels, value: total ?? value });
    }
  }
  return [...results.values()];
}

/** Returns `undefined` if the total starts anew. */
function totalOf(before: Value | undefined, growth: Value): Value | undefined {
  if (typeof growth === 'number')
    return typeof before === 'number' && Math.abs(before) < MAX_TOTAL ? before + growth : undefined;
  const sum = typeof before === 'object' ? add(before, growth) : 'incompatible';
  return sum === 'incompatible' ? undefined : { ...sum, resetHint: 'unknown' };
}
