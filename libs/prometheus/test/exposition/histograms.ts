import { CUSTOM_BUCKETS, type FloatHistogram } from '../../src/histogram/float-histogram.ts';

/** Exponential buckets on both sides, with a gap. */
export const EXPONENTIAL: FloatHistogram = {
  schema: 1,
  zeroThreshold: 0.001,
  customBounds: [],
  zeroCount: 2,
  count: 12.5,
  sum: 18.4,
  positive: { indexes: [-1, 0, 4], counts: [1, 2.5, 3] },
  negative: { indexes: [2], counts: [4] },
  resetHint: 'unknown',
};

/** Custom buckets, with no observations between 0.5 and 1. */
export const CUSTOM: FloatHistogram = {
  schema: CUSTOM_BUCKETS,
  zeroThreshold: 0,
  customBounds: [0.5, 1, 2.5],
  zeroCount: 0,
  count: 10,
  sum: 12.75,
  positive: { indexes: [0, 2, 3], counts: [4, 5, 1] },
  negative: { indexes: [], counts: [] },
  resetHint: 'unknown',
};
