// Each function writes the series of one data point. Planning then validates them, as it does for remote write.
import { formatDecimal } from '@tandem/go/strconv';

import {
  type Buckets,
  type Exemplar,
  type ExponentialPoint,
  type HistogramPoint,
  type NumberPoint,
  type NumberValue,
  type SummaryPoint,
  toMs,
  toNumber,
} from './messages.ts';
import {
  type Label,
  label,
  type Moment,
  type NativeHistogram,
  type SeriesExemplar,
  type SeriesWriter,
} from './series-writer.ts';
import type { Texts } from './texts.ts';

/** The series of one metric. */
export class Family {
  readonly out: SeriesWriter;
  readonly texts: Texts;
  readonly name: Label;
  readonly unit: string;
  readonly #suffixed = new Map<string, Label>();
  readonly #bounds = new Map<number, Label>();

  constructor(out: SeriesWriter, texts: Texts, name: string, unit = '') {
    this.texts = texts;
    this.out = out;
    this.unit = unit;
    this.name = label('__name__', name);
  }

  /** Returns the labels with the family's name and a suffix. */
  named(labels: readonly Label[], suffix = ''): Label[] {
    let name = suffix === '' ? this.name : this.#suffixed.get(suffix);
    if (name === undefined) this.#suffixed.set(suffix, (name = label('__name__', this.name.value + suffix)));
    return withLabel(labels, name);
  }

  /** A family has either buckets or quantiles. */
  bound(name: 'le' | 'quantile', value: number): Label {
    if (Object.is(value, -0)) return label(name, '-0');
    let bound = this.#bounds.get(value);
    if (bound === undefined) this.#bounds.set(value, (bound = label(name, formatDecimal(value))));
    return bound;
  }
}

/** Returns a copy of sorted labels in which one is added or replaced. */
function withLabel(labels: readonly Label[], added: Label): Label[] {
  const result: Label[] = [];
  let isAdded = false;
  for (const each of labels) {
    if (!isAdded && each.name >= added.name) {
      result.push(added);
      isAdded = true;
    }
    if (each.name !== added.name) result.push(each);
  }
  if (!isAdded) result.push(added);
  return result;
}

export type WritePoint<Kind> = (point: Kind, labels: readonly Label[], moment: Moment, family: Family) => void;

export const writeGauge: WritePoint<NumberPoint> = (point, labels, moment, family) =>
  family.out.sample(family.named(labels), valueOf(point), moment);

export const writeSum: WritePoint<NumberPoint> = (point, labels, moment, family) =>
  family.out.sample(family.named(labels), valueOf(point), moment, exemplarsOf(point.exemplars, moment, family));

export const writeSummary: WritePoint<SummaryPoint> = (point, labels, moment, family) => {
  family.out.sample(family.named(labels, '_sum'), point.sum, moment);
  family.out.sample(family.named(labels, '_count'), toNumber(point.count), moment);
  const named = family.named(labels);
  for (const { quantile, value } of point.quantileValues) {
    family.out.sample(withLabel(named, family.bound('quantile', quantile)), value, moment);
  }
};

export const writeClassicHistogram: WritePoint<HistogramPoint> = (point, labels, moment, family) => {
  if (Object.hasOwn(point, 'sum')) family.out.sample(family.named(labels, '_sum'), point.sum, moment);
  family.out.sample(family.named(labels, '_count'), toNumber(point.count), moment);
  const infinite = family.bound('le', Infinity);
  const bucket = withLabel(family.named(labels, '_bucket'), infinite);
  const place = bucket.indexOf(infinite);
  const exemplars = exemplarsOf(point.exemplars, moment, family);
  let taken = 0;
  let total = 0;
  for (const [index, bound] of point.explicitBounds.entries()) {
    const count = point.bucketCounts[index];
    if (count === undefined) break;
    total += toNumber(count);
    const first = taken;
    while (taken < exemplars.length && !((exemplars[taken]?.value ?? 0) > bound)) taken++;
    bucket[place] = family.bound('le', bound);
    family.out.sample(bucket, total, moment, taken === first ? undefined : exemplars.slice(first, taken));
  }
  bucket[place] = infinite;
  family.out.sample(bucket, toNumber(point.count), moment, exemplars.slice(taken));
};

const SCHEMA = { invalid: -5, highest: 8, customBuckets: -53 };

/** Prometheus gives this threshold to a point that has none. */
const DEFAULT_ZERO_THRESHOLD = 1e-128;

export const writeExponentialHistogram: WritePoint<ExponentialPoint> = (point, labels, moment, family) => {
  // A scale that is too low stays invalid, and must not pass for custom buckets.
  const schema = Math.max(SCHEMA.invalid, Math.min(point.scale, SCHEMA.highest));
  const merged = 2 ** Math.min(Math.max(point.scale - schema, 0), 32);
  // OpenTelemetry numbers a bucket by its lower bound, and Prometheus by its upper one.
  const indexOf = (index: number): number => Math.floor(index / merged) + 1;
  writeNative(point, labels, moment, family, {
    schema,
    zeroThreshold: point.zeroThreshold > 0 ? point.zeroThreshold : DEFAULT_ZERO_THRESHOLD,
    zeroCount: toNumber(point.zeroCount),
    positive: countsOf(point.positive, indexOf),
    negative: countsOf(point.negative, indexOf),
    bounds: [],
  });
};

export const writeCustomHistogram: WritePoint<HistogramPoint> = (point, labels, moment, family) => {
  writeNative(point, labels, moment, family, {
    schema: SCHEMA.customBuckets,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: countsOf({ offset: 0, bucketCounts: point.bucketCounts }, (index) => index),
    negative: NO_COUNTS,
    bounds: point.explicitBounds,
  });
};

const NO_COUNTS: ReadonlyMap<number, number> = new Map();
const EMPTY = { count: 0, zeroCount: 0, positive: NO_COUNTS, negative: NO_COUNTS };

function writeNative(
  point: HistogramPoint | ExponentialPoint,
  labels: readonly Label[],
  moment: Moment,
  family: Family,
  buckets: Omit<NativeHistogram, 'count' | 'sum'>,
): void {
  const native = { count: toNumber(point.count), sum: point.sum, ...buckets, ...(moment.isStale && EMPTY) };
  family.out.histogram(family.named(labels), native, moment, exemplarsOf(point.exemplars, moment, family));
}

/** Returns the buckets that are not empty. */
function countsOf(buckets: Buckets | null, indexOf: (index: number) => number): ReadonlyMap<number, number> {
  if (buckets === null) return NO_COUNTS;
  const counts = new Map<number, number>();
  for (const [place, long] of buckets.bucketCounts.entries()) {
    const count = toNumber(long);
    const index = indexOf(buckets.offset + place);
    if (count !== 0) counts.set(index, (counts.get(index) ?? 0) + count);
  }
  return counts;
}

function valueOf(number: NumberValue): number {
  return Object.hasOwn(number, 'asDouble') ? number.asDouble : toNumber(number.asInt);
}

/** OpenMetrics allows this many characters in the names and values of an exemplar's labels. */
const MAX_EXEMPLAR_LENGTH = 128;
const TOO_LONG = ' '.repeat(MAX_EXEMPLAR_LENGTH + 1);

function exemplarsOf(exemplars: readonly Exemplar[], moment: Moment, { texts }: Family): readonly SeriesExemplar[] {
  // Prometheus keeps no exemplars with a stale marker.
  if (moment.isStale) return [];
  return exemplars.map((exemplar) => {
    const ids = [idOf('span_id', exemplar.spanId), idOf('trace_id', exemplar.traceId)].flat();
    const attributes = exemplar.filteredAttributes.map(({ key, value }) => label(key, texts.of(value) ?? TOO_LONG));
    const all = [...attributes, ...ids];
    const length = all.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
    const fits =
      length <= 2 * MAX_EXEMPLAR_LENGTH &&
      Array.from(all.map(({ name, value }) => name + value).join('')).length <= MAX_EXEMPLAR_LENGTH;
    const labels = (fits ? all : ids)
      .filter(({ name, value }) => name !== '' && value !== '')
      .reduce<readonly Label[]>(withLabel, []);
    return { labels, value: valueOf(exemplar), timeMs: toMs(exemplar.timeUnixNano) || moment.timeMs };
  });
}

/** An ID of zeros means that there is none. */
function idOf(name: string, id: ArrayLike<number>): readonly Label[] {
  const bytes = Buffer.from(id);
  return bytes.some((byte) => byte !== 0) ? [label(name, bytes.toString('hex'))] : [];
}
