// Replicas scrape at different moments, so only samples of the same scrape have to be equal.
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import {
  commonPace,
  type ComparedSeries,
  type Copy,
  indexAt,
  runsThrough,
  type Span,
  stepsOf,
  widened,
  moment,
} from './copy.ts';

/** The store's samples, by what could be said of their values. */
export interface ValueCounts {
  equal: number;
  /** It lies between the reference's samples before and after it. */
  plausible: number;
  unchecked: number;
  different: number;
}

interface WrongValue {
  readonly atMs: number;
  readonly detail: string;
}

type Ruling = 'equal' | 'plausible' | 'unchecked' | { readonly detail: string };

/** VictoriaMetrics keeps about 12 significant digits. */
const ROUNDING = 1e-11;
const OF_THE_SCRAPER = /^(?:scrape_|ALERTS)/u;
/** Each replica reaches another process under such an address. */
export const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])(?::|$)/u;
const COUNTER = /_(?:total|count|bucket)$/u;
/** A gauge counts as constant, or a series as a counter, only with this many samples to show it. */
const MIN_SAMPLES = 10;

export function judgeValues(
  series: ComparedSeries,
  range: Span,
): { readonly counts: ValueCounts; readonly wrong: readonly WrongValue[] } {
  const counts = { equal: 0, plausible: 0, unchecked: 0, different: 0 };
  const wrong: WrongValue[] = [];
  for (const copy of series.stored) {
    const rule = rulingsFor(copy, series);
    for (const [at, atMs] of copy.timesMs.entries()) {
      if (atMs < range.fromMs || atMs > range.toMs) continue;
      const ruling = rule(atMs, copy.values[at] ?? NaN);
      counts[typeof ruling === 'string' ? ruling : 'different']++;
      if (typeof ruling !== 'string') wrong.push({ atMs, detail: ruling.detail });
    }
  }
  return { counts, wrong };
}

function rulingsFor(copy: Copy, { labels, references }: ComparedSeries): (atMs: number, value: number) => Ruling {
  const name = labelValue(labels, METRIC_NAME);
  const instance = labelValue(labels, 'instance');
  const mayBeRecorded = name.includes(':') || name.startsWith('ALERTS') || instance === '';
  const isPerReplica = mayBeRecorded || OF_THE_SCRAPER.test(name) || LOOPBACK.test(instance);
  const isCounter = COUNTER.test(name) || (copy.histograms?.size ?? 0) > 0;
  const isPredictable =
    !isPerReplica &&
    references.every((each) => (isCounter && grows(each) && grows(copy)) || (isConstant(each) && isConstant(copy)));
  // VictoriaMetrics also loses the last digits of small values that it stores beside huge ones.
  const floor =
    1e-17 * copy.values.reduce((most, value) => (Number.isFinite(value) ? Math.max(most, Math.abs(value)) : most), 0);
  const isClose = (a: number, b: number): boolean =>
    a === b || Math.abs(a - b) <= floor + ROUNDING * Math.min(Math.abs(a), Math.abs(b));

  return (atMs, value) => {
    const twins = references.flatMap(({ server, timesMs, values, histograms }) =>
      values
        .slice(indexAt(timesMs, atMs), indexAt(timesMs, atMs + 1))
        .map((own) => ({ server, value: own, histogram: histograms?.get(atMs) })),
    );
    if (twins.some((twin) => isClose(twin.value, value) && twin.histogram === copy.histograms?.get(atMs)))
      return 'equal';
    const [twin] = twins;
    // Replicas evaluate a rule at the same moments, each on its own scrapes. So one result does not refute another.
    if (twin !== undefined && (!mayBeRecorded || twins.length > 1)) {
      return {
        detail: isClose(twin.value, value)
          ? `another sum or other buckets than ${twin.server} has`
          : `${value} where ${twin.server} has ${twin.value}`,
      };
    }
    const near = references.flatMap((reference) => valuesAround(reference, atMs));
    if (near.length === 0) return 'unchecked';
    const low = Math.min(...near);
    const high = Math.max(...near);
    if ((value >= low && value <= high) || isClose(value, low) || isClose(value, high)) return 'plausible';
    const hasReset = references.some((reference) => stepsOf(valuesAround(reference, atMs)).some((step) => step < 0));
    if (!isPredictable || hasReset) return 'unchecked';
    return { detail: `${value} where ${low === high ? low : `${low} to ${high}`} is expected` };
  };
}

/** Takes two samples on each side, because a slow scrape reads its values later than its timestamp says. */
function valuesAround(copy: Copy, atMs: number): readonly number[] {
  const intervalMs = commonPace([copy], atMs)?.longestMs ?? 0;
  if (!runsThrough(copy.timesMs, widened(moment(atMs), intervalMs), 2 * intervalMs)) return [];
  const at = indexAt(copy.timesMs, atMs);
  return copy.values.slice(Math.max(0, at - 2), at + 2);
}

/** Some gauges have a counter's name. They fall about as often as they rise. */
function grows({ values }: Copy): boolean {
  const steps = stepsOf(values);
  return (
    values.length >= MIN_SAMPLES &&
    steps.filter((step) => step < 0).length * 10 <= steps.filter((step) => step > 0).length
  );
}

function isConstant({ values }: Copy): boolean {
  return values.length >= MIN_SAMPLES && values.every((value) => value === values[0]);
}
