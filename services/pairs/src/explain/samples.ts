import { formatSeries, type Matchers, matches } from '@tandem/admin/text/series';
import type { MergeReason } from '@tandem/records';
import type { DecodedSeries } from '@tandem/remote-write';

export type SampleKind = 'float' | 'stale' | 'histogram';

export interface SeriesSample {
  /** Unix ms. */
  readonly timestampMs: number;
  readonly kind: SampleKind;
  /** NaN unless the sample is a float. */
  readonly value: number;
}

/** A copy of a sample, as a replica sent it. */
export interface SampleCopy extends SeriesSample {
  readonly replica: string;
  /** Log time of its record, Unix ms. */
  readonly appendedMs: number;
  /** Offset of its record in `samples`. */
  readonly offset: number;
}

/** A sample that dedup emitted. */
export interface SampleOutput extends SeriesSample {
  /** Null for unpaired series. */
  readonly replica: string | null;
  readonly epoch: number | null;
  /** The offsets of its record in `deduped` and of the source record in `samples`. */
  readonly offset: number;
  readonly sourceOffset: number;
  /** Whether its record has the header `fill`, so that it did not pass on arrival. */
  readonly filled: boolean;
  /** Absent if it passed on arrival, or if its record has no reason that is known. */
  readonly reason: MergeReason | undefined;
  /** Whether its record is marked as out of order. */
  readonly outOfOrder: boolean;
}

/** Returns a series' samples sorted by timestamp. Native histograms keep only their timestamp. */
export function samplesOf({ samples, histogramTimestampsMs }: DecodedSeries): readonly SeriesSample[] {
  const floats = samples.map(({ timestampMs, value, stale }): SeriesSample => {
    return { timestampMs, value, kind: stale ? 'stale' : 'float' };
  });
  const histograms = histogramTimestampsMs.map((timestampMs): SeriesSample => {
    return { timestampMs, value: NaN, kind: 'histogram' };
  });
  return [...floats, ...histograms].toSorted((a, b) => a.timestampMs - b.timestampMs);
}

/** Formats floats like Prometheus does, and names the other kinds. */
export function formatValue({ kind, value }: SeriesSample): string {
  if (kind === 'stale') return 'stale marker';
  if (kind === 'histogram') return 'histogram';
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : `${value < 0 ? '-' : '+'}Inf`;
}

const MAX_SERIES = 1000;

/** Collects the samples of the matching series. Once a second series matches, only the names are kept. */
export class FoundSeries {
  readonly #matchers: Matchers;
  readonly #names = new Set<string>();
  #copies: SampleCopy[] = [];
  #outputs: SampleOutput[] = [];

  constructor(matchers: Matchers) {
    this.#matchers = matchers;
  }

  /** The selectors of up to {@link MAX_SERIES} matching series. */
  get names(): readonly string[] {
    return [...this.#names].toSorted();
  }

  /** The samples that replicas sent, in log order. */
  get copies(): readonly SampleCopy[] {
    return this.#copies;
  }

  /** The samples that dedup emitted, in log order. */
  get outputs(): readonly SampleOutput[] {
    return this.#outputs;
  }

  isMatch({ labels }: DecodedSeries): boolean {
    return matches(this.#matchers, labels);
  }

  /** The series must not include the replica label. */
  addCopies(series: DecodedSeries, copies: readonly SampleCopy[]): void {
    if (copies.length > 0 && this.#registerIfUnique(series)) this.#copies.push(...copies);
  }

  /**
   * Adds emitted samples. `isShown` says whether any of them is in the window. Samples outside it can explain a
   * dropped copy, so they are kept if the series is already known. Copies must therefore be added first.
   */
  addOutputs(series: DecodedSeries, outputs: readonly SampleOutput[], isShown: boolean): void {
    const isKnown = this.#names.size === 1 && this.#names.has(formatSeries(series.labels));
    if (isShown ? this.#registerIfUnique(series) : isKnown) this.#outputs.push(...outputs);
  }

  #registerIfUnique(series: DecodedSeries): boolean {
    if (this.#names.size < MAX_SERIES) this.#names.add(formatSeries(series.labels));
    if (this.#names.size <= 1) return true;
    this.#copies = [];
    this.#outputs = [];
    return false;
  }
}
