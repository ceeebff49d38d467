import type { FloatHistogram } from '@tandem/prometheus/histogram';
import { isFarAhead, type Label } from '@tandem/prometheus/series';

export type SampleValue = number | FloatHistogram | 'stale';

interface FutureSample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: SampleValue;
}

const NONE: readonly FutureSample[] = [];
const BYTES = { future: 80, histogram: 500, bucket: 16 };

/**
 * A series with its newest sample, which does not depend on the order in which samples are added. Those from the future
 * are held back until their time, as in Prometheus.
 */
export class HeldSeries {
  readonly metric: string;
  /** The labels sorted by name, without the metric name. */
  readonly labels: readonly Label[];
  /** The memory that has been counted for it, and the part of that which is for its samples. */
  bytes: number;
  #sampleBytes = 0;
  #timeMs = -Infinity;
  /** A field that only ever holds numbers is changed in place, so that a new sample leaves no garbage. */
  #float = NaN;
  #other: Exclude<SampleValue, number> | undefined;
  /** Oldest first. */
  #future = NONE;

  constructor(metric: string, labels: readonly Label[], bytes: number) {
    this.metric = metric;
    this.labels = labels;
    this.bytes = bytes;
  }

  /** The time of the newest sample that was not in the future at the last {@link advance}, Unix ms. */
  get timeMs(): number {
    return this.#timeMs;
  }

  get value(): SampleValue {
    return this.#other ?? this.#float;
  }

  /** The time of the last sample, including future ones. */
  get lastMs(): number {
    return this.#future.at(-1)?.timeMs ?? this.#timeMs;
  }

  /** Adds a sample, and returns by how much {@link bytes} has grown. */
  add(timeMs: number, value: SampleValue, nowMs: number): number {
    this.advance(nowMs);
    if (timeMs <= nowMs) this.#keepIfNewer(timeMs, value);
    else if (!this.#future.some((sample) => sample.timeMs === timeMs))
      this.#future = [...this.#future, { timeMs, value }].sort((a, b) => a.timeMs - b.timeMs);
    let sampleBytes = bytesOf(this.#other);
    for (const sample of this.#future) sampleBytes += BYTES.future + bytesOf(sample.value);
    const growth = sampleBytes - this.#sampleBytes;
    this.#sampleBytes = sampleBytes;
    this.bytes += growth;
    return growth;
  }

  /** Takes up the future samples whose time has come. */
  advance(nowMs: number): void {
    // It was taken for the newest by a clock that was ahead.
    if (isFarAhead(this.#timeMs, nowMs)) this.#timeMs = -Infinity;
    if (this.#future.length === 0) return;
    for (const { timeMs, value } of this.#future) if (timeMs <= nowMs) this.#keepIfNewer(timeMs, value);
    this.#future = this.#future.filter(({ timeMs }) => timeMs > nowMs);
  }

  forgetFuture(nowMs: number): void {
    this.advance(nowMs);
    this.#future = NONE;
  }

  #keepIfNewer(timeMs: number, value: SampleValue): void {
    if (timeMs <= this.#timeMs) return;
    this.#timeMs = timeMs;
    this.#other = typeof value === 'number' ? undefined : value;
    if (typeof value === 'number') this.#float = value;
  }
}

function bytesOf(value: SampleValue | undefined): number {
  if (typeof value !== 'object') return 0;
  const buckets = value.positive.counts.length + value.negative.counts.length + value.customBounds.length;
  return BYTES.histogram + buckets * BYTES.bucket;
}
