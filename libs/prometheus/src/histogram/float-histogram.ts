/** The schema of histograms that list their upper bounds, like classic histograms do. */
export const CUSTOM_BUCKETS = -53;

/** Says whether the counter was reset since the previous sample, or that the histogram is a gauge. */
export type ResetHint = 'unknown' | 'reset' | 'not-reset' | 'gauge';

/** The positive or negative buckets. Unlisted buckets are empty. */
export interface Buckets {
  /** Bucket indexes, in ascending order. */
  readonly indexes: readonly number[];
  /** Per-bucket counts, not cumulative. */
  readonly counts: readonly number[];
}

/** Defines the bounds that each bucket index stands for. */
export interface Layout {
  /**
   * Either {@link CUSTOM_BUCKETS}, or −4 to 8 for exponential buckets, where bucket `index` ends at 2^(index /
   * 2^schema).
   */
  readonly schema: number;
  /** The zero bucket is [−zeroThreshold, zeroThreshold]. The threshold is 0 with custom buckets. */
  readonly zeroThreshold: number;
  /** The ascending upper bounds of custom buckets, without +Inf. The list is empty for exponential buckets. */
  readonly customBounds: readonly number[];
}

/** A native histogram with float counts, as used in PromQL. */
export interface FloatHistogram extends Layout {
  readonly zeroCount: number;
  /** The total count, including NaN observations, which are in no bucket. */
  readonly count: number;
  readonly sum: number;
  /** Custom buckets are all stored here. */
  readonly positive: Buckets;
  /** The mirror image of `positive`: bucket `index` ends at −2^(index / 2^schema). */
  readonly negative: Buckets;
  readonly resetHint: ResetHint;
}

/** The result of combining exponential buckets with custom buckets. */
export type Incompatible = 'incompatible';

export const NO_BUCKETS: Buckets = { indexes: [], counts: [] };

export function hasCustomBuckets({ schema }: Layout): boolean {
  return schema === CUSTOM_BUCKETS;
}

/** Creates an empty histogram that is compatible with a layout. */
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

/** Checks for negative counts, which a subtraction can produce and which storage rejects. */
export function isStorable({ count, zeroCount, positive, negative }: FloatHistogram): boolean {
  return !(count < 0 || zeroCount < 0 || [positive, negative].some(({ counts }) => counts.some((value) => value < 0)));
}
