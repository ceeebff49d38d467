// What a user can ask a store. Times are seconds since the play began.
import type { Stored } from './play.ts';

const LOOKBACK = 300;

export function named(samples: readonly Stored[], name: string): readonly Stored[] {
  return samples.filter(({ labels }) => labels['__name__'] === name);
}

/** An instant query. A live one is asked at that time, and finds only what has arrived by then. */
export function instant(samples: readonly Stored[], at: number, when: 'live' | 'afterwards'): readonly Stored[] {
  const newest = new Map<string, Stored>();
  for (const sample of samples) {
    const isVisible = sample.at <= at && sample.at > at - LOOKBACK && (when === 'afterwards' || sample.arrivedAt <= at);
    if (isVisible && sample.at > (newest.get(sample.series)?.at ?? -Infinity)) newest.set(sample.series, sample);
  }
  return [...newest.values()].filter(({ value }) => value !== 'stale');
}

/** Returns the widest distance between two neighbouring values of any series. */
export function widestGap(samples: readonly Stored[]): number {
  const last = new Map<string, number>();
  let widest = 0;
  for (const { series, at } of samples.filter(({ value }) => value !== 'stale')) {
    widest = Math.max(widest, at - (last.get(series) ?? at));
    last.set(series, at);
  }
  return widest;
}

export function secondsBetween(from: number, until: number): readonly number[] {
  return Array.from({ length: until - from }, (_, n) => from + n);
}
