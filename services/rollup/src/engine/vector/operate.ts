import { add, divide, type FloatHistogram, multiply, subtract } from '@tandem/prometheus/histogram';
import { type BinaryOperator } from '@tandem/prometheus/promql';

import { type Value } from '../value.ts';
import { isSameHistogram } from './is-same-histogram.ts';
import { arithmeticOf, comparisonOf } from './operations.ts';

export interface Operation {
  /** Whether a comparison gives 0 or 1. */
  readonly bool?: boolean;
  /** A true comparison returns the left value, unless the vector is on the right. */
  readonly keep?: 'right';
}

/** Applies a binary operator. Returns `undefined` if there is no result, as for a false comparison. */
export function operateOn(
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

/** Returns `undefined` if the operator is not a comparison, and `never` if the values are not comparable. */
function compare(operator: BinaryOperator, left: Value, right: Value): boolean | 'never' | undefined {
  const comparison = comparisonOf(operator);
  if (comparison === undefined) return undefined;
  if (typeof left === 'number' && typeof right === 'number') return comparison(left, right);
  if (typeof left === 'number' || typeof right === 'number') return 'never';
  if (operator === '==') return isSameHistogram(left, right);
  return operator === '!=' ? !isSameHistogram(left, right) : 'never';
}

function calculate(operator: BinaryOperator, left: Value, right: Value): Value | undefined {
  if (typeof left === 'number') {
    if (typeof right === 'number') return arithmeticOf(operator)?.(left, right);
    return operator === '*' ? multiply(right, left) : undefined;
  }
  if (typeof right !== 'number') return combine(operator, left, right);
  if (operator === '*') return multiply(left, right);
  return operator === '/' ? divide(left, right) : undefined;
}

function combine(operator: BinaryOperator, left: FloatHistogram, right: FloatHistogram): FloatHistogram | undefined {
  if (operator !== '+' && operator !== '-') return undefined;
  const result = operator === '+' ? add(left, right) : subtract(left, right);
  return result === 'incompatible' ? undefined : result;
}
