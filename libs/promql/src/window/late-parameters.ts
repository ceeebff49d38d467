// A parameter such as `scalar(limit)` is known only in the merge stage, but the samples are in the sources. Such a
// function runs in two halves, and what the first one finds travels as the bounds of an empty histogram, because
// partials and the history carry those already.
import { CUSTOM_BUCKETS, emptyLike } from '@tandem/prometheus/histogram';

import { compareValues, quantileOf, type Value } from '../values/value.ts';
import { type RangeEvaluator, rangeFunctionOf } from './range-functions.ts';

interface Halves {
  /** Computes all that does not depend on the parameter. */
  readonly prepare: RangeEvaluator;
  readonly finish: (prepared: Value, parameter: number) => number | undefined;
}

function halves(
  prepare: (...args: Parameters<RangeEvaluator>) => readonly number[],
  finish: (numbers: readonly number[], parameter: number) => number,
): Halves {
  return {
    prepare: (...args) => {
      const customBounds = prepare(...args);
      return customBounds.length === 0
        ? undefined
        : emptyLike({ schema: CUSTOM_BUCKETS, zeroThreshold: 0, customBounds });
    },
    finish: (prepared, parameter) =>
      typeof prepared === 'number' ? undefined : finish(prepared.customBounds, parameter),
  };
}

/** The slope per second, and the value at the evaluation. */
const LINE = ['deriv', 'predict_linear'].map(rangeFunctionOf);

/** The range functions that have a parameter. */
export const LATE_PARAMETERS: ReadonlyMap<string, Halves> = new Map([
  [
    'quantile_over_time',
    halves(
      ({ floats }) => [...floats.values.subarray(0, floats.length)].sort(compareValues),
      (ascending, phi) => quantileOf(phi, ascending),
    ),
  ],
  [
    'predict_linear',
    halves(
      (window, range, _, timeMs) =>
        LINE.map((of) => of?.(window, range, 0, timeMs)).filter((value) => typeof value === 'number'),
      ([slope = NaN, value = NaN], seconds) => slope * seconds + value,
    ),
  ],
]);
