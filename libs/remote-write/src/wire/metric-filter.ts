import { fingerprintOf } from '@tandem/prometheus/series';

/** It must match `wasm/metric-filter.as`. With 500 names, one other name in 66 passes too. */
const BITS = 0x8000;

/**
 * The metric names that a walk wants. It may pass over the series of other metrics, at a fraction of their cost.
 * It has one bit for each name's hash, so it lets a few other names through.
 */
export class MetricFilter {
  readonly bits = new Uint8Array(BITS / 8);

  constructor(metrics: Iterable<string>) {
    for (const value of metrics) {
      const bit = (fingerprintOf([{ name: '__name__', value }]).low >>> 0) % BITS;
      this.bits[bit >> 3] = (this.bits[bit >> 3] ?? 0) | (1 << (bit % 8));
    }
  }
}
