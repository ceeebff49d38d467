import { type Label } from '@tandem/prometheus/series';

import { Aggregator } from '../aggregate/aggregator.ts';
import { type GroupPart, type Part } from '../aggregate/part.ts';
import { labelsKey } from '../labels/grouping.ts';
import { type Inputs } from '../plan/compile-vector.ts';
import { type Leaf } from '../plan/leaf.ts';
import { type PlannedGroup } from '../plan/plan-groups.ts';
import { recordElements, storable } from '../plan/record-elements.ts';
import { type Element, EvaluationError, type LastRecorded } from '../value.ts';
import { type RecordedPast } from './recorded-past.ts';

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

/** The partials from all source partitions, keyed by the leaf's index in the rule group. */
export type PartsByLeaf = ReadonlyMap<number, readonly GroupPart[]>;

export interface EvaluationPlace {
  /** Unix ms. */
  readonly timeMs: number;
  /** Whether this is the home partition, which handles results without labels. */
  readonly isHome: boolean;
  /** Earlier output, to which this evaluation is added. It is required if the group has windows. */
  readonly past?: RecordedPast | undefined;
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
  parts: PartsByLeaf,
  place: EvaluationPlace,
): readonly RuleOutcome[] {
  const { group, rules } = planned;
  const inputs = noteRecorded(planned, parts, place);
  return rules.map(({ rule, program }, index): RuleOutcome => {
    const last = place.lastOf?.(index) ?? NOTHING_RECORDED;
    try {
      const elements = recordElements(program({ ...inputs, last }), rule);
      if (group.limit <= 0 || elements.length <= group.limit) return recordedOf(elements);
      return { ok: false, problem: `exceeded limit of ${group.limit} with ${elements.length} series` };
    } catch (error) {
      if (error instanceof EvaluationError) return { ok: false, problem: error.message };
      throw error;
    }
  });
}

/** Adds an evaluation to the history that later evaluations read, and returns the inputs for its rules. */
export function noteRecorded(
  { leaves }: PlannedGroup,
  parts: PartsByLeaf,
  { timeMs, isHome, past }: EvaluationPlace,
): Inputs {
  const merged = new Map<Leaf, readonly Element[]>();
  const partsOf = (leaf: Leaf): readonly GroupPart[] =>
    past?.evaluate(leaf, timeMs) ?? parts.get(leaves.indexOf(leaf)) ?? [];
  const elementsOf = (leaf: Leaf): readonly Element[] => {
    const known = merged.get(leaf);
    if (known !== undefined) return known;
    const elements = mergeParts(leaf, partsOf(leaf));
    merged.set(leaf, elements);
    return elements;
  };
  const inputs = { timeMs, isHome, elementsOf, partsOf, last: NOTHING_RECORDED };
  past?.note(inputs);
  return inputs;
}

function recordedOf(elements: readonly Element[]): RuleOutcome {
  const recorded = storable(elements);
  if (recorded.length === elements.length) return { ok: true, elements };
  const problem = `${elements.length - recorded.length} histograms whose observation count is negative`;
  return { ok: true, elements: recorded, problem };
}

/** Merges a leaf's partials into one value per group. */
function mergeParts({ aggregation }: Leaf, parts: readonly GroupPart[]): readonly Element[] {
  if (aggregation === undefined) return singleSeries(parts);
  const groups = new Map<string, { readonly labels: readonly Label[]; readonly parts: Part[] }>();
  for (const { labels, part } of parts) {
    const key = labelsKey(labels);
    const known = groups.get(key);
    if (known === undefined) groups.set(key, { labels, parts: [part] });
    else known.parts.push(part);
  }
  const aggregator = new Aggregator(aggregation.operator);
  aggregator.clear(groups.size);
  return [...groups.values()].flatMap(({ labels, parts: own }, group) => {
    for (const part of own) aggregator.merge(group, part);
    const value = aggregator.resultOf(group);
    return value === undefined ? [] : [{ labels, value }];
  });
}

function singleSeries(parts: readonly GroupPart[]): readonly Element[] {
  const seen = new Set<string>();
  return parts.map(({ labels, part }) => {
    const key = labelsKey(labels);
    if (seen.has(key)) throw new EvaluationError('vector cannot contain metrics with the same labelset');
    seen.add(key);
    return { labels, value: part.histogram ?? part.numbers[1] ?? NaN };
  });
}
