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
  if (signature.experimental === true) fail(`function "${name}" is experimental and not enabled`, span);
  checkCount(signature, args.length, { name, span });
  for (const [index, argument] of args.entries()) {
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
  if (signature.experimental === true) fail(`${operator}() is experimental and not enabled`, span);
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

interface FunctionSignature {
  readonly args: readonly ValueType[];
  /** The number of optional trailing arguments. */
  readonly optional?: number;
  /** Whether the last argument is variadic. */
  readonly repeated?: boolean;
  readonly returns: ValueType;
  /** Whether Prometheus requires a feature flag for it. */
  readonly experimental?: boolean;
}

const perSeries = { args: ['vector'], returns: 'vector' } as const;
const overRange = { args: ['matrix'], returns: 'vector' } as const;
const ofTime = { args: ['vector'], optional: 1, returns: 'vector' } as const;
const experimental = { experimental: true } as const;

const named = (signature: FunctionSignature, names: string): readonly (readonly [string, FunctionSignature])[] =>
  names.split(' ').map((name) => [name, signature]);

/** The functions of Prometheus 3.14 by name. */
const FUNCTIONS: ReadonlyMap<string, FunctionSignature> = new Map<string, FunctionSignature>([
  ...named(
    perSeries,
    'abs absent acos acosh asin asinh atan atanh ceil cos cosh deg exp floor histogram_avg histogram_count ' +
      'histogram_stddev histogram_stdvar histogram_sum ln log10 log2 rad sgn sin sinh sort sort_desc sqrt tan tanh timestamp',
  ),
  ...named(
    overRange,
    'absent_over_time avg_over_time changes count_over_time delta deriv idelta increase irate last_over_time ' +
      'max_over_time min_over_time present_over_time rate resets stddev_over_time stdvar_over_time sum_over_time',
  ),
  ...named(
    { ...overRange, ...experimental },
    'first_over_time mad_over_time ts_of_first_over_time ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time',
  ),
  ...named(ofTime, 'day_of_month day_of_week day_of_year days_in_month hour minute month year'),
  ['clamp', { args: ['vector', 'scalar', 'scalar'], returns: 'vector' }],
  ...named({ args: ['vector', 'scalar'], returns: 'vector' }, 'clamp_max clamp_min'),
  ['round', { args: ['vector', 'scalar'], optional: 1, returns: 'vector' }],
  ['histogram_quantile', { args: ['scalar', 'vector'], returns: 'vector' }],
  ['histogram_fraction', { args: ['scalar', 'scalar', 'vector'], returns: 'vector' }],
  ['quantile_over_time', { args: ['scalar', 'matrix'], returns: 'vector' }],
  ['predict_linear', { args: ['matrix', 'scalar'], returns: 'vector' }],
  ['double_exponential_smoothing', { args: ['matrix', 'scalar', 'scalar'], returns: 'vector', ...experimental }],
  ['label_replace', { args: ['vector', 'string', 'string', 'string', 'string'], returns: 'vector' }],
  ['label_join', { args: ['vector', 'string', 'string', 'string'], optional: 1, repeated: true, returns: 'vector' }],
  ...named(
    { args: ['vector', 'string'], optional: 1, repeated: true, returns: 'vector', ...experimental },
    'sort_by_label sort_by_label_desc',
  ),
  ['info', { args: ['vector', 'vector'], optional: 1, returns: 'vector', ...experimental }],
  ['scalar', { args: ['vector'], returns: 'scalar' }],
  ['vector', { args: ['scalar'], returns: 'vector' }],
  ['pi', { args: [], returns: 'scalar' }],
  ['time', { args: [], returns: 'scalar' }],
]);

/** The aggregation operators, with the type of their parameter if they have one. */
const AGGREGATIONS: ReadonlyMap<string, { readonly parameter?: ValueType; readonly experimental?: boolean }> = new Map<
  string,
  { readonly parameter?: ValueType; readonly experimental?: boolean }
>([
  ...['sum', 'avg', 'count', 'min', 'max', 'group', 'stddev', 'stdvar'].map((name) => [name, {}] as const),
  ...['topk', 'bottomk', 'quantile'].map((name) => [name, { parameter: 'scalar' }] as const),
  ['count_values', { parameter: 'string' }],
  ['limitk', { parameter: 'scalar', experimental: true }],
  ['limit_ratio', { parameter: 'scalar', experimental: true }],
]);
