import {
  type Aggregation,
  type BinaryOperation,
  type Call,
  type Expression,
  isComparison,
  isSetOperator,
  type Selector,
  type ValueType,
} from './expression.ts';
import { AGGREGATIONS, FUNCTIONS, type FunctionSignature } from './functions.ts';
import { refuse } from './problem.ts';

/** The type names used in the Prometheus documentation. */
const DOCUMENTED: Readonly<Record<ValueType, string>> = {
  scalar: 'scalar',
  string: 'string',
  vector: 'instant vector',
  matrix: 'range vector',
};

/** One handler per kind of expression. */
type ByKind<Result> = {
  readonly [Kind in Expression['kind']]: (expression: Extract<Expression, { kind: Kind }>) => Result;
};

function apply<Result>(byKind: ByKind<Result>, expression: Expression): Result {
  return (byKind[expression.kind] as (expression: Expression) => Result)(expression);
}

const TYPES: ByKind<ValueType> = {
  number: () => 'scalar',
  string: () => 'string',
  selector: ({ rangeMs }) => (rangeMs === undefined ? 'vector' : 'matrix'),
  subquery: () => 'matrix',
  aggregation: () => 'vector',
  call: ({ name }) => FUNCTIONS.get(name)?.returns ?? 'vector',
  negation: ({ body }) => typeOf(body),
  binary: ({ left, right }) => ([left, right].every((side) => typeOf(side) === 'scalar') ? 'scalar' : 'vector'),
};

const CHECKS: ByKind<void> = {
  number: () => undefined,
  string: () => undefined,
  selector: checkSelector,
  subquery: ({ body, span }) => {
    checkTypes(body);
    if (typeOf(body) !== 'vector') refuse('subquery is only allowed on instant vector', span);
  },
  aggregation: checkAggregation,
  call: checkCall,
  negation: ({ body, span }) => {
    checkTypes(body);
    if (isValue(body)) return;
    const type = DOCUMENTED[typeOf(body)];
    refuse(`unary expression only allowed on expressions of type scalar or instant vector, got "${type}"`, span);
  },
  binary: checkBinary,
};

/** Returns an expression's type. The result is only meaningful after {@link checkTypes} has passed. */
export function typeOf(expression: Expression): ValueType {
  return apply(TYPES, expression);
}

/** Rejects an ill-typed expression with Prometheus' error message. */
export function checkTypes(expression: Expression): void {
  apply(CHECKS, expression);
}

function isValue(expression: Expression): boolean {
  const type = typeOf(expression);
  return type === 'scalar' || type === 'vector';
}

function expectType(expression: Expression, wanted: ValueType, context: string): void {
  checkTypes(expression);
  const type = typeOf(expression);
  if (type === wanted) return;
  refuse(`expected type ${DOCUMENTED[wanted]} in ${context}, got ${DOCUMENTED[type]}`, expression.span);
}

function checkSelector({ matchers, span }: Selector): void {
  if (matchers.some((matcher) => !matcher.matches(''))) return;
  refuse('vector selector must contain at least one non-empty matcher', span);
}

function checkCall({ name, args, span }: Call): void {
  const signature = FUNCTIONS.get(name);
  if (signature === undefined) return refuse(`unknown function with name "${name}"`, span);
  if (signature.experimental === true) refuse(`function "${name}" is experimental and not enabled`, span);
  checkCount(signature, args.length, { name, span });
  for (const [index, argument] of args.entries()) {
    const wanted = signature.args[index] ?? signature.args.at(-1);
    if (wanted !== undefined) expectType(argument, wanted, `call to function "${name}"`);
  }
}

function checkCount(signature: FunctionSignature, count: number, { name, span }: Pick<Call, 'name' | 'span'>): void {
  const most = signature.args.length;
  const least = most - (signature.optional ?? 0);
  if (count >= least && (count <= most || signature.repeated === true)) return;
  const bound = least === most ? `${most}` : count < least ? `at least ${least}` : `at most ${most}`;
  refuse(`expected ${bound} argument(s) in call to "${name}", got ${count}`, span);
}

function checkAggregation({ operator, parameter, body, span }: Aggregation): void {
  const known = AGGREGATIONS.get(operator);
  if (known === undefined) return refuse(`unknown aggregation "${operator}"`, span);
  if (known.experimental === true) refuse(`${operator}() is experimental and not enabled`, span);
  if ((known.parameter === undefined) !== (parameter === undefined)) {
    const [wanted, got] = known.parameter === undefined ? [1, 2] : [2, 1];
    refuse(`wrong number of arguments for aggregate expression provided, expected ${wanted}, got ${got}`, span);
  }
  expectType(body, 'vector', 'aggregation expression');
  if (parameter !== undefined && known.parameter !== undefined) {
    expectType(parameter, known.parameter, 'aggregation parameter');
  }
}

function checkBinary(expression: BinaryOperation): void {
  const { left, right, operator, bool, span } = expression;
  for (const side of [left, right]) {
    checkTypes(side);
    if (!isValue(side)) refuse('binary expression must contain only scalar and instant vector types', side.span);
  }
  if (bool && !isComparison(operator)) refuse('bool modifier can only be used on comparison operators', span);
  const vectors = [left, right].filter((side) => typeOf(side) === 'vector').length;
  if (isComparison(operator) && !bool && vectors === 0) {
    refuse('comparisons between scalars must use BOOL modifier', span);
  }
  if (isSetOperator(operator) && vectors < 2) {
    refuse(`set operator "${operator}" not allowed in binary scalar expression`, span);
  }
  checkMatching(expression, vectors);
}

function checkMatching({ matching, operator, span }: BinaryOperation, vectors: number): void {
  if (matching === undefined) return;
  const { mode, labels, group } = matching;
  if (vectors < 2 && labels.length > 0) refuse('vector matching only allowed between instant vectors', span);
  if (group === undefined) return;
  if (isSetOperator(operator)) refuse(`no grouping allowed for "${operator}" operation`, span);
  const twice = mode === 'on' ? labels.find((label) => group.include.includes(label)) : undefined;
  if (twice !== undefined) refuse(`label "${twice}" must not occur in ON and GROUP clause at once`, span);
}
