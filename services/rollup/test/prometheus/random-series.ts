import { add, CUSTOM_BUCKETS, emptyLike, type FloatHistogram } from '@tandem/prometheus/histogram';
import type { TestSample } from '@tandem/rules/test/prometheus/series';
import type { Random } from '@tandem/testing';

import { MINUTE, START_MS } from '../pipeline.ts';

/** Returns a series' next value. */
export type Values = () => TestSample['value'];

/** Scrapes values until a time, with late starts, early ends, jitter, and gaps that may begin with a stale marker. */
export function scrape(random: Random, next: Values, endMs: number): readonly TestSample[] {
  const intervalMs = random.pick([1, 2, 3]) * MINUTE;
  const share = (): number => Math.floor((random.next() * (endMs - START_MS)) / 2 / intervalMs) * intervalMs;
  const firstMs = START_MS + (random.chance(0.3) ? share() : 0);
  const lastMs = endMs - (random.chance(0.3) ? share() : 0);
  // Samples on whole minutes lie exactly on the ends of windows and parts.
  const [phaseMs, jitterMs] = random.chance(0.5) ? [0, 0] : [random.between(1, intervalMs - 100), 50];
  const samples: TestSample[] = [];
  for (let atMs = firstMs + intervalMs - phaseMs; atMs <= lastMs; atMs += intervalMs) {
    const timeMs = atMs + random.between(0, jitterMs);
    const isGap = random.chance(0.01);
    samples.push({ timeMs, value: isGap && random.chance(0.6) ? 'stale' : next() });
    if (isGap) atMs += random.pick([1, 4, 20, 70]) * intervalMs;
  }
  return samples;
}

/** @param unit 1 gives integers */
export function counter(random: Random, unit = 1): Values {
  const resetChance = random.pick([0, 0.005, 0.1]);
  let total = random.pick([0, 1000]);
  return () => {
    total = (random.chance(resetChance) ? 0 : total) + random.between(0, 9);
    return total * unit;
  };
}

/** @param oddities values that replace a few of its own */
export function gauge(random: Random, oddities: readonly number[] = []): Values {
  let value = 500;
  return () => {
    if (random.chance(0.7)) value += random.next() * 4 - 2;
    return oddities.length > 0 && random.chance(0.01) ? random.pick(oddities) : value;
  };
}

/** A counter histogram with resets. Its schema falls at any time, and rises at a reset. */
export function histogram(random: Random, customBounds: readonly number[] = []): Values {
  let counts = [0, 0, 0, 0];
  let schema = 2;
  return () => {
    if (random.chance(0.02)) {
      counts = [0, 0, 0, 0];
      schema = random.between(0, 2);
    } else if (random.chance(0.01)) schema = Math.max(0, schema - 1);
    if (random.chance(0.8)) counts = counts.map((count) => count + random.between(1, 5));
    const count = counts.reduce((sum, one) => sum + one);
    const finest: FloatHistogram = {
      schema: 2,
      customBounds,
      count,
      sum: count * 1.25,
      resetHint: 'unknown',
      zeroThreshold: 0,
      zeroCount: 0,
      positive: { indexes: [0, 1, 2, 3], counts },
      negative: { indexes: [], counts: [] },
    };
    if (customBounds.length > 0) return { ...finest, schema: CUSTOM_BUCKETS };
    const reduced = add(emptyLike({ ...finest, schema }), finest);
    return reduced === 'incompatible' ? finest : { ...reduced, resetHint: 'unknown' };
  };
}

/** Changes between sources now and then. */
export function alternating(random: Random, sources: readonly Values[]): Values {
  let current = random.pick(sources);
  return () => {
    if (random.chance(0.02)) current = random.pick(sources);
    return current();
  };
}
