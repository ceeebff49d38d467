export { typeOf } from './check-types.ts';
export {
  type Aggregation,
  type BinaryOperation,
  type BinaryOperator,
  type Call,
  type Expression,
  type Grouping,
  isSetOperator,
  type Matching,
  METRIC_NAME,
  metricOf,
  type Selector,
  type Span,
  type Subquery,
} from './expression.ts';
export { parseExpression, parseSelector } from './parse-expression.ts';
export { formatProblem, type SourceLocation, sourceLocationOf, type PromqlProblem } from './problem.ts';
