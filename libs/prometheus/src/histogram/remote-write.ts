import { failure, type Outcome, success } from '../series/outcome.ts';
import { CUSTOM_BUCKETS, type FloatHistogram, type ResetHint } from './float-histogram.ts';
import { reduceSchema } from './layout.ts';
import { fromSpans, type Span, toSpans } from './spans.ts';

/** `Histogram` of remote write 1.0 and 2.0, in the fields that say what was observed. */
export interface HistogramMessage {
  /** Of an integer histogram, whose buckets are deltas. */
  readonly countInt?: number | undefined;
  /** Of a float histogram, whose buckets are counts. */
  readonly countFloat?: number | undefined;
  readonly sum: number;
  readonly schema: number;
  readonly zeroThreshold: number;
  readonly zeroCountInt?: number | undefined;
  readonly zeroCountFloat?: number | undefined;
  readonly negativeSpans: readonly Span[];
  readonly negativeDeltas: readonly number[];
  readonly negativeCounts: readonly number[];
  readonly positiveSpans: readonly Span[];
  readonly positiveDeltas: readonly number[];
  readonly positiveCounts: readonly number[];
  /** The number of the enum `ResetHint`. */
  readonly resetHint: number;
  readonly customValues: readonly number[];
}

const LOWEST_SCHEMA = -4;
const HIGHEST_SCHEMA = 8;
/** Up to here schemas are reserved, and brought to the highest one that is in use. */
const HIGHEST_RESERVED_SCHEMA = 52;

/** No sender that is well has as many. */
const MOST_BUCKETS = 65_536;

/** By the number on the wire. */
const HINTS: readonly ResetHint[] = ['unknown', 'reset', 'not-reset', 'gauge'];

/**
 * Reads a message, refusing what Prometheus refuses. That there was no reset is not taken from it: it is said of the
 * sample that this sender sent before, which after a failover is not the one we have.
 */
export function fromMessage(message: HistogramMessage): Outcome<FloatHistogram> {
  const { schema, sum, zeroThreshold, customValues } = message;
  const { count, zeroCount, ...counts } = countsOf(message);
  if (counts.positive.length + counts.negative.length > MOST_BUCKETS) {
    return failure(`it has more than ${MOST_BUCKETS} buckets`);
  }
  const positive = fromSpans(message.positiveSpans, counts.positive);
  const negative = fromSpans(message.negativeSpans, counts.negative);
  if (positive === undefined || negative === undefined) return failure('its spans do not fit its buckets');

  const hint = HINTS[message.resetHint] ?? 'unknown';
  const resetHint = hint === 'not-reset' ? 'unknown' : hint;
  const layout = { schema, zeroThreshold, customBounds: customValues };
  const histogram = { ...layout, zeroCount, count, sum, positive, negative, resetHint };
  const problem =
    (schema === CUSTOM_BUCKETS ? problemOfCustom(histogram) : problemOfExponential(histogram)) ??
    problemOfCounts(histogram, message.countFloat !== undefined);
  return problem === undefined ? success(reduceSchema(histogram, HIGHEST_SCHEMA)) : failure(problem);
}

/** The message of a float histogram. */
export function toMessage(histogram: FloatHistogram): HistogramMessage {
  const { schema, sum, zeroThreshold, positive, negative } = histogram;
  return {
    countFloat: histogram.count,
    sum,
    schema,
    zeroThreshold,
    zeroCountFloat: histogram.zeroCount,
    negativeSpans: toSpans(negative),
    negativeDeltas: [],
    negativeCounts: negative.counts,
    positiveSpans: toSpans(positive),
    positiveDeltas: [],
    positiveCounts: positive.counts,
    resetHint: HINTS.indexOf(histogram.resetHint),
    customValues: histogram.customBounds,
  };
}

/** What was counted, of either kind of histogram. */
interface Counts {
  readonly count: number;
  readonly zeroCount: number;
  readonly positive: readonly number[];
  readonly negative: readonly number[];
}

function countsOf(message: HistogramMessage): Counts {
  if (message.countFloat !== undefined) {
    const { countFloat: count, zeroCountFloat: zeroCount = 0 } = message;
    return { count, zeroCount, positive: message.positiveCounts, negative: message.negativeCounts };
  }
  const { countInt: count = 0, zeroCountInt: zeroCount = 0 } = message;
  return {
    count,
    zeroCount,
    positive: runningSums(message.positiveDeltas),
    negative: runningSums(message.negativeDeltas),
  };
}

function runningSums(deltas: readonly number[]): number[] {
  let count = 0;
  return deltas.map((delta) => (count += delta));
}

function problemOfCustom({
  customBounds,
  positive,
  negative,
  zeroCount,
  zeroThreshold,
}: FloatHistogram): string | undefined {
  const isAscending = customBounds.every((bound, place) => bound > (customBounds[place - 1] ?? -Infinity));
  if (!isAscending || customBounds.at(-1) === Infinity) return 'its custom bounds are not finite and ascending';
  if ((positive.indexes[0] ?? 0) < 0 || (positive.indexes.at(-1) ?? 0) > customBounds.length) {
    return 'it has more buckets than custom bounds';
  }
  if (negative.indexes.length > 0 || zeroCount !== 0 || zeroThreshold !== 0) {
    return 'it has custom buckets, and a zero bucket or negative ones';
  }
  return undefined;
}

function problemOfExponential({ schema, customBounds, zeroThreshold }: FloatHistogram): string | undefined {
  if (!(schema >= LOWEST_SCHEMA && schema <= HIGHEST_RESERVED_SCHEMA)) return `its schema ${schema} is not known`;
  if (customBounds.length > 0) return 'it has exponential buckets and custom bounds';
  return zeroThreshold >= 0 ? undefined : 'its zero threshold is not a positive number';
}

/** Integer counts add up, but for observations of NaN, which are in no bucket; floats may have been rounded. */
function problemOfCounts(
  { count, sum, zeroCount, positive, negative }: FloatHistogram,
  isFloat: boolean,
): string | undefined {
  const counts = [...positive.counts, ...negative.counts, zeroCount];
  if (count < 0 || counts.some((each) => each < 0)) return 'it has a negative count';
  const inBuckets = counts.reduce((total, each) => total + each, 0);
  const fits = isFloat || (Number.isNaN(sum) ? inBuckets <= count : inBuckets === count);
  return fits ? undefined : `it has ${count} observations, and ${inBuckets} in its buckets`;
}
