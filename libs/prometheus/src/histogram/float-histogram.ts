/** The schema of custom buckets: their upper bounds are listed, as those of a classic histogram. */
export const CUSTOM_BUCKETS = -53;

/**
 * What is known of a histogram's place in its series: whether its counter began anew since the one before, or that it is
 * no counter.
 */
export type ResetHint = 'unknown' | 'reset' | 'not-reset' | 'gauge';

/** The buckets of one side. A bucket that is not listed has no observations. */
export interface Buckets {
  /** Ascending. */
  readonly indexes: readonly number[];
  /** The observations in each, not cumulative. */
  readonly counts: readonly number[];
}

/** What two histograms have in common when the same index means the same bucket. */
export interface Layout {
  /**
   * −4 to 8: exponential buckets, 2^schema of them to a power of two; the bucket `index` ends with 2^(index / 2^schema).
   * Or {@link CUSTOM_BUCKETS}.
   */
  readonly schema: number;
  /** The zero bucket is [−zeroThreshold, zeroThreshold]. 0 with custom buckets. */
  readonly zeroThreshold: number;
  /** The upper bounds of custom buckets, ascending, without the last one's +Inf; empty with exponential buckets. */
  readonly customBounds: readonly number[];
}

/** A native histogram whose counts may be fractions, as PromQL has them. */
export interface FloatHistogram extends Layout {
  readonly zeroCount: number;
  /** All observations, those of NaN included, which are in no bucket. */
  readonly count: number;
  readonly sum: number;
  /** With custom buckets: all of them. */
  readonly positive: Buckets;
  /** Mirrored: the bucket `index` ends with −2^(index / 2^schema). */
  readonly negative: Buckets;
  readonly resetHint: ResetHint;
}

/** Why there is no result: of two histograms one has exponential and the other custom buckets. */
export type Incompatible = 'incompatible';

/** No buckets. */
export const NO_BUCKETS: Buckets = { indexes: [], counts: [] };

/** Whether its buckets are custom ones. */
export function hasCustomBuckets({ schema }: Layout): boolean {
  return schema === CUSTOM_BUCKETS;
}

/** One without observations, whose buckets fit those of another. */
export function emptyLike({ schema, customBounds }: Layout): FloatHistogram {
  return {
    schema,
    customBounds,
    zeroThreshold: 0,
    zeroCount: 0,
    count: 0,
    sum: 0,
    positive: NO_BUCKETS,
    negative: NO_BUCKETS,
    resetHint: 'unknown',
  };
}
