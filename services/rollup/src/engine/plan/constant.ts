import { type Expression } from '@tandem/prometheus/promql';

import { arithmeticOf, comparisonOf } from '../vector/operations.ts';

/** A scalar that depends at most on the evaluation time (Unix ms). */
export type Constant = (timeMs: number) => number;

/** Compiles a scalar that reads no series. Returns `undefined` for any other expression. */
export function constantOf(expression: Expression): Constant | undefined {
  if (expression.kind === 'number') return () => expression.value;
  if (expression.kind === 'call') return FUNCTIONS.get(expression.name);
  if (expression.kind === 'negation') {
    const body = constantOf(expression.body);
    return body && ((timeMs) => -body(timeMs));
  }
  if (expression.kind !== 'binary') return undefined;
  const [left, right] = [constantOf(expression.left), constantOf(expression.right)];
  if (left === undefined || right === undefined) return undefined;
  const calculate = operationOf(expression.operator);
  return (timeMs) => calculate(left(timeMs), right(timeMs));
}

const FUNCTIONS: ReadonlyMap<string, Constant> = new Map<string, Constant>([
  ['pi', () => Math.PI],
  ['time', (timeMs) => timeMs / 1000],
]);

/** Comparisons of scalars give 0 or 1. */
function operationOf(operator: Parameters<typeof arithmeticOf>[0]): (left: number, right: number) => number {
  const compare = comparisonOf(operator);
  if (compare !== undefined) return (left, right) => Number(compare(left, right));
  return arithmeticOf(operator) ?? (() => NaN);
}
