import type { Matcher } from '@tandem/prometheus/series';

/** A range of characters in the source. `to` is exclusive. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** `vector` is an instant vector, and `matrix` is a range vector. */
export type ValueType = 'scalar' | 'string' | 'vector' | 'matrix';

/** A PromQL syntax tree without parentheses. Every node has its source span. */
export type Expression =
  | NumberLiteral
  | StringLiteral
  | Selector
  | Subquery
  | Call
  | Aggregation
  | BinaryOperation
  | Negation;

/** `1.5`, `0x1f`, `Inf`, or a duration in seconds (`5m`). */
export interface NumberLiteral {
  readonly kind: 'number';
  readonly span: Span;
  readonly value: number;
}

/** `"text"`. */
export interface StringLiteral {
  readonly kind: 'string';
  readonly span: Span;
  readonly value: string;
}

/** `up{job="node"}`, or `up[5m]` with a range. */
export interface Selector {
  readonly kind: 'selector';
  readonly span: Span;
  /** The metric name is a matcher on `__name__`. */
  readonly matchers: readonly Matcher[];
  /** The range is absent for an instant vector. */
  readonly rangeMs?: number;
  /** A negative offset looks into the future. */
  readonly offsetMs?: number;
  /** The `@` modifier: Unix ms, `start()` or `end()`. */
  readonly at?: number | 'start' | 'end';
  /** An `anchored` range begins with the last sample before it. A `smoothed` selector interpolates at its ends. */
  readonly edges?: 'anchored' | 'smoothed';
}

/** `rate(x[5m])[1h:1m]`. */
export interface Subquery extends Pick<Selector, 'offsetMs' | 'at'> {
  readonly kind: 'subquery';
  readonly span: Span;
  readonly body: Expression;
  readonly rangeMs: number;
  /** The step is absent in `[1h:]`. */
  readonly stepMs?: number;
}

/** `rate(x[5m])`. */
export interface Call {
  readonly kind: 'call';
  readonly span: Span;
  readonly name: string;
  readonly args: readonly Expression[];
}

/** `by (a, b)` or `without (a, b)`. A missing clause means `by ()`. */
export interface Grouping {
  readonly mode: 'by' | 'without';
  readonly labels: readonly string[];
}

/** `sum by (job) (x)`; `topk(3, x)` has a parameter. */
export interface Aggregation {
  readonly kind: 'aggregation';
  readonly span: Span;
  readonly operator: string;
  readonly grouping: Grouping;
  readonly parameter?: Expression;
  readonly body: Expression;
}

/** The vector matching of a binary operation. */
export interface Matching {
  readonly mode: 'on' | 'ignoring';
  readonly labels: readonly string[];
  /** `group_left` or `group_right`, with the labels copied from the "one" side. */
  readonly group?: { readonly many: 'left' | 'right'; readonly include: readonly string[] };
  /** The experimental modifier that stands in for missing elements, if there is one. */
  readonly fill?: 'fill' | 'fill_left' | 'fill_right';
}

/** Arithmetic, comparisons, the trimming of histograms (`</`, `>/`), and the set operators `and`, `or`, `unless`. */
export const BINARY_OPERATORS = [
  '+',
  '-',
  '*',
  '/',
  '%',
  '^',
  'atan2',
  'bitand',
  'bitor',
  'bitxor',
  '==',
  '!=',
  '>',
  '<',
  '>=',
  '<=',
  '</',
  '>/',
  'and',
  'or',
  'unless',
] as const;

export type BinaryOperator = (typeof BINARY_OPERATORS)[number];

/** `a / b`, `a > bool 5`. */
export interface BinaryOperation {
  readonly kind: 'binary';
  readonly span: Span;
  readonly operator: BinaryOperator;
  /** Whether a comparison returns 0 or 1 instead of filtering. */
  readonly bool: boolean;
  /** The matching only applies if both operands are vectors. */
  readonly matching?: Matching;
  readonly left: Expression;
  readonly right: Expression;
}

/** `-x`. */
export interface Negation {
  readonly kind: 'negation';
  readonly span: Span;
  readonly body: Expression;
}

/** The label that holds a metric's name. */
export const METRIC_NAME = '__name__';

export function isComparison(operator: BinaryOperator): boolean {
  return ['==', '!=', '>', '<', '>=', '<='].includes(operator);
}

export function isTrim(operator: BinaryOperator): boolean {
  return operator === '</' || operator === '>/';
}

/** A sign binds like `*`, so `-1 ^ 2` is −(1 ^ 2). */
export const SIGN_PRECEDENCE = 5;

/** Operators with a higher precedence bind tighter. Only `^` groups from the right. */
export function precedenceOf(operator: BinaryOperator): number {
  if (isSetOperator(operator)) return operator === 'or' ? 1 : 2;
  if (isComparison(operator) || isTrim(operator)) return 3;
  if (operator === '+' || operator === '-') return 4;
  return operator === '^' ? SIGN_PRECEDENCE + 1 : SIGN_PRECEDENCE;
}

/** Returns the operands or arguments of an expression, from left to right. */
export function childrenOf(expression: Expression): readonly Expression[] {
  if (expression.kind === 'call') return expression.args;
  if (expression.kind === 'binary') return [expression.left, expression.right];
  if (!('body' in expression)) return [];
  return 'parameter' in expression ? [expression.parameter, expression.body] : [expression.body];
}

export function isSetOperator(operator: BinaryOperator): boolean {
  return operator === 'and' || operator === 'or' || operator === 'unless';
}

/** Returns the metric name if the selector matches it by equality. */
export function metricOf({ matchers }: Selector): string | undefined {
  return matchers.find(({ name, type, value }) => name === METRIC_NAME && type === '=' && value !== '')?.value;
}
