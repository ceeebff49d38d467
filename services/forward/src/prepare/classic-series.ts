import { formatShortest } from '@tandem/go/strconv';
import { classicBuckets, fromMessage, type HistogramMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { encodeCompressed, type SeriesInput, type TakenHistogram } from '@tandem/remote-write';

export interface ClassicBody {
  /** Snappy block. */
  readonly body: Uint8Array;
  readonly protocol: 'v1';
  readonly samples: number;
  readonly isClassic: true;
}

/** Beyond this many histograms, the one that was heard of longest ago ends without stale markers. */
const MAX_REMEMBERED = 100_000;
/** Every series repeats its labels, so a few histograms can make a large request. */
const SERIES_PER_BODY = 2000;
const INFINITE = '+Inf';

/** Turns native histograms into `_bucket`, `_sum` and `_count` series, and ends those when their histogram ends. */
export class ClassicSeries {
  /** The `le` values that each histogram had last, joined by spaces. The one heard of longest ago comes first. */
  readonly #bounds = new Map<string, string>();

  get isEmpty(): boolean {
    return this.#bounds.size === 0;
  }

  has(tenant: string, key: string): boolean {
    return this.#bounds.has(`${tenant} ${key}`);
  }

  /** Returns bodies that are to be sent in this order. */
  convert(tenant: string, histograms: readonly TakenHistogram[]): ClassicBody[] {
    const bodies: ClassicBody[] = [];
    const waiting: SeriesInput[] = [];
    const flush = (): void => {
      const series = waiting.splice(0);
      if (series.length === 0) return;
      bodies.push({ body: encodeCompressed(series), protocol: 'v1', samples: series.length, isClassic: true });
    };
    for (const histogram of histograms) {
      for (const series of this.#seriesOf(`${tenant} ${histogram.key}`, histogram))
        if (waiting.push(series) >= SERIES_PER_BODY) flush();
    }
    flush();
    this.#trim();
    return bodies;
  }

  #seriesOf(id: string, { labels, timestampMs, message }: TakenHistogram): SeriesInput[] {
    const seriesOf = (suffix: string, value: number | undefined, bound?: string): SeriesInput => ({
      labels: labelsOf(labels, suffix, bound),
      samples: [{ timestampMs, value: value ?? NaN, stale: value === undefined }],
    });
    const buckets = message === undefined ? new Map<string, number>() : bucketsOf(message);
    const ended = (this.#bounds.get(id)?.split(' ') ?? [INFINITE]).filter((bound) => !buckets.has(bound));
    this.#bounds.delete(id);
    if (message !== undefined) this.#bounds.set(id, [...buckets.keys()].join(' '));
    return [
      ...Array.from(buckets, ([bound, count]) => seriesOf('_bucket', count, bound)),
      ...ended.map((bound) => seriesOf('_bucket', undefined, bound)),
      seriesOf('_sum', message?.sum),
      seriesOf('_count', buckets.get(INFINITE)),
    ];
  }

  #trim(): void {
    for (const oldest of this.#bounds.keys()) {
      if (this.#bounds.size <= MAX_REMEMBERED) return;
      this.#bounds.delete(oldest);
    }
  }
}

/** Returns the cumulative counts by `le`. A histogram whose buckets are invalid has only its total. */
function bucketsOf(message: HistogramMessage): Map<string, number> {
  const histogram = fromMessage(message);
  const finite = histogram.ok ? classicBuckets(histogram.value) : [];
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
