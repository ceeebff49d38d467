// A tenant's rules compute the shared rules that they read again, so that they share no primary with those.
import { type Expression, METRIC_NAME, metricOf, type Selector } from '@tandem/promql/syntax';

import { mayRecord, type RecordingRule, type RuleGroup } from './rule.ts';
import { mapChildren, type SelectorAsSubquery } from './subqueries.ts';

/** Turns each look at the past of a borrowed rule into a subquery, with a step for each evaluation of that rule. */
export function withStepsOfBorrowed(rule: RecordingRule, borrowed: readonly RuleGroup[]): RecordingRule {
  if (borrowed.length === 0) return rule;
  const replace = (node: Expression): Expression =>
    node.kind === 'selector' ? asSubquery(node, borrowed) : mapChildren(node, replace);
  return { ...rule, expression: replace(rule.expression) };
}

function asSubquery(selector: Selector, borrowed: readonly RuleGroup[]): Expression {
  const { span, matchers, rangeMs, offsetMs = 0, edges } = selector;
  if ((rangeMs === undefined && offsetMs === 0) || metricOf(selector) === undefined) return selector;
  const groups = borrowed.filter(({ rules }) => rules.some((rule) => mayRecord(rule, matchers)));
  if (groups.length === 0) return selector;
  const stepMs = Math.min(...groups.map(({ intervalMs }) => intervalMs));
  const steps: SelectorAsSubquery = {
    kind: 'subquery',
    span,
    stepMs,
    offsetMs,
    rangeMs: rangeMs ?? stepMs,
    ...(edges && rangeMs !== undefined && { edges }),
    body: { kind: 'selector', span, matchers },
    matchers: matchers.filter(({ name }) => name !== METRIC_NAME),
  };
  return rangeMs === undefined ? { kind: 'call', span, name: 'last_over_time', args: [steps] } : steps;
}
