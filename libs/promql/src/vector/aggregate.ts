import { formatDecimal, formatShortest } from '@tandem/go/strconv';
import { formatHistogram } from '@tandem/prometheus/histogram';
import { compareText, type Label } from '@tandem/prometheus/series';

import { singleAggregator } from '../aggregate/aggregator.ts';
import { MERGEABLE } from '../aggregate/operators.ts';
import { groupByLabels, type LabelFilter } from '../values/grouping.ts';
import { compareValues, type Element, EvaluationError, quantileOf } from '../values/value.ts';
import { withLabel } from './label-functions.ts';

/** An aggregation over a vector that is entirely in one merge partition. */
interface VectorAggregation {
  readonly operator: string;
  readonly by: LabelFilter;
  /** The parameter of `topk`, `bottomk` and `quantile`. */
  readonly parameter: number;
}

interface Group {
  readonly labels: readonly Label[];
  readonly members: readonly Element[];
}

export function aggregate(elements: readonly Element[], aggregation: VectorAggregation): readonly Element[] {
  if (aggregation.operator === 'topk' || aggregation.operator === 'bottomk') checkCount(aggregation.parameter);
  const groups = groupByLabels(elements, aggregation.by);
  const results: Element[] = [];
  for (const group of groups) for (const result of aggregateGroup(group, aggregation)) results.push(result);
  return results;
}

function aggregateGroup(group: Group, aggregation: VectorAggregation): readonly Element[] {
  const { operator, parameter } = aggregation;
  if (MERGEABLE.has(operator)) return aggregateMergeable(group, operator);
  const floats = group.members.filter((element): element is Element & { readonly value: number } => {
    return typeof element.value === 'number';
  });
  if (operator !== 'quantile') return topK(floats, Math.trunc(parameter), operator === 'topk' ? -1 : 1);
  const ascending = floats.map(({ value }) => value).sort(compareValues);
  return floats.length === 0 ? [] : [{ labels: group.labels, value: quantileOf(parameter, ascending) }];
}

function aggregateMergeable({ labels, members }: Group, operator: string): readonly Element[] {
  const aggregator = singleAggregator(operator);
  for (const { value } of members) aggregator.add(0, value);
  const value = aggregator.resultOf(0);
  return value === undefined ? [] : [{ labels, value }];
}

/** Returns the first `count` elements with all their labels. NaN sorts last, and the labels break ties. */
function topK(
  elements: readonly (Element & { readonly value: number })[],
  count: number,
  order: 1 | -1,
): readonly Element[] {
  if (count >= elements.length) return elements;
  return elements
    .toSorted((a, b) => compareValues(-order * b.value, -order * a.value) || compareLabels(a.labels, b.labels))
    .slice(0, Math.max(0, count));
}

function compareLabels(a: readonly Label[], b: readonly Label[]): number {
  for (const [index, { name, value }] of a.entries()) {
    const other = b[index];
    const order = other === undefined ? 1 : compareText(name, other.name) || compareText(value, other.value);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** @throws {EvaluationError} if Prometheus cannot take the parameter of `topk` or `bottomk` as a count */
function checkCount(count: number): void {
  if (Number.isNaN(count)) throw new EvaluationError('Parameter value is NaN');
  if (count >= 2 ** 63) throw new EvaluationError(`Scalar value ${formatShortest(count)} overflows int64`);
}

/** Implements `count_values`, which writes each value into a label before it groups the elements. */
export function countValues(elements: readonly Element[], name: string, by: LabelFilter): readonly Element[] {
  const labeled = elements.map(({ labels, value }) => {
    const text =
      typeof value === 'number' ? `${Object.is(value, -0) ? '-' : ''}${formatDecimal(value)}` : formatHistogram(value);
    return { labels: withLabel(labels, { name, value: text }), value };
  });
  const grouping = by.mode === 'by' ? { ...by, labels: [...by.labels, name] } : by;
  return aggregate(labeled, { operator: 'count', by: grouping, parameter: 0 });
}
