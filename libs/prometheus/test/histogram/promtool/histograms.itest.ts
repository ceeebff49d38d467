import { beforeAll, describe, expect, test } from '@jest/globals';
import { askPromtool, digest, promtool3, type PromtoolQuestion } from '@tandem/testing';
import { peerAnswers } from '@tandem/testing/suites';
import * as fc from 'fast-check';

import {
  add,
  averageHistograms,
  compact,
  divide,
  multiply,
  subtract,
  sumHistograms,
} from '../../../src/histogram/arithmetic.ts';
import { bucketFraction, bucketQuantile } from '../../../src/histogram/classic-buckets.ts';
import type { FloatHistogram, Incompatible } from '../../../src/histogram/float-histogram.ts';
import { histogramIncrease } from '../../../src/histogram/increase.ts';
import {
  histogramAverage,
  histogramDeviation,
  histogramFraction,
  histogramQuantile,
  histogramVariance,
} from '../../../src/histogram/statistics.ts';
import { formatHistogram, parseHistogram, parseNumber } from './histogram-literal.ts';
import { randomSeries } from './random-histograms.ts';

/** promtool cannot handle many more cases in one run. */
const CASES = 120;
const MINUTES = 6;
const SEED = 20;

type Result = FloatHistogram | Incompatible | number | undefined;
type Series = readonly FloatHistogram[];

/** Accumulates per-minute observations into a counter that resets every fourth minute. */
function counterOf(observed: Series): FloatHistogram[] {
  let last: FloatHistogram | undefined;
  return observed.map((histogram, minute) => {
    const next = last === undefined || minute % 4 === 3 ? histogram : add(last, histogram);
    if (next === 'incompatible') throw new Error('a series has buckets of both kinds');
    last = next;
    return next;
  });
}

/** Extrapolates to a range that starts a minute before the first sample. A counter is not extrapolated below 0. */
function extrapolated(series: Series, isCounter: boolean): Result {
  const grown = histogramIncrease(series, isCounter);
  if (grown === undefined || grown === 'incompatible') return grown;
  const seenS = (series.length - 1) * 60;
  const toZeroS = isCounter && grown.count > 0 ? (seenS * (series[0]?.count ?? 0)) / grown.count : 60;
  return multiply(grown, (seenS + Math.min(60, toZeroS)) / seenS);
}

function perSecond(increase: Result, seconds: number): Result {
  return typeof increase === 'object' ? divide(increase, seconds) : increase;
}

const last = (series: Series): FloatHistogram => {
  const histogram = series.at(-1);
  if (histogram === undefined) throw new Error('a series is empty');
  return histogram;
};

/** Our equivalent of each expression. `g` is a gauge, `c` is its accumulated counter and `h` is its last sample. */
const EXPRESSIONS: Readonly<Record<string, (gauge: Series, counter: Series) => Result>> = {
  'histogram_quantile(0, h)': (gauge) => histogramQuantile(0, last(gauge)),
  'histogram_quantile(0.2, h)': (gauge) => histogramQuantile(0.2, last(gauge)),
  'histogram_quantile(0.5, h)': (gauge) => histogramQuantile(0.5, last(gauge)),
  'histogram_quantile(0.93, h)': (gauge) => histogramQuantile(0.93, last(gauge)),
  'histogram_quantile(1, h)': (gauge) => histogramQuantile(1, last(gauge)),
  'histogram_fraction(-Inf, 0.7, h)': (gauge) => histogramFraction(-Infinity, 0.7, last(gauge)),
  'histogram_fraction(-1.5, 3, h)': (gauge) => histogramFraction(-1.5, 3, last(gauge)),
  'histogram_fraction(0, +Inf, h)': (gauge) => histogramFraction(0, Infinity, last(gauge)),
  'histogram_avg(g)': (gauge) => histogramAverage(last(gauge)),
  'histogram_stdvar(g)': (gauge) => histogramVariance(last(gauge)),
  'histogram_stddev(g)': (gauge) => histogramDeviation(last(gauge)),
  'g * 2.5': (gauge) => multiply(last(gauge), 2.5),
  'g / -4': (gauge) => divide(last(gauge), -4),
  'g / 0': (gauge) => divide(last(gauge), 0),
  'c + g': (gauge, counter) => add(last(counter), last(gauge)),
  'c - g': (gauge, counter) => subtract(last(counter), last(gauge)),
  'sum_over_time(g[6m])': (gauge) => sumHistograms(gauge),
  'avg_over_time(g[6m])': (gauge) => averageHistograms(gauge),
  'delta(g[6m])': (gauge) => extrapolated(gauge, false),
  'idelta(g[6m])': (gauge) => histogramIncrease(gauge.slice(-2), false),
  'increase(c[6m])': (_, counter) => extrapolated(counter, true),
  'rate(c[6m])': (_, counter) => perSecond(extrapolated(counter, true), 360),
  'irate(c[6m])': (_, counter) => perSecond(histogramIncrease(counter.slice(-2), true), 60),
};

/** For a fraction, Prometheus 3.15 lets any custom bucket around 0 start there. 3.17 and Tandem do so only for the first. */
function differsByVersion(expression: string, { customBounds }: FloatHistogram): boolean {
  return expression.startsWith('histogram_fraction') && customBounds.some((bound) => bound <= 0);
}

/** Indexes the results by their `case` label. */
function readCases(text: string): Map<number, FloatHistogram | number> {
  const results = new Map<number, FloatHistogram | number>();
  for (const [, name, histogram, number = ''] of text.matchAll(/\{case="(\d+)"\} (?:(\{\{.*?\}\})|([^,\s]+))/g)) {
    results.set(Number(name), histogram === undefined ? parseNumber(number) : parseHistogram(histogram));
  }
  return results;
}

function numbersOf(result: Result): number[] {
  if (result === undefined || result === 'incompatible') return [];
  if (typeof result === 'number') return [result];
  const { schema, zeroThreshold, zeroCount, count, sum, customBounds, positive, negative, resetHint } = compact(result);
  const sides = [...positive.indexes, ...positive.counts, ...negative.indexes, ...negative.counts];
  return [schema, zeroThreshold, zeroCount, count, sum, Number(resetHint === 'gauge'), ...customBounds, ...sides];
}

function areClose(ours: Result, theirs: Result): boolean {
  const left = numbersOf(ours);
  const right = numbersOf(theirs);
  const isClose = (a: number, b = NaN): boolean => Object.is(a, b) || a === b || Math.abs(a - b) <= 1e-12 * Math.abs(b);
  return left.length === right.length && left.every((value, position) => isClose(value, right[position]));
}

const promtool = await peerAnswers(import.meta.url, promtool3);

/** Runs promtool once for all expressions, and returns each one's results. */
async function evaluateAll({ expressions, ...data }: PromtoolQuestion): Promise<ReadonlyMap<string, string>> {
  const results = promtool.isLive ? await askPromtool({ expressions, ...data }) : undefined;
  const answers = new Map<string, string>();
  const samples = digest(data);
  for (const expression of expressions) {
    answers.set(expression, await promtool.ask([expression, samples], () => results?.get(expression) ?? ''));
  }
  return answers;
}

const gauges = await fc.sample(randomSeries(MINUTES), { numRuns: CASES, seed: SEED });

describe('native histograms match promtool', () => {
  const counters = gauges.map(counterOf);
  let answers: ReadonlyMap<string, string>;

  beforeAll(async () => {
    const asGauge = (histogram: FloatHistogram): FloatHistogram => ({ ...histogram, resetHint: 'gauge' });
    const alone = '_ '.repeat(MINUTES - 1);
    const series = Object.fromEntries([
      ...gauges.map((all, name) => [`h{case="${name}"}`, alone + formatHistogram(last(all))] as const),
      ...gauges.map((all, name) => [`g{case="${name}"}`, all.map(asGauge).map(formatHistogram).join(' ')] as const),
      ...counters.map((all, name) => [`c{case="${name}"}`, all.map(formatHistogram).join(' ')] as const),
    ]);
    answers = await evaluateAll({ series, at: `${MINUTES - 1}m`, expressions: Object.keys(EXPRESSIONS) });
  });

  test.each(Object.entries(EXPRESSIONS))('%s', (expression, evaluate) => {
    const theirs = readCases(answers.get(expression) ?? '');
    const different = gauges.flatMap((gauge, name) => {
      if (differsByVersion(expression, last(gauge))) return [];
      const marked = gauge.map((histogram) => ({ ...histogram, resetHint: 'gauge' as const }));
      const ours = evaluate(marked, counters[name] ?? []);
      return areClose(ours, theirs.get(name)) ? [] : [{ name, ours, theirs: theirs.get(name) }];
    });
    expect(theirs.size).toBe(CASES);
    expect(different.slice(0, 3)).toEqual([]);
  });
});

describe('classic buckets match promtool', () => {
  const counts = fc.array(fc.nat(9), { minLength: 5, maxLength: 5 });
  const bounds = fc.constantFrom([-1, 0, 1, 2.5, Infinity], [0.1, 1, 2, 8, Infinity], [-3, -2, -1, 0, Infinity]);

  test('quantiles and fractions', async () => {
    const drawn = await fc.sample(fc.tuple(bounds, counts), { numRuns: CASES, seed: SEED });
    const cases = drawn.map(([uppers, observed]) => {
      // Some counts decrease, as happens when buckets are not scraped together.
      return uppers.map((upperBound, position) => ({ upperBound, count: position * 4 + (observed[position] ?? 0) }));
    });
    const series = Object.fromEntries(
      cases.flatMap((buckets, name) =>
        buckets.map(({ upperBound, count }) => {
          const le = upperBound === Infinity ? '+Inf' : String(upperBound);
          return [`b{case="${name}",le="${le}"}`, String(count)] as const;
        }),
      ),
    );
    const quantile = 'histogram_quantile(0.7, b)';
    const fraction = 'histogram_fraction(-0.5, 1.5, b)';
    const answers = await evaluateAll({ series, at: '0m', expressions: [quantile, fraction] });
    const quantiles = readCases(answers.get(quantile) ?? '');
    const fractions = readCases(answers.get(fraction) ?? '');
    const different = cases.filter(
      (buckets, name) =>
        !areClose(bucketQuantile(0.7, buckets), quantiles.get(name)) ||
        !areClose(bucketFraction(-0.5, 1.5, buckets), fractions.get(name)),
    );
    expect([quantiles.size, fractions.size]).toEqual([CASES, CASES]);
    expect(different).toEqual([]);
  });
});
