import {
  type Aggregation,
  type BinaryOperation,
  type Call,
  childrenOf,
  type Expression,
  isSetOperator,
  METRIC_NAME,
  metricOf,
  type Selector,
  typeOf,
} from '@tandem/promql/syntax';

import { collectSelectors, mayRecord, type RecordingRule, type RuleGroup } from './rule.ts';

/** Ends the warning about duplicate rules, which `promtool` gives too. */
export const MAY_COLLIDE = 'may collide';

/** A warning about a rule that is valid but likely to cause trouble. */
interface Advice {
  readonly group: RuleGroup;
  readonly rule: RecordingRule;
  readonly text: string;
}

/** The label that distinguishes the targets of a job. */
const TARGET_LABEL = 'instance';
/** The level of a name in the form level:metric:operations, if it says that the rule is meant to be per target. */
const TARGET_LEVEL = /^(?:[^:]*_)?(?:instance|node|pod)(?:_[^:]*)?:/u;
/** The maximum number of federation tiers, including the scraping tier. */
const MAX_TIERS = 3;

/** Warns about rules that make common federation mistakes. */
export function adviseOnRules(all: readonly RuleGroup[]): readonly Advice[] {
  const chains = new RuleChains(all.flatMap(recordingRulesOf));
  const seen = new Map<string, string>();
  return all.flatMap((group) =>
    group.rules.flatMap((rule) =>
      [
        checkDuplicate(rule, group, chains, seen),
        ...(rule.alerting === undefined ? [checkInstanceLabel(rule, chains), checkChainLength(rule, chains)] : []),
      ].flatMap((text) => (text === undefined ? [] : [{ group, rule, text }])),
    ),
  );
}

function recordingRulesOf({ rules }: RuleGroup): readonly RecordingRule[] {
  return rules.filter(({ alerting }) => alerting === undefined);
}

/** Rules that select by a label which they keep, such as one rule for each status class, are taken to be disjoint. */
function checkDuplicate(
  rule: RecordingRule,
  { file }: RuleGroup,
  chains: RuleChains,
  seen: Map<string, string>,
): string | undefined {
  const { record, labels, line, expression, alerting } = rule;
  const kept = collectSelectors(expression)
    .flatMap(({ matchers }) => matchers)
    .filter(({ name }) => name !== METRIC_NAME && chains.mayHaveLabel(rule, name))
    .map(({ name, type, value }) => JSON.stringify([name, type, value]));
  const names = labels.map(({ name, value }) => [name, value]).sort();
  const key = JSON.stringify([record, alerting?.name, alerting?.labels, names, [...new Set(kept)].sort()]);
  const firstLocation = seen.get(key);
  if (firstLocation === undefined) seen.set(key, `${file}:${line}`);
  const [same, results] =
    alerting === undefined ? ['records the same metric', 'series'] : ['has the same name', 'alerts'];
  return firstLocation && `${same} with the same labels as ${firstLocation}: their ${results} ${MAY_COLLIDE}`;
}

function checkInstanceLabel(rule: RecordingRule, chains: RuleChains): string | undefined {
  if (TARGET_LEVEL.test(rule.record) || !chains.mayHaveLabel(rule, TARGET_LABEL)) return undefined;
  return `keeps the label "${TARGET_LABEL}": there are as many series as targets; aggregate it away before they are federated`;
}

function checkChainLength(rule: RecordingRule, chains: RuleChains): string | undefined {
  const chain = chains.chainOf(rule);
  if (chain.length <= MAX_TIERS || !aggregates(rule.expression)) return undefined;
  return `is tier ${chain.length} of rules that read rules (${chain.join(' → ')}); a federation has ${MAX_TIERS} at most`;
}

function aggregates(expression: Expression): boolean {
  return expression.kind === 'aggregation' || childrenOf(expression).some(aggregates);
}

/** Follows the dependencies between rules that read each other's output. */
class RuleChains {
  readonly #byMetric: ReadonlyMap<string, readonly RecordingRule[]>;
  readonly #chains = new Map<RecordingRule, readonly string[]>();
  readonly #labelled = new Map<string, boolean>();

  constructor(rules: readonly RecordingRule[]) {
    this.#byMetric = Map.groupBy(rules, ({ record }) => record);
  }

  /** Returns the metric names along the longest chain of rules up to this one. Only rules that aggregate are tiers. */
  chainOf(rule: RecordingRule): readonly string[] {
    const cached = this.#chains.get(rule);
    if (cached !== undefined) return cached;
    // A rule that reads itself sees its own earlier output, which does not lengthen the chain.
    this.#chains.set(rule, []);
    const inputChains = collectSelectors(rule.expression)
      .flatMap((selector) => this.#rulesOf(selector) ?? [])
      .map((other) => this.chainOf(other));
    const longest = inputChains.toSorted((a, b) => b.length - a.length)[0] ?? [];
    const chain = aggregates(rule.expression) ? [...longest, rule.record] : longest;
    this.#chains.set(rule, chain);
    return chain;
  }

  /** Whether a rule's output may inherit a label from its input. */
  mayHaveLabel({ expression, labels }: RecordingRule, label: string): boolean {
    if (labels.some(({ name }) => name === label)) return false;
    return mayHaveLabel(expression, label, (selector) => this.#mayRead(selector, label));
  }

  #mayRead(selector: Selector, label: string): boolean | undefined {
    const rules = this.#rulesOf(selector);
    if (rules === undefined) return undefined;
    const key = JSON.stringify([label, selector.matchers]);
    const cached = this.#labelled.get(key);
    if (cached !== undefined) return cached;
    this.#labelled.set(key, false);
    const result = rules.some((rule) => this.mayHaveLabel(rule, label));
    this.#labelled.set(key, result);
    return result;
  }

  #rulesOf(selector: Selector): readonly RecordingRule[] | undefined {
    const rules = this.#byMetric.get(metricOf(selector) ?? '')?.filter((rule) => mayRecord(rule, selector.matchers));
    return rules?.length === 0 ? undefined : rules;
  }
}

/** Whether the recorded series that a selector reads may have the label, or `undefined` if no rule records them. */
type LabelOfMetric = (selector: Selector) => boolean | undefined;

/** Functions that do not pass on the labels of their input series. */
const WITHOUT_LABELS: ReadonlySet<string> = new Set(['absent', 'absent_over_time', 'scalar', 'vector']);
/** Aggregations that return some of their input series unchanged. */
const PICKING: ReadonlySet<string> = new Set(['topk', 'bottomk', 'limitk', 'limit_ratio']);

/** Whether the results of an expression may have a label. */
function mayHaveLabel(expression: Expression, label: string, recordedHasLabel: LabelOfMetric): boolean {
  const check = (child: Expression): boolean => mayHaveLabel(child, label, recordedHasLabel);
  if (expression.kind === 'selector')
    return !requiresAbsent(expression, label) && (recordedHasLabel(expression) ?? true);
  if (expression.kind === 'aggregation') return preservesLabel(expression, label) && check(expression.body);
  if (expression.kind === 'call') return callMayHaveLabel(expression, label, check);
  if (expression.kind === 'binary') return binaryMayHaveLabel(expression, label, check);
  return 'body' in expression && check(expression.body);
}

function requiresAbsent({ matchers }: Selector, label: string): boolean {
  return matchers.some(({ name, type, value }) => name === label && type === '=' && value === '');
}

function preservesLabel({ operator, grouping }: Aggregation, label: string): boolean {
  return PICKING.has(operator) || grouping.labels.includes(label) === (grouping.mode === 'by');
}

function callMayHaveLabel({ name, args }: Call, label: string, check: (child: Expression) => boolean): boolean {
  if (WITHOUT_LABELS.has(name)) return false;
  const [, target, replacement] = args;
  if (name.startsWith('label_') && target?.kind === 'string' && target.value === label) {
    return !(replacement?.kind === 'string' && replacement.value === '');
  }
  return args.some(check);
}

function binaryMayHaveLabel(operation: BinaryOperation, label: string, check: (child: Expression) => boolean): boolean {
  const { operator, left, right } = operation;
  const hasScalar = [left, right].some((side) => typeOf(side) === 'scalar');
  if (operator === 'or' || hasScalar) return check(left) || check(right);
  return isSetOperator(operator) ? check(left) : matchMayHaveLabel(operation, label, check);
}

function matchMayHaveLabel(
  { left, right, matching = { mode: 'ignoring', labels: [] } }: BinaryOperation,
  label: string,
  check: (child: Expression) => boolean,
): boolean {
  const { mode, labels, group } = matching;
  if (group === undefined) return labels.includes(label) === (mode === 'on') && check(left);
  const [many, one] = group.many === 'left' ? [left, right] : [right, left];
  return check(group.include.includes(label) ? one : many);
}
