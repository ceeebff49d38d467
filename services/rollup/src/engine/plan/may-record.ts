import { type Aggregation, type Expression, METRIC_NAME, type Selector } from '@tandem/prometheus/promql';
import { type RecordingRule } from './rule.ts';

/** Whether a rule's output may match, judging by its name and the labels whose values are fixed. */
export function mayRecord(rule: RecordingRule, matchers: Selector['matchers']): boolean {
  return matchers.every(({ name, matches }) => {
    if (name === METRIC_NAME) return matches(rule.record);
    const value = rule.labels.find((label) => label.name === name)?.value ?? certainValue(rule.expression, name);
    return value === undefined || matches(value);
  });
}

/** Returns the value that a label has in every result, if an `=` matcher fixes it and the label is preserved. */
function certainValue(expression: Expression, label: string): string | undefined {
  if (expression.kind === 'selector')
    return expression.matchers.find(({ name, type }) => name === label && type === '=')?.value;
  return sourcesOf(expression, label)
    .map((source) => certainValue(source, label))
    .find((value) => value !== undefined);
}

/** Returns the subexpressions from which all results inherit a label. */
function sourcesOf(expression: Expression, label: string): readonly Expression[] {
  if (expression.kind === 'aggregation') return keeps(expression, label) ? [expression.body] : [];
  if (expression.kind === 'negation') return [expression.body];
  if (expression.kind === 'call') return label === 'le' || CHANGE_LABELS.test(expression.name) ? [] : expression.args;
  return expression.kind === 'binary' ? matchedSides(expression, label) : [];
}

/** Functions whose results need not have the labels of their argument. */
const CHANGE_LABELS = /^(label_|absent|scalar$|vector$|info$|histogram_quantiles$)/u;

function matchedSides(
  { operator, matching, left, right }: Extract<Expression, { kind: 'binary' }>,
  label: string,
): readonly Expression[] {
  if (operator === 'or') return [];
  if (operator === 'unless') return [left];
  const isMatched = matching === undefined || matching.labels.includes(label) === (matching.mode === 'on');
  return isMatched ? [left, right] : [];
}

function keeps({ operator, grouping }: Aggregation, label: string): boolean {
  return operator !== 'count_values' && grouping.labels.includes(label) === (grouping.mode === 'by');
}
