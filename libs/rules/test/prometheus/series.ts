import { CUSTOM_BUCKETS, type FloatHistogram, toMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import type { SeriesInput } from '@tandem/remote-write';

export interface TestSample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: number | 'stale' | FloatHistogram;
}

export interface TestSeries {
  readonly labels: readonly Label[];
  readonly samples: readonly TestSample[];
}

export function toSeriesInput({ labels, samples }: TestSeries): SeriesInput {
  return {
    labels,
    samples: samples.flatMap(({ timeMs: timestampMs, value }) => {
      if (typeof value === 'object') return [];
      return [value === 'stale' ? { timestampMs, value: 0, stale: true } : { timestampMs, value }];
    }),
    histograms: samples.flatMap(({ timeMs: timestampMs, value }) =>
      typeof value === 'object' ? [{ timestampMs, message: toMessage(value) }] : [],
    ),
  };
}

/** Splits a series wherever it changes between floats and histograms, because a message lists them apart. */
export function runsOf({ labels, samples }: TestSeries): readonly TestSeries[] {
  const runs: TestSample[][] = [];
  for (const sample of samples) {
    const run = runs.at(-1);
    if (run !== undefined && isHistogram(run[0]) === isHistogram(sample)) run.push(sample);
    else runs.push([sample]);
  }
  return runs.map((run) => ({ labels, samples: run }));
}

function isHistogram(sample: TestSample | undefined): boolean {
  return typeof sample?.value === 'object';
}

/** Returns a seeded generator of numbers in [0, 1). */
export function randomOf(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/**
 * Generates realistic counters with resets, gauges and both kinds of histograms, including late starts, gaps, stale markers and
 * scrape jitter.
 */
export function makeSeries(seed: number, endMs: number): readonly TestSeries[] {
  const random = randomOf(seed);
  const series: TestSeries[] = [];
  for (const job of ['api', 'db']) {
    for (let instance = 0; instance < 3; instance++) {
      const target = [
        { name: 'job', value: job },
        { name: 'instance', value: `${job}-${instance}` },
        { name: 'seed', value: String(seed) },
      ];
      for (const metric of ['requests_total', 'errors_total']) {
        series.push({ labels: named(metric, target), samples: counter(random, endMs) });
      }
      series.push({ labels: named('temperature', target), samples: gauge(random, endMs) });
      const buckets = counter(random, endMs);
      for (const [share, le] of [0.2, 0.7, 0.9, 1].map((fraction, index) => [
        fraction,
        ['0.1', '0.5', '2.5', '+Inf'][index],
      ])) {
        const samples = buckets.map(({ timeMs, value }) => ({ timeMs, value: scaled(value, Number(share)) }));
        series.push({ labels: [...named('latency_bucket', target), { name: 'le', value: String(le) }], samples });
      }
      if (instance === 2) continue;
      series.push({ labels: named('sent_bytes', target), samples: counter(random, endMs) });
      // With the odd seeds, the instances of one job have layouts that do not add up.
      const isCustom = job === 'db' && (seed % 2 === 0 || instance === 0);
      const samples = buckets.map(({ timeMs, value }) => ({ timeMs, value: toHistogram(value, isCustom, instance) }));
      series.push({ labels: named('latency', target), samples });
    }
  }
  return series;
}

/** Spreads a counter over buckets on both sides of 0. */
function toHistogram(total: TestSample['value'], isCustom: boolean, schema: number): TestSample['value'] {
  if (typeof total !== 'number') return total;
  const counts = [total + 1, 2 * total + 1, 3 + Math.floor(total / 4), 1 + Math.floor(total / 2)];
  const count = counts.reduce((sum, one) => sum + one);
  const positive = { indexes: [0, 1, 2, 3], counts };
  const common = { count, sum: count * 1.25, resetHint: 'unknown', positive, zeroThreshold: 0, zeroCount: 0 } as const;
  if (isCustom)
    return { ...common, schema: CUSTOM_BUCKETS, customBounds: [0.5, 1, 4], negative: { indexes: [], counts: [] } };
  const negative = { indexes: [1], counts: [total + 2] };
  return { ...common, schema, customBounds: [], count: count + total + 7, zeroThreshold: 0.25, zeroCount: 5, negative };
}

function named(metric: string, labels: readonly Label[]): readonly Label[] {
  return [{ name: '__name__', value: metric }, ...labels];
}

function scaled(value: TestSample['value'], share: number): TestSample['value'] {
  return typeof value === 'number' ? Math.floor(value * share) : value;
}

/** Generates scrape times up to `endMs`, with some scrapes missing. */
function timesOf(random: () => number, endMs: number): readonly number[] {
  const intervalMs = random() < 0.5 ? 15_000 : 30_000;
  const offsetMs = Math.floor(random() * intervalMs);
  const from = random() < 0.2 ? 0.5 : 0;
  const count = Math.floor(1_200_000 / intervalMs);
  const gapRate = random() < 0.3 ? 0.15 : 0.01;
  return Array.from({ length: count }, (_, index) => index)
    .filter((index) => index >= from * count && random() > gapRate)
    .map((index) => endMs - (count - index) * intervalMs + offsetMs + Math.floor(random() * 20));
}

function counter(random: () => number, endMs: number): readonly TestSample[] {
  const resetRate = random() < 0.4 ? 0.05 : 0;
  let total = random() < 0.5 ? 0 : Math.floor(random() * 1000);
  return ended(
    random,
    timesOf(random, endMs).map((timeMs) => {
      total = random() < resetRate ? Math.floor(random() * 5) : total + Math.floor(random() * 20);
      return { timeMs, value: total };
    }),
  );
}

function gauge(random: () => number, endMs: number): readonly TestSample[] {
  let value = random() * 50;
  return ended(
    random,
    timesOf(random, endMs).map((timeMs) => {
      value += random() * 4 - 2;
      return { timeMs, value: random() < 0.01 ? NaN : value };
    }),
  );
}

/** Ends some series early with a stale marker. */
function ended(random: () => number, samples: readonly TestSample[]): readonly TestSample[] {
  const last = random() < 0.2 ? Math.floor(samples.length * 0.8) : samples.length;
  return samples
    .map((sample, index) => (index === last ? { ...sample, value: 'stale' as const } : sample))
    .slice(0, last + 1);
}
