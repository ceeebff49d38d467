import { type BinaryOperator } from '@tandem/prometheus/promql';

/** Float arithmetic with Go's semantics. */
const ARITHMETIC: ReadonlyMap<BinaryOperator, (left: number, right: number) => number> = new Map<
  BinaryOperator,
  (left: number, right: number) => number
>([
  ['+', (left, right) => left + right],
  ['-', (left, right) => left - right],
  ['*', (left, right) => left * right],
  ['/', (left, right) => left / right],
  ['%', (left, right) => left % right],
  ['^', power],
  ['atan2', Math.atan2],
]);

const COMPARISONS: ReadonlyMap<BinaryOperator, (left: number, right: number) => boolean> = new Map<
  BinaryOperator,
  (left: number, right: number) => boolean
>([
  ['==', (left, right) => left === right],
  ['!=', (left, right) => left !== right],
  ['>', (left, right) => left > right],
  ['<', (left, right) => left < right],
  ['>=', (left, right) => left >= right],
  ['<=', (left, right) => left <= right],
]);

/** In Go, unlike JavaScript, 1 to any power is 1, and so is −1 to an infinite power. */
function power(base: number, exponent: number): number {
  if (base === 1 || (base === -1 && Math.abs(exponent) === Infinity)) return 1;
  return base ** exponent;
}

/** Returns `undefined` for comparison and set operators. */
export function arithmeticOf(operator: BinaryOperator): ((left: number, right: number) => number) | undefined {
  return ARITHMETIC.get(operator);
}

/** Returns `undefined` for arithmetic and set operators. */
export function comparisonOf(operator: BinaryOperator): ((left: number, right: number) => boolean) | undefined {
  return COMPARISONS.get(operator);
}
