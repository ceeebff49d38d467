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

/** Up to this many series, comparing each with all others is quicker than allocating a set. */
const FEW = 64;
const highs = new Int32Array(FEW);
const lows = new Int32Array(FEW);

/** Whether two of the series have the same labels. */
export function hasRepeats(series: readonly { readonly labels: readonly Label[] }[]): boolean {
  if (series.length < 2) return false;
  if (series.length > FEW) return new SeriesSet(series).size < series.length;
  let seen = 0;
  for (const { labels } of series) {
    const { high, low } = fingerprintOf(labels);
    for (let at = 0; at < seen; at++) if (lows[at] === low && highs[at] === high) return true;
    highs[seen] = high;
    lows[seen++] = low;
  }
  return false;
}
