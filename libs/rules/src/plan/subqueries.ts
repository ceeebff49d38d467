// A subquery becomes a hidden rule that records its body at every step, and a range selector that reads that rule.
import { fingerprintOf, type Label, toHex } from '@tandem/prometheus/series';
import { renameLabel } from '@tandem/promql';
import { type Expression, METRIC_NAME, type Selector, type Subquery } from '@tandem/promql/syntax';

import { type GroupSettings, type RecordingRule, SUBQUERY_PREFIX } from './rule.ts';

/** This label keeps the metric name that a result of the body had. */
const ORIGINAL_NAME = '__subquery_name__';

/** The hidden rule of a subquery. Its text is that of the enclosing rule, to which the spans refer. */
export interface SubqueryRule extends RecordingRule {
  readonly stepMs: number;
}

export interface ExpandedRule {
  /** The rule without subqueries. */
  readonly rule: RecordingRule;
  /** Inner ones come first. */
  readonly subqueries: readonly SubqueryRule[];
}

/** A subquery that stands for a selector. It keeps the matchers, from which `absent_over_time` takes its labels. */
export interface SelectorAsSubquery extends Subquery, Partial<Pick<Selector, 'matchers' | 'edges'>> {}

export interface StepOptions {
  /** The step of `[1h:]`, which in Prometheus is the global evaluation interval. */
  readonly defaultStepMs: number;
  /** By the name of a subquery, the shortest query offset of the groups that have it. */
  readonly shortestOffsets?: ReadonlyMap<string, number>;
}

export function shortestOffsetsOf(
  rules: readonly { readonly written: RecordingRule; readonly group: GroupSettings }[],
  defaultStepMs: number,
): ReadonlyMap<string, number> {
  const offsets = new Map<string, number>();
  for (const { written, group } of rules) {
    for (const { record } of expandSubqueries(written, { defaultStepMs }, group).subqueries)
      offsets.set(record, Math.min(group.queryOffsetMs, offsets.get(record) ?? Infinity));
  }
  return offsets;
}

export function expandSubqueries(
  rule: RecordingRule,
  { defaultStepMs, shortestOffsets }: StepOptions,
  { perCluster, tenant, queryOffsetMs }: GroupSettings,
): ExpandedRule {
  const reach = `${perCluster === undefined ? '' : ' per cluster'}${tenant === undefined ? '' : ` of ${tenant}`}`;
  const subqueries = new Map<string, SubqueryRule>();
  const toSelector = ({ body, stepMs = defaultStepMs, matchers = [], ...window }: SelectorAsSubquery): Expression => {
    const text = rule.text.slice(body.span.from, body.span.to);
    // The name depends only on what is computed, so the steps outlast any other change to the rule.
    const shared = SUBQUERY_PREFIX + toHex(fingerprintOf([{ name: `${stepMs}${reach}`, value: text }]));
    // The steps of a group that waits less may lack the late samples that this one waits for.
    const record = queryOffsetMs > (shortestOffsets?.get(shared) ?? Infinity) ? `${shared}_${queryOffsetMs}` : shared;
    const expression = expand(body);
    if (!subqueries.has(record))
      subqueries.set(record, { text: rule.text, line: rule.line, record, labels: [], expression, stepMs });
    const matches = (name: string): boolean => name === record;
    return {
      ...window,
      kind: 'selector',
      matchers: [{ type: '=', name: METRIC_NAME, value: record, matches }, ...matchers],
    };
  };
  const expand = (node: Expression): Expression =>
    node.kind === 'subquery' ? toSelector(node) : mapChildren(node, expand);
  const expression = expand(rule.expression);
  return { rule: subqueries.size === 0 ? rule : { ...rule, expression }, subqueries: [...subqueries.values()] };
}

export function mapChildren(node: Expression, map: (child: Expression) => Expression): Expression {
  if (node.kind === 'call') return { ...node, args: node.args.map(map) };
  if (node.kind === 'binary') return { ...node, left: map(node.left), right: map(node.right) };
  if (node.kind === 'aggregation' && node.parameter !== undefined) {
    return { ...node, parameter: map(node.parameter), body: map(node.body) };
  }
  return 'body' in node ? { ...node, body: map(node.body) } : node;
}

/** Moves the metric name out of the way of the hidden rule's name. */
export function hideName(labels: readonly Label[]): readonly Label[] {
  return renameLabel(labels, METRIC_NAME, ORIGINAL_NAME);
}

/** Returns the labels that the body gave a series of the hidden rule. */
export function restoreName(labels: readonly Label[]): readonly Label[] {
  const others = labels.filter(({ name }) => name !== METRIC_NAME);
  return renameLabel(others, ORIGINAL_NAME, METRIC_NAME);
}
