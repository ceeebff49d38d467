import { KahanSum, OVERFLOW_SCALE } from '../values/value.ts';

/**
 * An aggregation whose partial results can be merged. Each group's state is `width` numbers that start at 0. The first
 * is the count of values.
 */
export interface MergeableOperator {
  readonly width: number;
  /** @param timeMs the sample's timestamp when aggregating individual samples, and otherwise the evaluation time */
  add(state: Float64Array, at: number, value: number, timeMs: number): void;
  /** Merges in the state of another partial of the same group. */
  merge(state: Float64Array, at: number, partial: ArrayLike<number>): void;
  result(state: Float64Array, at: number): number;
}

const sum = new KahanSum();

/** The state is the count, the sum and the rounding compensation. */
function addToSum(state: Float64Array, at: number, value: number): void {
  sum.sum = state[at + 1] ?? 0;
  sum.lost = state[at + 2] ?? 0;
  sum.add(value);
  state[at + 1] = sum.sum;
  state[at + 2] = sum.lost;
}

const summing = {
  width: 3,
  add(state: Float64Array, at: number, value: number): void {
    state[at] = (state[at] ?? 0) + 1;
    addToSum(state, at, value);
  },
  merge(state: Float64Array, at: number, partial: ArrayLike<number>): void {
    state[at] = (state[at] ?? 0) + (partial[0] ?? 0);
    addToSum(state, at, partial[1] ?? NaN);
    addToSum(state, at, partial[2] ?? NaN);
  },
};

/** Adds a value that is on some scale to the sum of an average, and shrinks that sum before it would overflow. */
function addToAverage(state: Float64Array, at: number, value: number, isShrunk: boolean): void {
  if (state[at + 3] === 0 && (isShrunk || !Number.isFinite((state[at + 1] ?? 0) + value))) {
    state[at + 1] = (state[at + 1] ?? 0) * OVERFLOW_SCALE;
    state[at + 2] = (state[at + 2] ?? 0) * OVERFLOW_SCALE;
    state[at + 3] = 1;
  }
  addToSum(state, at, state[at + 3] === 1 && !isShrunk ? value * OVERFLOW_SCALE : value);
}

/** The state is that of a sum, and 1 if the sum is shrunk. Stored partials may lack that last number. */
const averaging: MergeableOperator = {
  width: 4,
  add(state, at, value) {
    state[at] = (state[at] ?? 0) + 1;
    addToAverage(state, at, value, false);
  },
  merge(state, at, partial) {
    state[at] = (state[at] ?? 0) + (partial[0] ?? 0);
    addToAverage(state, at, partial[1] ?? NaN, partial[3] === 1);
    addToAverage(state, at, partial[2] ?? NaN, partial[3] === 1);
  },
  result(state, at) {
    const count = state[at] ?? NaN;
    const mean = (state[at + 1] ?? NaN) / count + (state[at + 2] ?? NaN) / count;
    return state[at + 3] === 1 ? mean / OVERFLOW_SCALE : mean;
  },
};

const counting = {
  width: 1,
  add(state: Float64Array, at: number): void {
    state[at] = (state[at] ?? 0) + 1;
  },
  merge(state: Float64Array, at: number, partial: ArrayLike<number>): void {
    state[at] = (state[at] ?? 0) + (partial[0] ?? 0);
  },
};

/** The state is the count and the best value so far, which is NaN only if all values are. */
function extremum(isBetter: (value: number, than: number) => boolean): MergeableOperator {
  const updateBest = (state: Float64Array, at: number, value: number): void => {
    const best = state[at + 1] ?? NaN;
    if (state[at] === 0 || isBetter(value, best) || Number.isNaN(best)) state[at + 1] = value;
  };
  return {
    width: 2,
    add(state, at, value) {
      updateBest(state, at, value);
      state[at] = (state[at] ?? 0) + 1;
    },
    merge(state, at, partial) {
      updateBest(state, at, partial[1] ?? NaN);
      state[at] = (state[at] ?? 0) + (partial[0] ?? 0);
    },
    result: (state, at) => state[at + 1] ?? NaN,
  };
}

/** The state is the count, the mean and the sum of squared deviations. It uses Welford's update and Chan's merge. */
const varianceState = {
  width: 3,
  add(state: Float64Array, at: number, value: number): void {
    const count = (state[at] ?? 0) + 1;
    const delta = value - (state[at + 1] ?? 0);
    const mean = (state[at + 1] ?? 0) + delta / count;
    state[at] = count;
    state[at + 1] = mean;
    state[at + 2] = (state[at + 2] ?? 0) + delta * (value - mean);
  },
  merge(state: Float64Array, at: number, partial: ArrayLike<number>): void {
    const count = state[at] ?? 0;
    const other = partial[0] ?? 0;
    const delta = (partial[1] ?? NaN) - (state[at + 1] ?? 0);
    const total = count + other;
    state[at] = total;
    state[at + 1] = count === 0 ? (partial[1] ?? NaN) : (state[at + 1] ?? 0) + (delta * other) / total;
    state[at + 2] = (state[at + 2] ?? 0) + (partial[2] ?? NaN) + (delta * delta * count * other) / total;
  },
};

/**
 * The state is the count and the newest timestamp and value. The largest value breaks ties, so order is irrelevant.
 */
function updateNewest(state: Float64Array, at: number, value: number, timeMs: number): void {
  const count = state[at];
  const newestMs = state[at + 1] ?? 0;
  const newest = state[at + 2] ?? 0;
  if (count !== 0 && (timeMs < newestMs || (timeMs === newestMs && value <= newest))) return;
  state[at + 1] = timeMs;
  state[at + 2] = value;
}

const newest: MergeableOperator = {
  width: 3,
  add(state, at, value, timeMs) {
    updateNewest(state, at, value, timeMs);
    state[at] = (state[at] ?? 0) + 1;
  },
  merge(state, at, partial) {
    updateNewest(state, at, partial[2] ?? NaN, partial[1] ?? NaN);
    state[at] = (state[at] ?? 0) + (partial[0] ?? 0);
  },
  result: (state, at) => state[at + 2] ?? NaN,
};

function variance(state: Float64Array, at: number): number {
  return (state[at + 2] ?? NaN) / (state[at] ?? NaN);
}

/** The mergeable aggregations by name. `last` is not a PromQL operator. */
export const MERGEABLE: ReadonlyMap<string, MergeableOperator> = new Map<string, MergeableOperator>([
  ['sum', { ...summing, result: (state, at) => (state[at + 1] ?? NaN) + (state[at + 2] ?? NaN) }],
  ['avg', averaging],
  ['count', { ...counting, result: (state, at) => state[at] ?? NaN }],
  ['group', { ...counting, result: () => 1 }],
  ['min', extremum((value, than) => value < than)],
  ['max', extremum((value, than) => value > than)],
  ['last', newest],
  ['stdvar', { ...varianceState, result: variance }],
  ['stddev', { ...varianceState, result: (state, at) => Math.sqrt(variance(state, at)) }],
]);
