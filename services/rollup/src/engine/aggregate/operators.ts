import { ExactSum } from '../numbers.ts';

/**
 * An aggregation whose parts can be put together: each group has `width` numbers, 0 at first, of which the first is how
 * many values there were.
 */
export interface MergeableOperator {
  readonly width: number;
  /** @param timeMs of the value: only where each sample counts by itself it is that of a sample */
  add(state: Float64Array, at: number, value: number, timeMs: number): void;
  /** Takes in the numbers of another part of the same group. */
  merge(state: Float64Array, at: number, part: ArrayLike<number>): void;
  result(state: Float64Array, at: number): number;
}

const sum = new ExactSum();

/** Count, sum, and what rounding took from it. */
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
  merge(state: Float64Array, at: number, part: ArrayLike<number>): void {
    state[at] = (state[at] ?? 0) + (part[0] ?? 0);
    addToSum(state, at, part[1] ?? NaN);
    addToSum(state, at, part[2] ?? NaN);
  },
};

const counting = {
  width: 1,
  add(state: Float64Array, at: number): void {
    state[at] = (state[at] ?? 0) + 1;
  },
  merge(state: Float64Array, at: number, part: ArrayLike<number>): void {
    state[at] = (state[at] ?? 0) + (part[0] ?? 0);
  },
};

/** Count and the best value so far; NaN only where there is nothing else. */
function choosing(isBetter: (value: number, than: number) => boolean): MergeableOperator {
  const take = (state: Float64Array, at: number, value: number): void => {
    const best = state[at + 1] ?? NaN;
    if (state[at] === 0 || isBetter(value, best) || Number.isNaN(best)) state[at + 1] = value;
  };
  return {
    width: 2,
    add(state, at, value) {
      take(state, at, value);
      state[at] = (state[at] ?? 0) + 1;
    },
    merge(state, at, part) {
      take(state, at, part[1] ?? NaN);
      state[at] = (state[at] ?? 0) + (part[0] ?? 0);
    },
    result: (state, at) => state[at + 1] ?? NaN,
  };
}

/** Count, mean, and squares of distances from it (Welford; parts after Chan). */
const spreading = {
  width: 3,
  add(state: Float64Array, at: number, value: number): void {
    const count = (state[at] ?? 0) + 1;
    const delta = value - (state[at + 1] ?? 0);
    const mean = (state[at + 1] ?? 0) + delta / count;
    state[at] = count;
    state[at + 1] = mean;
    state[at + 2] = (state[at + 2] ?? 0) + delta * (value - mean);
  },
  merge(state: Float64Array, at: number, part: ArrayLike<number>): void {
    const [count, other] = [state[at] ?? 0, part[0] ?? 0];
    const delta = (part[1] ?? NaN) - (state[at + 1] ?? 0);
    const all = count + other;
    state[at] = all;
    state[at + 1] = count === 0 ? (part[1] ?? NaN) : (state[at + 1] ?? 0) + (delta * other) / all;
    state[at + 2] = (state[at + 2] ?? 0) + (part[2] ?? NaN) + (delta * delta * count * other) / all;
  },
};

/** Count, time and value of the newest; of several at the same time the largest, so that no order matters. */
function takeNewest(state: Float64Array, at: number, value: number, timeMs: number): void {
  const [known, newestMs, newest] = [state[at], state[at + 1] ?? 0, state[at + 2] ?? 0];
  if (known !== 0 && (timeMs < newestMs || (timeMs === newestMs && value <= newest))) return;
  state[at + 1] = timeMs;
  state[at + 2] = value;
}

const newest: MergeableOperator = {
  width: 3,
  add(state, at, value, timeMs) {
    takeNewest(state, at, value, timeMs);
    state[at] = (state[at] ?? 0) + 1;
  },
  merge(state, at, part) {
    takeNewest(state, at, part[2] ?? NaN, part[1] ?? NaN);
    state[at] = (state[at] ?? 0) + (part[0] ?? 0);
  },
  result: (state, at) => state[at + 2] ?? NaN,
};

function variance(state: Float64Array, at: number): number {
  return (state[at + 2] ?? NaN) / (state[at] ?? NaN);
}

/** The aggregations that can be computed in parts, by name; `last` is no operator of PromQL. */
export const MERGEABLE: ReadonlyMap<string, MergeableOperator> = new Map<string, MergeableOperator>([
  ['sum', { ...summing, result: (state, at) => (state[at + 1] ?? NaN) + (state[at + 2] ?? NaN) }],
  [
    'avg',
    {
      ...summing,
      result: (state, at) => {
        const count = state[at] ?? NaN;
        return (state[at + 1] ?? NaN) / count + (state[at + 2] ?? NaN) / count;
      },
    },
  ],
  ['count', { ...counting, result: (state, at) => state[at] ?? NaN }],
  ['group', { ...counting, result: () => 1 }],
  ['min', choosing((value, than) => value < than)],
  ['max', choosing((value, than) => value > than)],
  ['last', newest],
  ['stdvar', { ...spreading, result: variance }],
  ['stddev', { ...spreading, result: (state, at) => Math.sqrt(variance(state, at)) }],
]);
