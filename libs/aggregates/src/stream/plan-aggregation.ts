import { chainRelabelings, type Relabeling } from '@tandem/prometheus/relabel';
import { fingerprintOf, type Label, toHex } from '@tandem/prometheus/series';
import { type Element, isSelected, type LabelFilter, labelValue } from '@tandem/promql';
import { ALL_VALUES } from '@tandem/promql/aggregate';
import { METRIC_NAME, metricOf } from '@tandem/promql/syntax';
import { aggregate, withLabel } from '@tandem/promql/vector';
import type { Leaf, PlannedGroup, PlannedRule } from '@tandem/rules/groups';
import { PER_TENANT } from '@tandem/rules/lanes';
import type { Inputs, LateSample, VectorProgram } from '@tandem/rules/planning';

import { accumulate, buckets, groupValues, quantiles, unchangedBuckets, uniqueValues } from './output-values.ts';
import { isPresent, type OutputName, type OutputPlan, OUTPUTS } from './outputs.ts';
import type { AggregationOutput, StreamAggregation } from './stream-aggregation.ts';

const ALL_LABELS: LabelFilter = { mode: 'without', labels: [] };

/** Plans a stream aggregation as a group with one rule per output. */
export function planAggregation(aggregation: StreamAggregation): PlannedGroup {
  const { file, name, key, text, window, queryOffsetMs, outputs, match, suffix } = aggregation;
  const leaves = new Map<string, Leaf>();
  const rules = outputs.map((output): PlannedRule => {
    const program = compileOutput(output, aggregation, leaves);
    return { rule: { record: '', labels: [], text: output.name }, program };
  });
  return {
    id: `${file};${key};${toHex(fingerprintOf([{ name: 'aggregation', value: text }]))}`,
    group: { name, file, intervalMs: window.intervalMs, evaluationOffsetMs: 0, queryOffsetMs, limit: 0 },
    rules,
    leaves: [...leaves.values()],
    historyLeaves: [],
    stepsMs: [],
    laneScheme: PER_TENANT,
    isCumulative: outputs.some((output) => OUTPUTS[output.name].isCumulative),
    ...(suffix === undefined && { replaces: (labels) => match.length === 0 || isSelected(match, labels) }),
  };
}

function compileOutput(
  output: AggregationOutput,
  aggregation: StreamAggregation,
  leaves: Map<string, Leaf>,
): VectorProgram {
  const elements = compileElements(output, aggregation, leaves);
  const rename = outputRelabeling(output, aggregation);
  const renamed = (results: readonly Element[]): readonly Element[] =>
    results.flatMap(({ labels, value }) => {
      const outputLabels = rename(labels);
      return outputLabels === undefined ? [] : [{ labels: outputLabels, value }];
    });
  if (!OUTPUTS[output.name].isCumulative) return (inputs) => renamed(elements(inputs));
  if (output.name !== 'histogram_bucket') return (inputs) => accumulate(renamed(elements(inputs)), inputs.last);
  const program: OutputPlan['program'] = (window) => isPresent(window, { untilStale: true });
  const presence = getOrCreateLeaf(aggregation, leaves, { key: 'known', operator: 'group', program });
  return (inputs) => {
    const totals = accumulate(renamed(elements(inputs)), inputs.last);
    return [...totals, ...unchangedBuckets(renamed(inputs.elementsOf(presence)), totals, inputs.last)];
  };
}

/** Compiles an output's values, before renaming. */
function compileElements(
  { name, phis }: AggregationOutput,
  aggregation: StreamAggregation,
  leaves: Map<string, Leaf>,
): VectorProgram {
  if (name === 'count_series' && aggregation.relabelInput !== undefined) return countRelabeled(aggregation, leaves);
  const { operator, program } = OUTPUTS[name];
  const leaf = getOrCreateLeaf(aggregation, leaves, { key: leafKeyOf(name), operator, program });
  const valuesOf = ({ partialsOf }: Inputs): ReturnType<typeof groupValues> => groupValues(partialsOf(leaf));
  if (name === 'quantiles') return (inputs) => quantiles(valuesOf(inputs), phis);
  if (name === 'unique_samples') return (inputs) => uniqueValues(valuesOf(inputs));
  if (name === 'histogram_bucket') return (inputs) => buckets(valuesOf(inputs));
  return ({ elementsOf }) => elementsOf(leaf);
}

/** All outputs that need every value share one leaf. */
function leafKeyOf(name: OutputName): string {
  return OUTPUTS[name].operator === ALL_VALUES ? ALL_VALUES : name;
}

/** Counts series that relabeling has made identical only once, even across partitions. */
function countRelabeled(aggregation: StreamAggregation, leaves: Map<string, Leaf>): VectorProgram {
  const { grouping } = aggregation;
  const perSeries = { ...aggregation, grouping: ALL_LABELS };
  const series = getOrCreateLeaf(perSeries, leaves, {
    key: 'series',
    operator: 'group',
    program: isPresent,
    partitionBy: grouping,
  });
  return ({ elementsOf }) => aggregate(elementsOf(series), { operator: 'count', by: grouping, parameter: 0 });
}

interface LeafPlan extends Pick<OutputPlan, 'operator' | 'program'> {
  /** Outputs with the same key share a leaf. */
  readonly key: string;
  readonly partitionBy?: LabelFilter;
}

function getOrCreateLeaf(
  aggregation: StreamAggregation,
  leaves: Map<string, Leaf>,
  { key, operator, program, partitionBy = ALL_LABELS }: LeafPlan,
): Leaf {
  const { text, match, window, grouping } = aggregation;
  const [selector, ...others] = match;
  const only = others.length === 0 ? selector : undefined;
  const relabel = inputRelabeling(aggregation);
  const sharing = aggregation.outputs.filter(({ name }) => leafKeyOf(name) === key);
  const [lateValue] = window.ignoresOldSamples ? [] : sharing.flatMap(({ name }) => OUTPUTS[name].lateValue ?? []);
  const leaf: Leaf = leaves.get(key) ?? {
    id: JSON.stringify([text, key]),
    program: {
      matchers: only?.matchers ?? [],
      metric: only && metricOf(only),
      offsetMs: 0,
      nameless: false,
      ...program(window),
      ...(lateValue && { lateValue: (sample: LateSample) => lateValue(sample, window) }),
    },
    ...(relabel && { relabel }),
    aggregation: { operator, by: grouping },
    partitionBy,
  };
  leaves.set(key, leaf);
  return leaf;
}

/** A leaf has only one selector, so multiple selectors are applied as a filter before relabeling. */
function inputRelabeling({ match, relabelInput }: StreamAggregation): Relabeling | undefined {
  const steps: readonly Relabeling[] = [
    ...(match.length > 1 ? [(labels: readonly Label[]) => (isSelected(match, labels) ? labels : undefined)] : []),
    ...(relabelInput === undefined ? [] : [relabelInput]),
  ];
  return steps.length === 0 ? undefined : chainRelabelings(steps);
}

function outputRelabeling({ name }: AggregationOutput, { suffix, relabelOutput }: StreamAggregation): Relabeling {
  return (labels) => {
    const metric = labelValue(labels, METRIC_NAME);
    const value = suffix === undefined ? metric : `${metric}${suffix}${name}`;
    const named = withLabel(labels, { name: METRIC_NAME, value });
    return relabelOutput === undefined ? named : relabelOutput(named);
  };
}
