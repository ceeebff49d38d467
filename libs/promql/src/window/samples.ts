import type { HistogramPoint } from './histogram-summary.ts';

/**
 * The float samples of one series in time order, without stale markers. The buffers are reused, so they are valid only
 * until the next read.
 */
export interface Samples {
  length: number;
  /** Unix ms. */
  times: Float64Array;
  values: Float64Array;
}

/** A reusable buffer of native histograms. Only the first `length` points are valid. */
export interface HistogramSamples {
  length: number;
  readonly points: HistogramPoint[];
}

export function createSamples(): Samples {
  return { length: 0, times: new Float64Array(64), values: new Float64Array(64) };
}

/** A reusable buffer for the samples of one series in a range. */
export interface WindowSamples {
  readonly floats: Samples;
  readonly histograms: HistogramSamples;
  /** Whether the newest entry in the range is a stale marker. */
  ended: boolean;
  /** The time since which the tenant has been continuously active, Unix ms. */
  activeSinceMs: number;
}

export function createWindow(): WindowSamples {
  return { floats: createSamples(), histograms: { length: 0, points: [] }, ended: false, activeSinceMs: Infinity };
}

export function clearWindow(window: WindowSamples): void {
  window.floats.length = 0;
  window.histograms.length = 0;
  window.ended = false;
}

/** Grows the buffers to fit `more` additional samples. */
export function reserve(samples: Samples, more: number): void {
  if (samples.length + more <= samples.times.length) return;
  const size = Math.max(samples.length + more, samples.times.length * 2);
  samples.times = copiedInto(new Float64Array(size), samples.times);
  samples.values = copiedInto(new Float64Array(size), samples.values);
}

/** A left-open time range (from, to] in Unix ms, as in Prometheus 3. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Copies an array to the start of a larger one, and returns that. */
export function copiedInto<Numbers extends { set(from: Numbers): void }>(larger: Numbers, numbers: Numbers): Numbers {
  larger.set(numbers);
  return larger;
}
