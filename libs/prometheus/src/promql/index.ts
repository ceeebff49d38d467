export { typeOf } from './check-types.ts';
export {
  isComparison,
  isSetOperator,
  METRIC_NAME,
  metricOf,
  type Aggregation,
  type BinaryOperation,
  type BinaryOperator,
  type Call,
  type Expression,
  type Grouping,
  type Matching,
  type Negation,
  type NumberLiteral,
  type Selector,
  type Span,
  type StringLiteral,
  type Subquery,
  type ValueType,
} from './expression.ts';
export { parseExpression, parseSelector } from './parse-expression.ts';
export { placeOf, type Place } from './place.ts';
export { formatProblem, type PromqlProblem, type PromqlResult } from './problem.ts';
