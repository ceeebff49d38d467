export { typeOf } from './check-types.ts';
export {
  type Aggregation,
  BINARY_OPERATORS,
  type BinaryOperation,
  type BinaryOperator,
  type Call,
  childrenOf,
  type Expression,
  type Grouping,
  isComparison,
  isSetOperator,
  isTrim,
  type Matching,
  METRIC_NAME,
  metricOf,
  type Selector,
  type Span,
  type Subquery,
} from './expression.ts';
export { parseExpression, parseSelector } from './parse-expression.ts';
export { formatProblem, type SourceLocation, sourceLocationOf, type PromqlProblem } from './problem.ts';
export { AGGREGATIONS, experimentalFeatureOf, FUNCTIONS } from './signatures.ts';
