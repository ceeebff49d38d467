import type { DecodedSeries } from '@tandem/remote-write';

export interface SinkReport {
  readonly requests: number;
  readonly series: number;
  /** Samples received, including native histograms. */
  readonly samples: number;
  /** Samples with a duplicate timestamp. */
  readonly twice: number;
  /** Samples older than their series' newest one. */
  readonly late: number;
  /** Gaps longer than 1.5 times a series' usual interval, across all series. */
  readonly holes: number;
  /** Samples that would have filled the holes. */
  readonly missing: number;
  readonly longestSpacingMs: number;
  /** Series that still carry the replica label. */
  readonly seriesWithReplicaLabel: number;
  /** Series left out because the limit was reached. */
  readonly seriesNotChecked: number;
  /** Descriptions of the first few violations. */
  readonly examples: readonly string[];
}

/** Called for every sample that is neither a duplicate nor late. */
export type SampleListener = (series: string, timestampMs: number, value?: number) => void;

const MAX_EXAMPLES = 10;

/** Formats a series in Prometheus notation, with sorted labels and without the given label. */
export function seriesName(labels: DecodedSeries['labels'], without: string): string {
  const rest = labels.filter(({ name }) => name !== without && name !== '__name__');
  const name = labels.find((label) => label.name === '__name__')?.value ?? '';
  rest.sort((a, b) => (a.name < b.name ? -1 : 1));
  return `${name}{${rest.map((label) => `${label.name}=${JSON.stringify(label.value)}`).join(',')}}`;
}

/** Checks each series of a stream for out-of-order samples, gaps and duplicates. */
export class StreamChecker {
  readonly #replicaLabel: string;
  readonly #maxSeries: number;
  readonly #onSample: SampleListener | undefined;
  readonly #records = new Map<string, SeriesRecord>();
  readonly #examples: string[] = [];
  readonly #labelled = new Set<string>();
  readonly #counts = { requests: 0, samples: 0, twice: 0, late: 0, notChecked: 0 };

  constructor(options: {
    readonly replicaLabel: string;
    readonly maxSeries: number;
    readonly onSample?: SampleListener;
  }) {
    this.#replicaLabel = options.replicaLabel;
    this.#maxSeries = options.maxSeries;
    this.#onSample = options.onSample;
  }

  add(request: readonly DecodedSeries[]): void {
    this.#counts.requests += 1;
    for (const series of request) this.#addSeries(series);
  }

  report(): SinkReport {
    const { requests, samples, twice, late, notChecked } = this.#counts;
    const holes = [...this.#records.values()].map((record) => record.holes());
    return {
      requests,
      series: this.#records.size,
      samples,
      twice,
      late,
      holes: holes.reduce((sum, stats) => sum + stats.holes, 0),
      missing: holes.reduce((sum, stats) => sum + stats.missing, 0),
      longestSpacingMs: holes.reduce((longest, stats) => Math.max(longest, stats.longestMs), 0),
      seriesWithReplicaLabel: this.#labelled.size,
      seriesNotChecked: notChecked,
      examples: [...this.#examples],
    };
  }

  #addSeries(series: DecodedSeries): void {
    const name = seriesName(series.labels, this.#replicaLabel);
    const record = this.#getOrCreateRecord(name);
    if (record === undefined) return;
    if (series.labels.some((label) => label.name === this.#replicaLabel)) {
      this.#labelled.add(name);
      this.#addExample(`${name} still has the label ${this.#replicaLabel}`);
    }
    for (const sample of series.samples) this.#addSample(name, record, sample.timestampMs, sample.value);
    for (const timestampMs of series.histogramTimestampsMs) this.#addSample(name, record, timestampMs);
  }

  #getOrCreateRecord(name: string): SeriesRecord | undefined {
    const existing = this.#records.get(name);
    if (existing !== undefined) return existing;
    if (this.#records.size >= this.#maxSeries) {
      this.#counts.notChecked += 1;
      return undefined;
    }
    const record = new SeriesRecord();
    this.#records.set(name, record);
    return record;
  }

  #addSample(name: string, record: SeriesRecord, timestampMs: number, value?: number): void {
    this.#counts.samples += 1;
    const verdict = record.add(timestampMs);
    if (verdict === 'new') {
      this.#onSample?.(name, timestampMs, value);
      return;
    }
    this.#counts[verdict] += 1;
    this.#addExample(`${name} at ${new Date(timestampMs).toISOString()}: ${verdict}`);
  }

  #addExample(example: string): void {
    if (this.#examples.length < MAX_EXAMPLES) this.#examples.push(example);
  }
}

/** Spacings are rounded to this step because scrape times jitter by a few milliseconds. */
const SPACING_STEP_MS = 100;
/** The limit on distinct spacings per series. Further spacings are counted as the longest. */
const MAX_SPACINGS = 64;
/** The number of recent timestamps kept per series, to distinguish duplicates from late samples. */
const RECENT = 16;

type SampleVerdict = 'new' | 'twice' | 'late';

interface Holes {
  /** The most common spacing, or undefined with fewer than two samples. */
  readonly intervalMs: number | undefined;
  /** Spacings over one and a half intervals. */
  readonly holes: number;
  /** Samples that would have filled them. */
  readonly missing: number;
  readonly longestMs: number;
}

/** Tracks the timestamps of one series in bounded memory. */
class SeriesRecord {
  readonly #recent: number[] = [];
  readonly #spacings = new Map<number, number>();
  #newest = -Infinity;

  add(timestampMs: number): SampleVerdict {
    if (timestampMs <= this.#newest) return this.#recent.includes(timestampMs) ? 'twice' : 'late';
    if (this.#newest > -Infinity) this.#countSpacing(timestampMs - this.#newest);
    this.#newest = timestampMs;
    this.#recent.push(timestampMs);
    if (this.#recent.length > RECENT) this.#recent.shift();
    return 'new';
  }

  holes(): Holes {
    const intervalMs = this.#usualSpacing();
    if (intervalMs === undefined) return { intervalMs, holes: 0, missing: 0, longestMs: 0 };
    let holes = 0;
    let missing = 0;
    for (const [spacing, count] of this.#spacings) {
      if (spacing <= 1.5 * intervalMs) continue;
      holes += count;
      missing += count * (Math.round(spacing / intervalMs) - 1);
    }
    return { intervalMs, holes, missing, longestMs: Math.max(...this.#spacings.keys()) };
  }

  #countSpacing(spacingMs: number): void {
    const rounded = Math.max(SPACING_STEP_MS, Math.round(spacingMs / SPACING_STEP_MS) * SPACING_STEP_MS);
    const fits = this.#spacings.has(rounded) || this.#spacings.size < MAX_SPACINGS;
    const spacing = fits ? rounded : Math.max(...this.#spacings.keys());
    this.#spacings.set(spacing, (this.#spacings.get(spacing) ?? 0) + 1);
  }

  #usualSpacing(): number | undefined {
    let usual: number | undefined;
    let maxCount = 0;
    for (const [spacing, count] of this.#spacings) {
      if (count > maxCount || (count === maxCount && usual !== undefined && spacing < usual)) {
        usual = spacing;
        maxCount = count;
      }
    }
    return usual;
  }
}
