import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import { Aggregator, type GroupPartial, type PartialsByLeaf, type PartialState } from '../aggregate/aggregator.ts';
import { filterLabels, labelsKey } from '../labels/grouping.ts';
import type { PlannedGroup } from '../plan/plan-groups.ts';
import type { Inputs, Leaf } from '../plan/program.ts';
import { recordElements, storable } from '../plan/rule.ts';
import { type Element, EvaluationError, type LastRecorded } from '../value.ts';
import type { RecordedHistory } from './recorded-history.ts';

/** The result of one rule evaluation in one merge partition. */
export type RuleOutcome =
  | {
      readonly ok: true;
      readonly elements: readonly Element[];
      /** The reason some results were not recorded. */
      readonly problem?: string;
    }
  /** Prometheus would fail this evaluation, so nothing is recorded. */
  | { readonly ok: false; readonly problem: string };

interface EvaluationContext {
  /** Unix ms. */
  readonly timeMs: number;
  /** Whether this is the home partition, which handles results without labels. */
  readonly isHome: boolean;
  /** Earlier output, to which this evaluation is added. It is required if the group has windows. */
  readonly history?: RecordedHistory | undefined;
  /** Returns the previous output of the rule at an index, if known. */
  readonly lastOf?: (rule: number) => LastRecorded;
}

const NOTHING_RECORDED: LastRecorded = { series: new Map(), isNow: false };

/**
 * Runs the merge stage. It merges the partials that all source partitions sent to one merge partition and evaluates
 * the group's rules on them. Partials are merged in order, so the same input gives the same numbers.
 */
export function evaluateRules(
  planned: PlannedGroup,
  partials: PartialsByLeaf,
  context: EvaluationContext,
): readonly RuleOutcome[] {
  const { group, rules } = planned;
  const inputs = updateHistory(planned, partials, context);
  return rules.map(({ rule, program }, index): RuleOutcome => {
    const last = context.lastOf?.(index) ?? NOTHING_RECORDED;
    try {
      const elements = recordElements(program({ ...inputs, last }), rule);
      if (group.limit <= 0 || elements.length <= group.limit) return dropUnstorable(elements);
      return { ok: false, problem: `exceeded limit of ${group.limit} with ${elements.length} series` };
    } catch (error) {
      if (error instanceof EvaluationError) return { ok: false, problem: error.message };
      throw error;
    }
  });
}

/** Adds an evaluation to the history that later evaluations read, and returns the inputs for its rules. */
export function updateHistory(
  { leaves }: PlannedGroup,
  partials: PartialsByLeaf,
  { timeMs, isHome, history }: EvaluationContext,
): Inputs {
  const merged = new Map<Leaf, readonly Element[]>();
  const partialsOf = (leaf: Leaf): readonly GroupPartial[] =>
    history?.evaluate(leaf, timeMs) ?? partials.get(leaves.indexOf(leaf)) ?? [];
  const elementsOf = (leaf: Leaf): readonly Element[] => {
    const existing = merged.get(leaf);
    if (existing !== undefined) return existing;
    const elements = mergePartials(leaf, partialsOf(leaf));
    merged.set(leaf, elements);
    return elements;
  };
  const inputs = { timeMs, isHome, elementsOf, partialsOf, last: NOTHING_RECORDED };
  history?.add(inputs);
  return inputs;
}

function dropUnstorable(elements: readonly Element[]): RuleOutcome {
  const recorded = storable(elements);
  if (recorded.length === elements.length) return { ok: true, elements };
  const problem = `${elements.length - recorded.length} histograms whose observation count is negative`;
  return { ok: true, elements: recorded, problem };
}

/** Merges a leaf's partials into one value per group. */
function mergePartials({ aggregation }: Leaf, partials: readonly GroupPartial[]): readonly Element[] {
  if (aggregation === undefined) return singleSeries(partials);
  const groups = new Map<string, { readonly labels: readonly Label[]; readonly partials: PartialState[] }>();
  for (const { labels, partial } of partials) {
    const key = labelsKey(labels);
    const existing = groups.get(key);
    if (existing === undefined) groups.set(key, { labels, partials: [partial] });
    else existing.partials.push(partial);
  }
  const aggregator = new Aggregator(aggregation.operator);
  aggregator.clear(groups.size);
  return [...groups.values()].flatMap(({ labels, partials: groupPartials }, group) => {
    for (const partial of groupPartials) aggregator.merge(group, partial);
    const value = aggregator.resultOf(group);
    return value === undefined ? [] : [{ labels, value }];
  });
}

function singleSeries(partials: readonly GroupPartial[]): readonly Element[] {
  const seen = new Set<string>();
  return partials.map(({ labels, partial }) => {
    const key = labelsKey(labels);
    if (seen.has(key)) throw new EvaluationError('vector cannot contain metrics with the same labelset');
    seen.add(key);
    return { labels, value: partial.histogram ?? partial.numbers[1] ?? NaN };
  });
}

/** The merge partition for results without labels, including constants. */
export const HOME_PARTITION = 0;

/** Returns the merge partition of a leaf's group. Groups that may be combined get the same partition. */
export function mergePartitionOf(
  { partitionBy }: Pick<Leaf, 'partitionBy'>,
  labels: readonly Label[],
  partitions: number,
): number {
  return (fingerprintOf(filterLabels(labels, partitionBy)).low >>> 0) % partitions;
}
