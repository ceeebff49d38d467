import type { Matcher } from '@tandem/prometheus/series';
import type { Value } from '@tandem/promql';
import { type BinaryOperation, type Call, type Expression, metricOf, type Selector } from '@tandem/promql/syntax';
import { applyOperator, changesMetric, mapperOf, scalarOperationOf } from '@tandem/promql/vector';
import {
  ANCHORED_FUNCTIONS,
  LATE_PARAMETERS,
  needsEverySample,
  type RangeEvaluator,
  rangeFunctionOf,
  type Samples,
  type SeriesWindow,
  type TimeRange,
  type WindowSamples,
} from '@tandem/promql/window';

/** Computes the value of one series from its own samples. */
export interface SeriesProgram {
  readonly matchers: readonly Matcher[];
  /** The metric name, if the selector names exactly one. */
  readonly metric: string | undefined;
  /** The program reads a range of `rangeMs` that ends `offsetMs` before the evaluation. */
  readonly rangeMs: number;
  readonly offsetMs: number;
  /** Whether its selector has a range or an offset. Any other reads only the newest sample. */
  readonly readsPast?: boolean;
  /** Whether the result drops the metric's name, type and unit. */
  readonly nameless: boolean;
  /** The time before an evaluation for which the tenant's activity must be known. */
  readonly activityWindowMs?: number;
  /** Returns the samples to aggregate. It is set only when aggregating individual samples rather than series. */
  readonly samplesOf?: (window: WindowSamples, range: TimeRange) => Samples;
  /** Returns what a late sample adds to the next evaluation. It is set only for cumulative outputs. */
  readonly lateValue?: (sample: LateSample) => number | undefined;
  /** Whether a series that has a sample after the evaluation gives 1, whatever its window holds. */
  readonly seesAhead?: boolean;
  /** Whether a summary cannot stand in for the samples of a long window. */
  readonly needsEverySample?: boolean;
  evaluate(window: SeriesWindow, range: TimeRange, timeMs: number): Value | undefined;
}

/** A sample that arrived after the evaluation that should have included it. Times are Unix ms. */
export interface LateSample {
  readonly timeMs: number;
  readonly value: number;
  /** The sample before it, and the time at which that one counted. */
  readonly previous: { readonly timeMs: number; readonly value: number; readonly countedMs: number } | undefined;
  /** The last evaluation. */
  readonly evaluatedMs: number;
  /** The time since which the tenant has been continuously active. */
  readonly activeSinceMs: number;
}

/** Prometheus' default lookback for instant selectors. */
export const LOOKBACK_MS = 300_000;

/** Returns the range of a selector in ms, with the time in which an anchored one looks for its first sample. */
export function rangeReadBy({ rangeMs, edges }: Selector): number | undefined {
  return rangeMs !== undefined && edges === 'anchored' ? rangeMs + LOOKBACK_MS : rangeMs;
}

/**
 * Compiles an expression that consists of one selector, per-series functions and constants. Returns `undefined` for
 * any other expression.
 */
export function compileSeriesProgram(expression: Expression): SeriesProgram | undefined {
  const { kind } = expression;
  if (kind === 'selector') return expression.rangeMs === undefined ? compileInstantSelector(expression) : undefined;
  if (kind === 'call')
    return compileRangeFunction(expression) ?? compileTimestamp(expression) ?? compileValueFunction(expression);
  if (kind === 'negation') return compileMapped(expression.body, (value) => applyOperator('*', value, -1), true);
  return kind === 'binary' ? withConstant(expression) : undefined;
}

/** Builds a program that applies a function to the window of each selected series. */
function selectorProgram(
  selector: Selector,
  rest: Pick<SeriesProgram, 'evaluate' | 'nameless' | 'rangeMs' | 'needsEverySample'>,
): SeriesProgram {
  const { matchers, rangeMs, offsetMs = 0 } = selector;
  return { matchers, metric: metricOf(selector), offsetMs, readsPast: rangeMs !== undefined || offsetMs > 0, ...rest };
}

export function compileInstantSelector(selector: Selector): SeriesProgram {
  return selectorProgram(selector, {
    rangeMs: LOOKBACK_MS,
    nameless: false,
    evaluate: ({ ended, floats, histograms }) => {
      if (ended) return undefined;
      if (histograms.length === 0) return floats.values[floats.length - 1];
      const histogram = histograms.points[histograms.length - 1];
      const isNewer = !((floats.times[floats.length - 1] ?? -1) > (histogram?.timeMs ?? 0));
      return isNewer ? histogram?.histogram : floats.values[floats.length - 1];
    },
  });
}

/** Compiles `timestamp()`, which yields the sample's time for a selector and the evaluation time otherwise. */
function compileTimestamp({ name, args: [body] }: Call): SeriesProgram | undefined {
  if (name !== 'timestamp' || body === undefined) return undefined;
  if (body.kind !== 'selector') return compileMapped(body, (_value, timeMs) => timeMs / 1000, true);
  return selectorProgram(body, {
    rangeMs: LOOKBACK_MS,
    nameless: true,
    evaluate: ({ ended, floats, histograms }) => {
      if (ended || floats.length + histograms.length === 0) return undefined;
      const last = histograms.points[histograms.length - 1]?.timeMs ?? -Infinity;
      return Math.max(floats.times[floats.length - 1] ?? -Infinity, last) / 1000;
    },
  });
}

function compileRangeFunction({ name, args }: Call): SeriesProgram | undefined {
  const selector = args.find((argument) => argument.kind === 'selector' && argument.rangeMs !== undefined);
  if (selector?.kind !== 'selector') return undefined;
  const isAnchored = selector.edges === 'anchored';
  // A call that lacks its parameter stands for the first half of the function.
  const firstHalf = args.length === 1 ? LATE_PARAMETERS.get(name)?.prepare : undefined;
  const compute = isAnchored ? anchoredFunctionOf(name) : (firstHalf ?? rangeFunctionOf(name));
  if (compute === undefined) return undefined;
  const other = args.find((argument) => argument !== selector);
  const parameter = other === undefined ? () => 0 : compileConstant(other);
  if (parameter === undefined) return undefined;
  return selectorProgram(selector, {
    rangeMs: rangeReadBy(selector) ?? 0,
    // These two return an original sample, so they keep the metric name.
    nameless: name !== 'last_over_time' && name !== 'first_over_time',
    needsEverySample: isAnchored || needsEverySample(name),
    evaluate: (window, range, timeMs) => compute(window, range, parameter(timeMs), timeMs),
  });
}

function anchoredFunctionOf(name: string): RangeEvaluator | undefined {
  const compute = ANCHORED_FUNCTIONS.get(name);
  return (
    compute && ((window, { fromMs, toMs }, ...rest) => compute(window, { fromMs: fromMs + LOOKBACK_MS, toMs }, ...rest))
  );
}

function compileValueFunction({ name, args }: Call): SeriesProgram | undefined {
  const [body, ...rest] = args;
  const map = mapperOf(name);
  const parameters = rest.map(compileConstant);
  if (body === undefined || map === undefined || parameters.includes(undefined)) return undefined;
  return compileMapped(
    body,
    (value, timeMs) =>
      map(
        value,
        parameters.map((parameter) => parameter?.(timeMs) ?? NaN),
      ),
    true,
  );
}

function withConstant({ operator, bool, left, right }: BinaryOperation): SeriesProgram | undefined {
  const leftConstant = compileConstant(left);
  const rightConstant = compileConstant(right);
  const isNameless = changesMetric(operator, bool);
  if (rightConstant !== undefined) {
    return compileMapped(
      left,
      (value, timeMs) => applyOperator(operator, value, rightConstant(timeMs), { bool }),
      isNameless,
    );
  }
  if (leftConstant === undefined) return undefined;
  return compileMapped(
    right,
    (value, timeMs) => applyOperator(operator, leftConstant(timeMs), value, { bool, keep: 'right' }),
    isNameless,
  );
}

function compileMapped(
  body: Expression,
  map: (value: Value, timeMs: number) => Value | undefined,
  nameless: boolean,
): SeriesProgram | undefined {
  const program = compileSeriesProgram(body);
  if (program === undefined) return undefined;
  return {
    ...program,
    nameless: nameless || program.nameless,
    evaluate: (window, range, timeMs) => {
      const value = program.evaluate(window, range, timeMs);
      return value === undefined ? undefined : map(value, timeMs);
    },
  };
}

/** A scalar that depends at most on the evaluation time (Unix ms). */
type Constant = (timeMs: number) => number;

/** Compiles a scalar that reads no series. Returns `undefined` for any other expression. */
export function compileConstant(expression: Expression): Constant | undefined {
  if (expression.kind === 'number') return () => expression.value;
  if (expression.kind === 'call') return FUNCTIONS.get(expression.name);
  if (expression.kind === 'negation') {
    const body = compileConstant(expression.body);
    return body && ((timeMs) => -body(timeMs));
  }
  if (expression.kind !== 'binary') return undefined;
  const left = compileConstant(expression.left);
  const right = compileConstant(expression.right);
  if (left === undefined || right === undefined) return undefined;
  const calculate = scalarOperationOf(expression.operator);
  return (timeMs) => calculate(left(timeMs), right(timeMs));
}

const FUNCTIONS: ReadonlyMap<string, Constant> = new Map<string, Constant>([
  ['pi', () => Math.PI],
  ['time', (timeMs) => timeMs / 1000],
]);
