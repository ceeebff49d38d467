import { type BinaryOperation, type Call, type Expression, metricOf, type Selector } from '@tandem/prometheus/promql';
import { type Matcher } from '@tandem/prometheus/series';

import { operateOn } from '../vector/operate.ts';
import { mapperOf } from '../vector/map-value.ts';
import { type Value } from '../value.ts';
import { type TimeRange } from '../window/extrapolate.ts';
import { rangeFunctionOf } from '../window/range-value.ts';
import { type WindowSamples } from '../window/sample-store.ts';
import { type Samples } from '../window/samples.ts';
import { constantOf } from './constant.ts';

/** What one series comes to at a time, computed from its samples alone. */
export interface SeriesProgram {
  readonly matchers: readonly Matcher[];
  /** The one metric it selects, where it names one. */
  readonly metric: string | undefined;
  /** The samples it looks at: those of `rangeMs` up to `offsetMs` before the evaluation. */
  readonly rangeMs: number;
  readonly offsetMs: number;
  /** Whether the result has lost the metric's name. */
  readonly nameless: boolean;
  /** How long before an evaluation it has to be known whether the tenant was heard, ms. */
  readonly heardForMs?: number;
  /** Of an aggregation of samples, not of series: those of the window that count, each by itself. */
  readonly samplesOf?: (window: WindowSamples, range: TimeRange) => Samples;
  evaluate(window: WindowSamples, range: TimeRange, timeMs: number): Value | undefined;
}

/** How far back an instant selector looks: Prometheus' default. */
export const LOOKBACK_MS = 300_000;

/**
 * Reads an expression that is of one selector, of functions of a series' samples and values, and of constants; `undefined`
 * where there is anything else in it.
 */
export function seriesProgramOf(expression: Expression): SeriesProgram | undefined {
  const { kind } = expression;
  if (kind === 'selector') return expression.rangeMs === undefined ? newestOf(expression) : undefined;
  if (kind === 'call') return overRange(expression) ?? ofTimes(expression) ?? ofValues(expression);
  if (kind === 'negation') return mapped(expression.body, (value) => operateOn('*', value, -1), true);
  return kind === 'binary' ? withConstant(expression) : undefined;
}

/** The selected series, each with what a function makes of its window. */
function selected(
  selector: Selector,
  rest: Pick<SeriesProgram, 'evaluate' | 'nameless'> & { readonly rangeMs: number },
): SeriesProgram | undefined {
  if (selector.at !== undefined) return undefined;
  return { matchers: selector.matchers, metric: metricOf(selector), offsetMs: selector.offsetMs ?? 0, ...rest };
}

function newestOf(selector: Selector): SeriesProgram | undefined {
  return selected(selector, {
    rangeMs: LOOKBACK_MS,
    nameless: false,
    evaluate: ({ ended, floats, histograms }) => {
      if (ended) return undefined;
      const histogram = histograms.points[histograms.length - 1];
      const isNewer = histograms.length > 0 && !((floats.times[floats.length - 1] ?? -1) > (histogram?.timeMs ?? 0));
      return isNewer ? histogram?.histogram : floats.values[floats.length - 1];
    },
  });
}

/** `timestamp()`: when the sample was taken, s; of what is computed, when that was. */
function ofTimes({ name, args: [body] }: Call): SeriesProgram | undefined {
  if (name !== 'timestamp' || body === undefined) return undefined;
  if (body.kind !== 'selector') return mapped(body, (_value, timeMs) => timeMs / 1000, true);
  return selected(body, {
    rangeMs: LOOKBACK_MS,
    nameless: true,
    evaluate: ({ ended, floats, histograms }) => {
      if (ended || floats.length + histograms.length === 0) return undefined;
      const last = histograms.points[histograms.length - 1]?.timeMs ?? -Infinity;
      return Math.max(floats.times[floats.length - 1] ?? -Infinity, last) / 1000;
    },
  });
}

function overRange({ name, args }: Call): SeriesProgram | undefined {
  const selector = args.find((argument) => argument.kind === 'selector' && argument.rangeMs !== undefined);
  const compute = rangeFunctionOf(name);
  if (selector?.kind !== 'selector' || compute === undefined) return undefined;
  const other = args.find((argument) => argument !== selector);
  const parameter = other === undefined ? () => 0 : constantOf(other);
  if (parameter === undefined) return undefined;
  return selected(selector, {
    rangeMs: selector.rangeMs ?? 0,
    // The last sample is the series' own.
    nameless: name !== 'last_over_time',
    evaluate: (window, range, timeMs) => compute(window, range, parameter(timeMs)),
  });
}

function ofValues({ name, args }: Call): SeriesProgram | undefined {
  const [body, ...rest] = args;
  const map = mapperOf(name);
  const parameters = rest.map(constantOf);
  if (body === undefined || map === undefined || parameters.includes(undefined)) return undefined;
  return mapped(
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
  const [before, after] = [constantOf(left), constantOf(right)];
  const isNameless = bool || !['==', '!=', '>', '<', '>=', '<='].includes(operator);
  if (after !== undefined) {
    return mapped(left, (value, timeMs) => operateOn(operator, value, after(timeMs), { bool }), isNameless);
  }
  if (before === undefined) return undefined;
  return mapped(
    right,
    (value, timeMs) => operateOn(operator, before(timeMs), value, { bool, keep: 'right' }),
    isNameless,
  );
}

function mapped(
  body: Expression,
  map: (value: Value, timeMs: number) => Value | undefined,
  nameless: boolean,
): SeriesProgram | undefined {
  const program = seriesProgramOf(body);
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
