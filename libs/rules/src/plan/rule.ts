import { isStorable } from '@tandem/prometheus/histogram';
import { compareText, type Label, sharedLabel } from '@tandem/prometheus/series';
import {
  distinct,
  type Element,
  EvaluationError,
  filterLabels,
  labelValue,
  withLabels,
  WITHOUT_TYPE_AND_UNIT,
} from '@tandem/promql';
import {
  type Aggregation,
  type BinaryOperation,
  childrenOf,
  type Expression,
  METRIC_NAME,
  type Selector,
  type Span,
} from '@tandem/promql/syntax';

import { ALERT_STATE, type Alerting, ALERTS, ALERTS_FOR_STATE, isTemplateQuery } from './alerting.ts';
import type { ClusterLabels, RuleCluster } from './program.ts';

/** The hidden rules of subqueries have such names. */
export const SUBQUERY_PREFIX = '__subquery_';

export function isSubqueryMetric(metric: string): boolean {
  return metric.startsWith(SUBQUERY_PREFIX);
}

/** The name and labels that a rule gives its output. */
export interface RecordedAs {
  /** The metric name. If it is empty, series keep their own names. */
  readonly record: string;
  /** Labels that are set on every result, overriding existing ones. */
  readonly labels: readonly Label[];
  /** It is set for an alerting rule, whose output is the series of its alerts. */
  readonly alerting?: Alerting;
}

/** A rule with its parsed and type-checked expression. */
export interface RecordingRule extends RecordedAs {
  /** The source text of the expression, to which spans refer. */
  readonly text: string;
  readonly expression: Expression;
  /** The 1-based line where the expression starts. */
  readonly line: number;
  /** It is set if the rule cannot be parsed. Its expression is then only a placeholder. */
  readonly unparsed?: Refusal;
}

export type { ClusterLabels };

/** The name and file together identify a group. */
export interface GroupName {
  readonly name: string;
  readonly file: string;
}

/** The identity and schedule of a rule group. */
export interface GroupSettings extends GroupName {
  /** What the log calls it, if that differs. A group that is renamed keeps its name there, and with it all its state. */
  readonly storedAs?: GroupName | undefined;
  readonly intervalMs: number;
  /** The delay of each evaluation after a multiple of the interval. */
  readonly evaluationOffsetMs: number;
  /** Prometheus' `query_offset`, the extra time that an evaluation waits for late samples. */
  readonly queryOffsetMs: number;
  /** The maximum number of series per rule. Zero or less means no limit. */
  readonly limit: number;
  /** It is set if the rules run separately for each cluster. */
  readonly perCluster?: ClusterLabels;
  /** Recognises the values of the cluster label that are no clusters. Such rules run only on the series of those. */
  readonly isLabel?: (name: string) => boolean;
  /** The number of its alerting rules that are left out, because `rollup.alerting.enabled` is off. */
  readonly passedOver?: number;
  /** It is set if the rules run only for this tenant. */
  readonly tenant?: string;
  /** The most series of that tenant which one selector may have in a source. */
  readonly maxSeries?: number;
  /** Whether it is a copy of shared rules, which records nothing and is only inlined into a tenant's. */
  readonly isBorrowed?: boolean;
}

/** Returns what the log calls a group. */
export function storedNameOf(group: Pick<GroupSettings, 'name' | 'file' | 'storedAs'>): GroupName {
  return group.storedAs ?? group;
}

/** Whether a group or a leaf is for a tenant, alone or among all. */
export function isFor({ tenant: own }: { readonly tenant?: string | undefined }, tenant: string): boolean {
  return own === undefined || own === tenant;
}

/** Rules that are evaluated together, in their order. */
export interface RuleGroup extends GroupSettings {
  readonly rules: readonly RecordingRule[];
}

/** The reason a rule cannot be computed on the stream. */
export interface Refusal {
  readonly reason: string;
  readonly span: Span;
}

/**
 * Applies a rule's metric name and labels to its results.
 *
 * @throws {EvaluationError} if two results end up with the same labels
 */
export function recordElements(
  elements: readonly Element[],
  rule: RecordedAs,
  cluster?: RuleCluster,
): readonly Element[] {
  if (elements.length === 0) return elements;
  const set = labelsSetBy(rule, cluster);
  // A result is of a new metric. A step of a subquery is none.
  const isNew = rule.record !== '' && !isSubqueryMetric(rule.record);
  const recorded = elements.map(({ labels, value }) => ({
    labels: withLabels(isNew ? filterLabels(labels, WITHOUT_TYPE_AND_UNIT) : labels, set),
    value,
  }));
  return distinct(recorded, 'vector contains metrics with the same labelset after applying rule labels');
}

/** A rule that runs for each cluster needs its own labels many times in one evaluation. */
const ownLabels = new WeakMap<RecordedAs, readonly Label[]>();

function labelsSetBy(rule: RecordedAs, cluster: RuleCluster | undefined): readonly Label[] {
  let own = ownLabels.get(rule);
  if (own === undefined) {
    const all = rule.record === '' ? rule.labels : [{ name: METRIC_NAME, value: rule.record }, ...rule.labels];
    ownLabels.set(rule, (own = all.map(sharedLabel).sort((a, b) => compareText(a.name, b.name))));
  }
  if (cluster === undefined) return own;
  const others = own.filter(({ name }) => cluster.labels.every((label) => label.name !== name));
  return [...others, ...cluster.labels].sort((a, b) => compareText(a.name, b.name));
}

/** @throws {EvaluationError} if a rule has more results than its group's limit, unless that is zero or less */
export function withinLimit(results: readonly Element[], limit: number): readonly Element[] {
  if (limit <= 0 || results.length <= limit) return results;
  throw new EvaluationError(`exceeded limit of ${limit} with ${results.length} series`);
}

/** Drops values that a store would reject. Prometheus drops them too, so dependent rules never see them. */
export function storable(elements: readonly Element[]): readonly Element[] {
  const canStore = ({ value }: Element): boolean => typeof value === 'number' || isStorable(value);
  return elements.every(canStore) ? elements : elements.filter(canStore);
}

/** Returns the name by which users know a rule. */
export function ruleNameOf({ record, alerting }: RecordedAs): string {
  return alerting?.name ?? record;
}

/** Returns the metrics that a rule records under a name of its own. */
export function metricsOf({ record, alerting }: RecordedAs): readonly string[] {
  if (alerting !== undefined) return [ALERTS, ALERTS_FOR_STATE];
  return record === '' ? [] : [record];
}

/** Whether a rule is evaluated with the state of its group's alerts. */
export function isAlerting(rule: RecordedAs): boolean {
  return rule.alerting !== undefined || isTemplateQuery(rule);
}

/** Whether a series has the name and the labels that a recording rule gives its output. Alerts end their own series. */
export function isRecordedAs({ record, labels, alerting }: RecordedAs, series: readonly Label[]): boolean {
  if (alerting !== undefined) return false;
  const valueOf = (name: string): string => labelValue(series, name);
  return (
    (record === '' || valueOf(METRIC_NAME) === record) && labels.every(({ name, value }) => valueOf(name) === value)
  );
}

/** Whether a rule's output may match, judging by its name and the labels whose values are fixed. */
export function mayRecord(rule: RecordingRule, matchers: Selector['matchers']): boolean {
  return matchers.every(({ name, matches }) => {
    if (name === METRIC_NAME)
      return rule.alerting ? metricsOf(rule).some((each) => matches(each)) : matches(rule.record);
    const isComputed =
      rule.alerting && (name === ALERT_STATE || rule.alerting.labels.some((label) => label.name === name));
    const set = rule.labels.find((label) => label.name === name)?.value;
    const value = set ?? (isComputed === true ? undefined : fixedValue(rule.expression, name));
    return value === undefined || matches(value);
  });
}

/** Returns the value that a label has in every result, if an `=` matcher fixes it and the label is preserved. */
function fixedValue(expression: Expression, label: string): string | undefined {
  if (expression.kind === 'selector')
    return expression.matchers.find(({ name, type }) => name === label && type === '=')?.value;
  return sourcesOf(expression, label)
    .map((source) => fixedValue(source, label))
    .find((value) => value !== undefined);
}

/** Returns the subexpressions from which all results inherit a label. */
function sourcesOf(expression: Expression, label: string): readonly Expression[] {
  if (expression.kind === 'aggregation') return preservesLabel(expression, label) ? [expression.body] : [];
  if (expression.kind === 'negation' || expression.kind === 'subquery') return [expression.body];
  if (expression.kind === 'call') return label === 'le' || CHANGE_LABELS.test(expression.name) ? [] : expression.args;
  return expression.kind === 'binary' ? matchedSides(expression, label) : [];
}

/** Functions whose results need not have the labels of their argument. */
const CHANGE_LABELS = /^(label_|absent|scalar$|vector$|info$|histogram_quantiles$)/u;

function matchedSides({ operator, matching, left, right }: BinaryOperation, label: string): readonly Expression[] {
  if (operator === 'or') return [];
  if (operator === 'unless') return [left];
  const isMatched = matching === undefined || matching.labels.includes(label) === (matching.mode === 'on');
  return isMatched ? [left, right] : [];
}

function preservesLabel({ operator, grouping }: Aggregation, label: string): boolean {
  return operator !== 'count_values' && grouping.labels.includes(label) === (grouping.mode === 'by');
}

export function collectSelectors(expression: Expression): readonly Selector[] {
  return expression.kind === 'selector' ? [expression] : childrenOf(expression).flatMap(collectSelectors);
}
