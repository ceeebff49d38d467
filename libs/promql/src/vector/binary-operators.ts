import { add, compact, divide, type FloatHistogram, multiply, subtract, trim } from '@tandem/prometheus/histogram';

import { type BinaryOperator, isComparison, isTrim } from '../syntax/index.ts';
import { isSameHistogram, type Value } from '../values/value.ts';

interface Operation {
  /** Whether a comparison gives 0 or 1. */
  readonly bool?: boolean;
  /** A true comparison returns the left value, unless the vector is on the right. */
  readonly keep?: 'right';
}

/** Applies a binary operator. Returns `undefined` if there is no result, as for a false comparison. */
export function applyOperator(
  operator: BinaryOperator,
  left: Value,
  right: Value,
  { bool = false, keep }: Operation = {},
): Value | undefined {
  const holds = compare(operator, left, right);
  if (holds === undefined) return calculate(operator, left, right);
  if (bool) return holds === 'never' ? undefined : Number(holds);
  return holds === true ? (keep === 'right' ? right : left) : undefined;
}

/** Whether the results are those of another metric, and so lose its name, type and unit. */
export function changesMetric(operator: BinaryOperator, bool: boolean): boolean {
  return bool || !(isComparison(operator) || isTrim(operator));
}

/** Returns `undefined` if the operator is not a comparison, and `never` if the values are not comparable. */
function compare(operator: BinaryOperator, left: Value, right: Value): boolean | 'never' | undefined {
  const comparison = COMPARISONS.get(operator);
  if (comparison === undefined) return undefined;
  if (typeof left === 'number' && typeof right === 'number') return comparison(left, right);
  if (typeof left === 'number' || typeof right === 'number') return 'never';
  if (operator === '==') return isSameHistogram(left, right);
  return operator === '!=' ? !isSameHistogram(left, right) : 'never';
}

function calculate(operator: BinaryOperator, left: Value, right: Value): Value | undefined {
  if (typeof left === 'number') {
    if (typeof right === 'number') return ARITHMETIC.get(operator)?.(left, right);
    return operator === '*' ? compact(multiply(right, left)) : undefined;
  }
  if (typeof right !== 'number') return combine(operator, left, right);
  if (operator === '*') return compact(multiply(left, right));
  if (isTrim(operator)) return trim(left, right, operator === '</' ? 'below' : 'above');
  return operator === '/' ? compact(divide(left, right)) : undefined;
}

function combine(operator: BinaryOperator, left: FloatHistogram, right: FloatHistogram): FloatHistogram | undefined {
  if (operator !== '+' && operator !== '-') return undefined;
  const result = operator === '+' ? add(left, right) : subtract(left, right);
  return result === 'incompatible' ? undefined : compact(result);
}

/** Float arithmetic with Go's semantics. */
const ARITHMETIC = new Map<BinaryOperator, (left: number, right: number) => number>([
  ['+', (left, right) => left + right],
  ['-', (left, right) => left - right],
  ['*', (left, right) => left * right],
  ['/', (left, right) => left / right],
  ['%', (left, right) => left % right],
  ['^', power],
  ['atan2', Math.atan2],
  ['bitand', bitwise((left, right) => left & right)],
  ['bitor', bitwise((left, right) => left | right)],
  ['bitxor', bitwise((left, right) => left ^ right)],
]);

const COMPARISONS = new Map<BinaryOperator, (left: number, right: number) => boolean>([
  ['==', (left, right) => left === right],
  ['!=', (left, right) => left !== right],
  ['>', (left, right) => left > right],
  ['<', (left, right) => left < right],
  ['>=', (left, right) => left >= right],
  ['<=', (left, right) => left <= right],
]);

/** The result is NaN unless both operands are integers from 0 to 2^53 − 1. */
function bitwise(apply: (left: bigint, right: bigint) => bigint): (left: number, right: number) => number {
  const hasBits = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;
  return (left, right) => (hasBits(left) && hasBits(right) ? Number(apply(BigInt(left), BigInt(right))) : NaN);
}

/** In Go, unlike JavaScript, 1 to any power is 1, and so is −1 to an infinite power. */
function power(base: number, exponent: number): number {
  if (base === 1 || (base === -1 && Math.abs(exponent) === Infinity)) return 1;
  return base ** exponent;
}

/** Returns an operator for scalars, whose comparisons give 0 or 1. */
export function scalarOperationOf(operator: BinaryOperator): (left: number, right: number) => number {
  const comparison = COMPARISONS.get(operator);
  if (comparison !== undefined) return (left, right) => Number(comparison(left, right));
  return ARITHMETIC.get(operator) ?? (() => NaN);
}
