import { type FloatHistogram } from '@tandem/prometheus/histogram';

/**
 * Float samples of one series in ascending order of time, in buffers that are used again: valid until the next reading.
 * Stale markers are not among them.
 */
export interface Samples {
  length: number;
  /** Unix ms. */
  times: Float64Array;
  values: Float64Array;
}

/** A native histogram of a series. */
export interface HistogramPoint {
  /** Unix ms. */
  readonly timeMs: number;
  readonly histogram: FloatHistogram;
}

/** The same for native histograms: the first `length` of the points. */
export interface HistogramSamples {
  length: number;
  readonly points: HistogramPoint[];
}

/** Empty buffers. */
export function createSamples(): Samples {
  return { length: 0, times: new Float64Array(64), values: new Float64Array(64) };
}

/** Makes room for so many more samples. */
export function reserve(samples: Samples, more: number): void {
  if (samples.length + more <= samples.times.length) return;
  const size = Math.max(samples.length + more, samples.times.length * 2);
  const [times, values] = [new Float64Array(size), new Float64Array(size)];
  times.set(samples.times);
  values.set(samples.values);
  samples.times = times;
  samples.values = values;
}
