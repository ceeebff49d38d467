import { type BinaryOperator } from '@tandem/prometheus/promql';

/** Arithmetic on numbers, as Go has it. */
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

/** 1 to whatever power is 1, and so is −1 to an infinite one: unlike in JavaScript. */
function power(base: number, exponent: number): number {
  if (base === 1 || (base === -1 && Math.abs(exponent) === Infinity)) return 1;
  return base ** exponent;
}

/** The arithmetic of an operator; `undefined` for those that compare or are of sets. */
export function arithmeticOf(operator: BinaryOperator): ((left: number, right: number) => number) | undefined {
  return ARITHMETIC.get(operator);
}

/** The comparison of an operator; `undefined` for all others. */
export function comparisonOf(operator: BinaryOperator): ((left: number, right: number) => boolean) | undefined {
  return COMPARISONS.get(operator);
}
