// A replica that runs a rule too sends a copy of each result, with its external labels added (rollup's SPEC.md, "Sent and
// recorded series").
import type { Label } from '@tandem/prometheus/series';
import {
  filterLabels,
  groupingFilter,
  intersect,
  type LabelFilter,
  labelValue,
  NO_LABELS,
  WITHOUT_NAME,
} from '@tandem/promql';
import { childrenOf, type Expression, METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { collectSelectors } from './rule.ts';

/** A scrape adds these. A series that has them beyond the labels of a result is a target's own, and no copy. */
const TARGET_LABELS = ['job', 'instance'];

/** Knows which names of labels the results of each metric have. */
export class ResultShapes {
  readonly #byMetric = new Map<string, LabelFilter[]>();

  add(result: readonly Label[]): void {
    const shapes = entryOf(this.#byMetric, labelValue(result, METRIC_NAME), () => []);
    const isOwn = ({ labels: names }: LabelFilter): boolean =>
      names.length === result.length && result.every(({ name }, at) => names[at] === name);
    if (!shapes.some(isOwn)) shapes.push({ mode: 'by', labels: result.map(({ name }) => name) });
  }

  /** Returns the labels of the results that a sent series would be a copy of. Whether they exist is left open. */
  originalsOf(sent: readonly Label[]): readonly (readonly Label[])[] {
    return (this.#byMetric.get(labelValue(sent, METRIC_NAME)) ?? [])
      .map((shape) => filterLabels(sent, shape))
      .filter((original) => TARGET_LABELS.every((name) => labelValue(original, name) === labelValue(sent, name)));
  }
}

/** Returns the labels on which a result of an expression agrees with its copies, whatever those have gained. */
export function labelsSharedWithCopies(expression: Expression): LabelFilter {
  if (collectSelectors(expression).length === 0) return NO_LABELS;
  return groupingsIn(expression).reduce((common, grouping) => intersect(common, grouping), WITHOUT_NAME);
}

function groupingsIn(expression: Expression): readonly LabelFilter[] {
  const own = expression.kind === 'aggregation' ? [groupingFilter(expression.grouping)] : [];
  return [...own, ...childrenOf(expression).flatMap(groupingsIn)];
}
