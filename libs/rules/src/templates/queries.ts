import { ValueError } from '@tandem/go/template';
import { compareText, type Matcher } from '@tandem/prometheus/series';
import { compareValues, type Element, EvaluationError, labelsKey, labelValue, matchesAll } from '@tandem/promql';
import {
  childrenOf,
  type Expression,
  formatProblem,
  METRIC_NAME,
  metricOf,
  parseExpression,
  type Selector,
} from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { isTemplateQuery, NARROW, type TemplateQuery } from '../plan/alerting.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import type { Inputs } from '../plan/program.ts';
import { collectSelectors } from '../plan/rule.ts';
import { compileSeriesProgram } from '../plan/series-program.ts';
import { mapChildren } from '../plan/subqueries.ts';
import { COMPUTED } from './find-queries.ts';

/** The direction in which a query's outermost operation sorts by value. */
const ORDERS: ReadonlyMap<string, number> = new Map([
  ['sort', 1],
  ['bottomk', 1],
  ['sort_desc', -1],
  ['topk', -1],
]);

/** Turns the text of a query into a hidden rule, or returns why its series cannot be known. */
export function templateQueryOf(text: string, line: number): TemplateQuery | string {
  const parsed = parseExpression(text);
  const computed = text.split(COMPUTED).length - 1;
  if (!parsed.ok && computed === 0) return formatProblem(text, parsed.problem);
  const selectors = parsed.ok ? collectSelectors(parsed.value) : [];
  const inMatchers = selectors.flatMap(computedOf).filter(({ name }) => name !== METRIC_NAME);
  if (!parsed.ok || inMatchers.reduce((sum, { value }) => sum + value.split(COMPUTED).length - 1, 0) < computed) {
    return 'only the values of label matchers may be computed';
  }
  if (selectors.some((selector) => metricOf(selector) === undefined)) return 'each selector must name its metric';
  const pattern = parsed.value;
  if (!canNarrow(pattern)) return 'a computed matcher must not be in a subquery or under absent()';
  return { record: '', labels: [], text, line, pattern, expression: widen(pattern, selectors) };
}

function computedOf({ matchers }: Selector): readonly Matcher[] {
  return matchers.filter(({ value }) => value.includes(COMPUTED));
}

function isComputed(expression: Expression): boolean {
  return collectSelectors(expression).some((selector) => computedOf(selector).length > 0);
}

function canNarrow(expression: Expression): boolean {
  if (expression.kind === 'subquery' || (expression.kind === 'call' && expression.name.startsWith('absent'))) {
    return !isComputed(expression);
  }
  return childrenOf(expression).every(canNarrow);
}

/** Leaves out the computed matchers. They are applied after the range function, if any, which keeps the labels. */
function widen(expression: Expression, selectors: readonly Selector[]): Expression {
  const candidates = expression.kind === 'call' && compileSeriesProgram(expression) ? expression.args : [expression];
  const selector = candidates.find((each): each is Selector => each.kind === 'selector' && isComputed(each));
  if (selector === undefined) return mapChildren(expression, (child) => widen(child, selectors));
  const wide = { ...selector, matchers: selector.matchers.filter(({ value }) => !value.includes(COMPUTED)) };
  const vector =
    expression === selector ? wide : mapChildren(expression, (child) => (child === selector ? wide : child));
  const { span } = expression;
  return {
    kind: 'call',
    name: NARROW,
    span,
    args: [vector, { kind: 'number', span, value: selectors.indexOf(selector) }],
  };
}

/** The series of a widened selector, by the value of a label that the template computes. */
type Index = ReadonlyMap<string, readonly Element[]>;

/** Answers the queries of one rule's templates in one evaluation. */
export class Queries {
  readonly #planned: readonly PlannedRule[];
  readonly #inputs: Inputs;
  readonly #results = new Map<string, readonly Element[]>();
  readonly #indexes = new Map<Selector, Index>();

  constructor({ queries = [] }: PlannedRule, inputs: Inputs) {
    this.#planned = queries;
    this.#inputs = inputs;
  }

  /** @throws {ValueError} if the query is invalid, fails or was not planned */
  readonly run = (text: string): readonly Element[] => {
    try {
      return entryOf(this.#results, text, () => this.#evaluate(text));
    } catch (error) {
      throw error instanceof EvaluationError ? new ValueError(error.message) : error;
    }
  };

  #evaluate(text: string): readonly Element[] {
    const parsed = parseExpression(text);
    if (!parsed.ok) throw new ValueError(formatProblem(text, parsed.problem));
    const actual = collectSelectors(parsed.value);
    for (const { rule, program } of this.#planned) {
      if (!isTemplateQuery(rule) || !fits(parsed.value, rule.pattern)) continue;
      const patterns = collectSelectors(rule.pattern);
      const narrow: Inputs['narrow'] = (at, wide) => this.#narrow(patterns[at], actual[at], wide);
      return ordered(program({ ...this.#inputs, narrow }), parsed.value);
    }
    throw new ValueError('this query is not computed on the stream; "tandem check rules" says why');
  }

  #narrow(
    pattern: Selector | undefined,
    actual: Selector | undefined,
    wide: () => readonly Element[],
  ): readonly Element[] {
    if (pattern === undefined || actual === undefined) return [];
    const computed = actual.matchers.filter((_, at) => pattern.matchers[at]?.value.includes(COMPUTED));
    // The series of one cluster lack its labels.
    const ofCluster = this.#inputs.cluster?.labels ?? [];
    const isOfCluster = ({ name }: Matcher): boolean => ofCluster.some((label) => label.name === name);
    if (!matchesAll(computed.filter(isOfCluster), ofCluster)) return [];
    const matchers = computed.filter((matcher) => !isOfCluster(matcher));
    // Each alert asks for its own series, so a search through all of them would take quadratic time.
    const equal = matchers.find(({ type }) => type === '=');
    const valueOf = ({ labels }: Element): string => labelValue(labels, equal?.name ?? '');
    const index = entryOf(this.#indexes, pattern, () => Map.groupBy(wide(), valueOf));
    const candidates = index.get(equal?.value ?? '') ?? [];
    return candidates.filter(({ labels }) => matchesAll(matchers, labels));
  }
}

/** Whether an expression differs from a pattern only in the values that the pattern leaves open. */
function fits(expression: Expression, pattern: Expression): boolean {
  const values = (of: Expression): readonly string[] =>
    collectSelectors(of).flatMap(({ matchers }) => matchers.map(({ value }) => value));
  const actual = values(expression);
  return (
    shapeOf(expression) === shapeOf(pattern) &&
    values(pattern).every((value, at) => value.includes(COMPUTED) || value === actual[at])
  );
}

function shapeOf(expression: Expression): string {
  return JSON.stringify(expression, (key, value: unknown) => {
    if (key === 'span') return undefined;
    return key === 'matchers' ? (value as readonly Matcher[]).map(({ name, type }) => [name, type]) : value;
  });
}

/** Sorts by labels, so that the text does not depend on the partitions, and then as the query asks. */
function ordered(elements: readonly Element[], query: Expression): readonly Element[] {
  const operation = query.kind === 'call' ? query.name : query.kind === 'aggregation' && query.operator;
  const direction = ORDERS.get(operation || '') ?? 0;
  const number = ({ value }: Element): number => (typeof value === 'number' ? -direction * value : NaN);
  // The operands are swapped, because NaN comes last in both directions.
  return elements.toSorted(
    (a, b) => (direction && compareValues(number(b), number(a))) || compareText(keyOf(a), keyOf(b)),
  );
}

function keyOf({ labels }: Element): string {
  return labelsKey(labels).replaceAll('\xff', '\0');
}
