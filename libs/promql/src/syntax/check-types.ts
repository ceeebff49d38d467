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
import { fail } from './problem.ts';
import { AGGREGATIONS, FUNCTIONS, type FunctionSignature } from './signatures.ts';

/** The type names used in the Prometheus documentation. */
const TYPE_NAMES: Readonly<Record<ValueType, string>> = {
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
    if (typeOf(body) !== 'vector') fail('subquery is only allowed on instant vector', span);
  },
  aggregation: checkAggregation,
  call: checkCall,
  negation: ({ body, span }) => {
    checkTypes(body);
    if (isValue(body)) return;
    const type = TYPE_NAMES[typeOf(body)];
    fail(`unary expression only allowed on expressions of type scalar or instant vector, got "${type}"`, span);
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

function expectType(expression: Expression, expected: ValueType, context: string): void {
  checkTypes(expression);
  const type = typeOf(expression);
  if (type === expected) return;
  fail(`expected type ${TYPE_NAMES[expected]} in ${context}, got ${TYPE_NAMES[type]}`, expression.span);
}

function checkSelector({ matchers, span }: Selector): void {
  if (matchers.some((matcher) => !matcher.matches(''))) return;
  fail('vector selector must contain at least one non-empty matcher', span);
}

function checkCall({ name, args, span }: Call): void {
  const signature = FUNCTIONS.get(name);
  if (signature === undefined) return fail(`unknown function with name "${name}"`, span);
  checkCount(signature, args.length, { name, span });
  for (const [index, argument] of args.entries()) {
    // The second argument of `info` lists labels, so all of its matchers may be empty.
    if (name === 'info' && index === 1 && argument.kind === 'selector') continue;
    const expected = signature.args[index] ?? signature.args.at(-1);
    if (expected !== undefined) expectType(argument, expected, `call to function "${name}"`);
  }
}

function checkCount(signature: FunctionSignature, count: number, { name, span }: Pick<Call, 'name' | 'span'>): void {
  const maxArgs = signature.args.length;
  const minArgs = maxArgs - (signature.optional ?? 0);
  if (count >= minArgs && (count <= maxArgs || signature.repeated === true)) return;
  const bound = minArgs === maxArgs ? `${maxArgs}` : count < minArgs ? `at least ${minArgs}` : `at most ${maxArgs}`;
  fail(`expected ${bound} argument(s) in call to "${name}", got ${count}`, span);
}

function checkAggregation({ operator, parameter, body, span }: Aggregation): void {
  const signature = AGGREGATIONS.get(operator);
  if (signature === undefined) return fail(`unknown aggregation "${operator}"`, span);
  if ((signature.parameter === undefined) !== (parameter === undefined)) {
    const [expected, got] = signature.parameter === undefined ? [1, 2] : [2, 1];
    fail(`wrong number of arguments for aggregate expression provided, expected ${expected}, got ${got}`, span);
  }
  expectType(body, 'vector', 'aggregation expression');
  if (parameter !== undefined && signature.parameter !== undefined) {
    expectType(parameter, signature.parameter, 'aggregation parameter');
  }
}

function checkBinary(expression: BinaryOperation): void {
  const { left, right, operator, bool, span } = expression;
  for (const side of [left, right]) {
    checkTypes(side);
    if (!isValue(side)) fail('binary expression must contain only scalar and instant vector types', side.span);
  }
  if (bool && !isComparison(operator)) fail('bool modifier can only be used on comparison operators', span);
  const vectors = [left, right].filter((side) => typeOf(side) === 'vector').length;
  if (isComparison(operator) && !bool && vectors === 0) {
    fail('comparisons between scalars must use BOOL modifier', span);
  }
  if (isSetOperator(operator) && vectors < 2) {
    fail(`set operator "${operator}" not allowed in binary scalar expression`, span);
  }
  checkMatching(expression, vectors);
}

function checkMatching({ matching, operator, span }: BinaryOperation, vectors: number): void {
  if (matching === undefined) return;
  const { mode, labels, group } = matching;
  if (vectors < 2 && labels.length > 0) fail('vector matching only allowed between instant vectors', span);
  if (group === undefined) return;
  if (isSetOperator(operator)) fail(`no grouping allowed for "${operator}" operation`, span);
  const duplicate = mode === 'on' ? labels.find((label) => group.include.includes(label)) : undefined;
  if (duplicate !== undefined) fail(`label "${duplicate}" must not occur in ON and GROUP clause at once`, span);
}
