import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import { FingerprintMap } from './fingerprint-map.ts';

/** A set of series, which makes no object or string for a member. */
export class SeriesSet {
  readonly #members: FingerprintMap;

  constructor(series: readonly { readonly labels: readonly Label[] }[]) {
    this.#members = new FingerprintMap(series.length);
    for (const { labels } of series) this.add(labels);
  }

  get size(): number {
    return this.#members.size;
  }

  add(labels: readonly Label[]): void {
    const { high, low } = fingerprintOf(labels);
    this.#members.set(high, low, 0);
  }

  has(labels: readonly Label[]): boolean {
    const { high, low } = fingerprintOf(labels);
    return this.#members.get(high, low) !== undefined;
  }
}
