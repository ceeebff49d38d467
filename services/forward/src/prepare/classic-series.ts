import { formatShortest } from '@tandem/go/strconv';
import { cumulativeBuckets, fromMessage, type HistogramMessage, toMessage } from '@tandem/prometheus/histogram';
import { type Fingerprint, fingerprintOf, type Label } from '@tandem/prometheus/series';
import { encodeCompressed, type SeriesInput, type TakenHistogram } from '@tandem/remote-write';

import { RecentMap } from './recent-map.ts';

export interface HistogramBody {
  /** Snappy block. */
  readonly body: Uint8Array;
  readonly protocol: 'v1';
  readonly samples: number;
}

/** A histogram that has been forgotten ends without stale markers for its buckets. */
const MAX_REMEMBERED = 100_000;
/** Every series repeats its labels, so a few histograms can make a large request. */
const SERIES_PER_BODY = 2000;
const INFINITE = '+Inf';

/** Returns whether a sample is to be made. The fingerprint leaves out `le`. */
export type IsWanted = (series: Fingerprint, timestampMs: number) => boolean;

/** Turns histograms with custom buckets into `_bucket`, `_sum` and `_count` series, and ends those when they end. */
export class ClassicSeries {
  /** The `le` values that each histogram had last, joined by spaces. */
  readonly #bounds: RecentMap<string>;

  constructor(now: () => number) {
    this.#bounds = new RecentMap(MAX_REMEMBERED, now);
  }

  get isEmpty(): boolean {
    return this.#bounds.isEmpty;
  }

  has(tenant: string, key: string): boolean {
    return this.#bounds.get(`${tenant} ${key}`) !== undefined;
  }

  /** Returns bodies that are to be sent in this order. */
  convert(tenant: string, histograms: readonly TakenHistogram[], isWanted: IsWanted): HistogramBody[] {
    return bodiesOf(histograms, (histogram) => this.#seriesOf(`${tenant} ${histogram.key}`, histogram, isWanted));
  }

  #seriesOf(id: string, { labels, timestampMs, message }: TakenHistogram, isWanted: IsWanted): SeriesInput[] {
    const seriesOf = (suffix: string, value: number | undefined, bound?: string): SeriesInput => ({
      labels: labelsOf(labels, suffix, bound),
      samples: [{ timestampMs, value: value ?? NaN, stale: value === undefined }],
    });
    const wants = (suffix: string, bound?: string): boolean =>
      isWanted(fingerprintOf(labelsOf(labels, suffix, bound), 'le'), timestampMs);
    const buckets = message === undefined ? new Map<string, number>() : bucketsOf(message);
    const ended = (this.#bounds.get(id)?.split(' ') ?? [INFINITE]).filter((bound) => !buckets.has(bound));
    if (message === undefined) this.#bounds.delete(id);
    else this.#bounds.set(id, [...buckets.keys()].join(' '));
    const bounds = wants('_bucket', INFINITE) ? [...buckets.keys(), ...ended] : [];
    const series = bounds.map((bound) => seriesOf('_bucket', buckets.get(bound), bound));
    if (wants('_sum')) series.push(seriesOf('_sum', message?.sum));
    if (wants('_count')) series.push(seriesOf('_count', buckets.get(INFINITE)));
    return series;
  }
}

/** Returns 1.0 bodies that have the histograms as they are. Only Tandem's own encoders read their custom buckets. */
export function asTheyAre(histograms: readonly TakenHistogram[]): HistogramBody[] {
  return bodiesOf(histograms, ({ labels, timestampMs, message }) => [
    message === undefined
      ? { labels, samples: [{ timestampMs, value: NaN, stale: true }] }
      : { labels, samples: [], histograms: [{ message: withFloatCounts(message), timestampMs }] },
  ]);
}

/** The encoder writes only float counts. A histogram whose buckets are invalid keeps only its count and its sum. */
function withFloatCounts(message: HistogramMessage): HistogramMessage {
  const histogram = fromMessage(message);
  if (histogram.ok) return toMessage(histogram.value);
  return { ...message, countFloat: message.countFloat ?? message.countInt ?? 0, positiveSpans: [], positiveCounts: [] };
}

function bodiesOf(
  histograms: readonly TakenHistogram[],
  seriesOf: (histogram: TakenHistogram) => SeriesInput[],
): HistogramBody[] {
  const bodies: HistogramBody[] = [];
  const waiting: SeriesInput[] = [];
  const flush = (): void => {
    const series = waiting.splice(0);
    if (series.length > 0) bodies.push({ body: encodeCompressed(series), protocol: 'v1', samples: series.length });
  };
  for (const histogram of histograms) {
    for (const series of seriesOf(histogram)) if (waiting.push(series) >= SERIES_PER_BODY) flush();
  }
  flush();
  return bodies;
}

/** Returns the cumulative counts by `le`. A histogram whose buckets are invalid has only its total. */
function bucketsOf(message: HistogramMessage): Map<string, number> {
  const histogram = fromMessage(message);
  const finite = histogram.ok ? cumulativeBuckets(histogram.value) : [];
  const buckets = new Map(finite.map(({ upperBound, count }) => [formatBound(upperBound), count]));
  return buckets.set(INFINITE, message.countFloat ?? message.countInt ?? 0);
}

/** Writes a bound as Prometheus 3 does when it scrapes a classic histogram, so 1 becomes `1.0`. */
function formatBound(bound: number): string {
  const text = formatShortest(bound);
  return /[.eI]/u.test(text) ? text : `${text}.0`;
}

function labelsOf(labels: readonly Label[], suffix: string, bound: string | undefined): Label[] {
  const named = labels.map((label) => (label.name === '__name__' ? { ...label, value: label.value + suffix } : label));
  if (bound === undefined) return named;
  // A label `le` of the histogram's own still has to tell it from other histograms.
  const others = named.map((label) => (label.name === 'le' ? { ...label, name: 'exported_le' } : label));
  return [...others, { name: 'le', value: bound }];
}
