import type { Expression, ValueType } from './expression.ts';

export interface FunctionSignature {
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

/** The functions of Prometheus 3.17 by name. */
export const FUNCTIONS: ReadonlyMap<string, FunctionSignature> = new Map<string, FunctionSignature>([
  ...named(
    perSeries,
    'abs absent acos acosh asin asinh atan atanh ceil cos cosh deg exp floor histogram_avg histogram_count ' +
      'histogram_stddev histogram_stdvar histogram_sum ln log10 log2 rad sgn sin sinh sort sort_desc sqrt tan tanh timestamp',
  ),
  ...named(
    overRange,
    'absent_over_time avg_over_time changes count_over_time delta deriv first_over_time idelta increase irate ' +
      'last_over_time max_over_time min_over_time present_over_time rate resets stddev_over_time stdvar_over_time sum_over_time',
  ),
  ...named(
    { ...overRange, ...experimental },
    'mad_over_time ts_of_first_over_time ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time',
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
  [
    'histogram_quantiles',
    { args: ['vector', 'string', 'scalar', 'scalar'], optional: 1, repeated: true, returns: 'vector', ...experimental },
  ],
  ['integral', { args: ['matrix', 'scalar'], optional: 1, returns: 'vector', ...experimental }],
  ['start_timestamp', { ...perSeries, ...experimental }],
  ...named({ args: ['scalar', 'scalar'], returns: 'scalar', ...experimental }, 'max_of min_of'),
  ...named({ args: [], returns: 'scalar', ...experimental }, 'end range start step'),
  ['scalar', { args: ['vector'], returns: 'scalar' }],
  ['vector', { args: ['scalar'], returns: 'vector' }],
  ['pi', { args: [], returns: 'scalar' }],
  ['time', { args: [], returns: 'scalar' }],
]);

/** The aggregation operators, with the type of their parameter if they have one. */
export const AGGREGATIONS: ReadonlyMap<string, { readonly parameter?: ValueType; readonly experimental?: boolean }> =
  new Map<string, { readonly parameter?: ValueType; readonly experimental?: boolean }>([
    ...['sum', 'avg', 'count', 'min', 'max', 'group', 'stddev', 'stdvar'].map((name) => [name, {}] as const),
    ...['topk', 'bottomk', 'quantile'].map((name) => [name, { parameter: 'scalar' }] as const),
    ['count_values', { parameter: 'string' }],
    ['limitk', { parameter: 'scalar', experimental: true }],
    ['limit_ratio', { parameter: 'scalar', experimental: true }],
  ]);

/** Names the feature that Prometheus only offers behind a flag, if the expression itself is one. */
export function experimentalFeatureOf(expression: Expression): string | undefined {
  const { kind } = expression;
  if (kind === 'call') return FUNCTIONS.get(expression.name)?.experimental ? `${expression.name}()` : undefined;
  if (kind === 'aggregation')
    return AGGREGATIONS.get(expression.operator)?.experimental ? `${expression.operator}()` : undefined;
  const modifier = kind === 'binary' ? expression.matching?.fill : undefined;
  return modifier && `the modifier "${modifier}"`;
}
