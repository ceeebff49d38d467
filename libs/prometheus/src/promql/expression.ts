import { type Matcher } from '../series/matcher.ts';

/** A part of the text of an expression: from a character, up to but without another. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** What an expression comes to: a number, a text, a value for each series at one time, or many of them over a range. */
export type ValueType = 'scalar' | 'string' | 'vector' | 'matrix';

/** A PromQL expression without its parentheses; every node knows where it stands. */
export type Expression =
  NumberLiteral | StringLiteral | Selector | Subquery | Call | Aggregation | BinaryOperation | Negation;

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

/** Series by their labels: `up{job="node"}`, and with a range `up[5m]`. */
export interface Selector {
  readonly kind: 'selector';
  readonly span: Span;
  /** The metric's name is a matcher of `__name__`. */
  readonly matchers: readonly Matcher[];
  /** Length of the range, ms; absent: an instant vector. */
  readonly rangeMs?: number;
  /** How far back it looks, ms; negative: ahead. */
  readonly offsetMs?: number;
  /** A fixed time, Unix ms, or an end of the query. */
  readonly at?: number | 'start' | 'end';
  /** Experimental ways of reading a range. */
  readonly edges?: 'anchored' | 'smoothed';
}

/** An expression evaluated again and again over a range: `rate(x[5m])[1h:1m]`. */
export interface Subquery {
  readonly kind: 'subquery';
  readonly span: Span;
  readonly body: Expression;
}

/** `rate(x[5m])`. */
export interface Call {
  readonly kind: 'call';
  readonly span: Span;
  readonly name: string;
  readonly args: readonly Expression[];
}

/** `by (a, b)` or `without (a, b)`; no clause is `by ()`. */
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

/** How the series of two vectors find each other. */
export interface Matching {
  readonly mode: 'on' | 'ignoring';
  readonly labels: readonly string[];
  /** `group_left` or `group_right`, with the labels that are taken along from the other side. */
  readonly group?: { readonly many: 'left' | 'right'; readonly include: readonly string[] };
}

/** Arithmetic, comparisons, and the set operators `and`, `or`, `unless`. */
export const BINARY_OPERATORS = [
  '+',
  '-',
  '*',
  '/',
  '%',
  '^',
  'atan2',
  '==',
  '!=',
  '>',
  '<',
  '>=',
  '<=',
  'and',
  'or',
  'unless',
] as const;

/** One of {@link BINARY_OPERATORS}. */
export type BinaryOperator = (typeof BINARY_OPERATORS)[number];

/** `a / b`, `a > bool 5`. */
export interface BinaryOperation {
  readonly kind: 'binary';
  readonly span: Span;
  readonly operator: BinaryOperator;
  /** Whether a comparison gives 0 or 1 in place of filtering. */
  readonly bool: boolean;
  /** Absent where an operand is a scalar: nothing is matched. */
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

/** Whether an operator compares. */
export function isComparison(operator: BinaryOperator): boolean {
  return ['==', '!=', '>', '<', '>=', '<='].includes(operator);
}

/** Whether an operator is of sets. */
export function isSetOperator(operator: BinaryOperator): boolean {
  return operator === 'and' || operator === 'or' || operator === 'unless';
}

/** The metric a selector names, where it names exactly one. */
export function metricOf({ matchers }: Selector): string | undefined {
  return matchers.find(({ name, type, value }) => name === METRIC_NAME && type === '=' && value !== '')?.value;
}
