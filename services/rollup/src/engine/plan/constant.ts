import { type Expression } from '@tandem/prometheus/promql';

import { arithmeticOf, comparisonOf } from '../vector/operations.ts';

/** A number that is known without any series: always the same, or by the time of the evaluation (Unix ms). */
export type Constant = (timeMs: number) => number;

/** Reads a scalar that depends on no series; `undefined` for everything else. */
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
