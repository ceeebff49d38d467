// What a query needs of the series that it selects, and so what an aggregate must keep to give the same answer.
import { intersect, type LabelFilter, NO_LABELS } from '@tandem/promql';
import {
  type Aggregation,
  type BinaryOperation,
  type Call,
  childrenOf,
  type Expression,
  isSetOperator,
  type Selector,
  typeOf,
} from '@tandem/promql/syntax';

/** Series that agree on `labels` may be combined in this way, and the answer stays the same. */
export interface Need {
  /** `presence` asks only whether there is a series, and `listing` whether there has been one. `each` allows nothing. */
  readonly combine: 'sum' | 'min' | 'max' | 'presence' | 'listing' | 'each';
  readonly labels: LabelFilter;
}

export interface Use extends Need {
  readonly selector: Selector;
  /** Whether the need is for the series' `rate` or `increase`, and not for their values. */
  readonly isGrowth: boolean;
}

const EACH: Need = { combine: 'each', labels: NO_LABELS };
const ALL_LABELS: LabelFilter = { mode: 'without', labels: [] };

export function usesOf(expression: Expression, need: Need = EACH): readonly Use[] {
  if (expression.kind === 'selector') return [{ ...need, selector: expression, isGrowth: false }];
  if (expression.kind === 'aggregation') return ofAggregation(expression, need);
  if (expression.kind === 'call') return ofCall(expression, need);
  if (expression.kind === 'binary') return ofOperation(expression, need);
  return ofEach(childrenOf(expression), need);
}

/** The labels that are named further out stay known, so that their loss is told apart from a mere change. */
function ofEach(expressions: readonly Expression[], { labels }: Need): readonly Use[] {
  return expressions.flatMap((each) => usesOf(each, { combine: 'each', labels }));
}

function ofAggregation({ operator, grouping, body, parameter }: Aggregation, outer: Need): readonly Use[] {
  const own = parameter === undefined ? [] : usesOf(parameter);
  const keepsSeries = parameter !== undefined && operator !== 'quantile';
  const asksPresence = outer.combine === 'presence' || outer.combine === 'listing';
  if (asksPresence && !keepsSeries) return usesOf(body, { ...outer, labels: intersect(outer.labels, grouping) });
  if (operator === 'group') return usesOf(body, { combine: 'presence', labels: grouping });
  if (operator === 'count') return usesOf(body, { combine: 'presence', labels: ALL_LABELS });
  if (operator !== 'sum' && operator !== 'min' && operator !== 'max')
    return [...own, ...usesOf(body, { combine: 'each', labels: grouping })];
  const labels = outer.combine === operator ? intersect(outer.labels, grouping) : grouping;
  return usesOf(body, { combine: operator, labels });
}

function ofCall({ name, args }: Call, need: Need): readonly Use[] {
  const [first, ...rest] = args;
  if (first === undefined) return [];
  if ((name === 'rate' || name === 'increase') && first.kind === 'selector')
    return [{ ...need, selector: first, isGrowth: true }];
  if (name === 'absent') return usesOf(first, { combine: 'presence', labels: NO_LABELS });
  if (name === 'sort' || name === 'sort_desc') return usesOf(first, need);
  if ((name === 'histogram_sum' || name === 'histogram_count') && need.combine === 'sum') return usesOf(first, need);
  if (name !== 'label_replace' && name !== 'label_join') return ofEach(args, need);
  const sources = (name === 'label_join' ? rest.slice(2) : rest.slice(2, 3)).flatMap((argument) =>
    argument.kind === 'string' ? argument.value : [],
  );
  return usesOf(first, withLabels(need, { mode: 'by', labels: sources }));
}

function ofOperation({ operator, matching, left, right }: BinaryOperation, need: Need): readonly Use[] {
  const isScalar = (side: Expression): boolean => typeOf(side) === 'scalar';
  const matched: LabelFilter = { mode: matching?.mode === 'on' ? 'by' : 'without', labels: matching?.labels ?? [] };
  const joined = isScalar(left) || isScalar(right) ? need : withLabels(need, matched);
  if (isSetOperator(operator)) {
    const other: Need = operator === 'or' ? joined : { combine: 'presence', labels: matched };
    // In `x or vector(0)`, only the absence of all series matters.
    const isDefault = operator === 'or' && right.kind === 'call' && right.name === 'vector';
    return [...usesOf(left, isDefault ? need : joined), ...usesOf(right, other)];
  }
  const many = isScalar(right) ? 'left' : isScalar(left) ? 'right' : matching?.group?.many;
  // A sum may be taken before a product, or a division by something else.
  const isLinear = need.combine === 'sum' && (operator === '*' || (operator === '/' && many === 'left'));
  const copied = withLabels(
    { combine: 'each', labels: matched },
    { mode: 'by', labels: matching?.group?.include ?? [] },
  );
  if (!isLinear || many === undefined) return ofEach([left, right], joined);
  const [summed, factor] = many === 'left' ? [left, right] : [right, left];
  return [...usesOf(summed, joined), ...usesOf(factor, copied)];
}

function withLabels({ combine, labels }: Need, more: LabelFilter): Need {
  return { combine, labels: opposite(intersect(opposite(labels), opposite(more))) };
}

function opposite({ mode, labels }: LabelFilter): LabelFilter {
  return { mode: mode === 'by' ? 'without' : 'by', labels };
}
