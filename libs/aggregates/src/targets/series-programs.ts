// What each raw series contributes to its aggregate at an evaluation.
import { emptyLike, histogramIncrease } from '@tandem/prometheus/histogram';
import { LOOKBACK_MS } from '@tandem/rules/groups';
import { compileInstantSelector, type SeriesProgram } from '@tandem/rules/planning';

const ANY_SERIES = compileInstantSelector({ kind: 'selector', span: { from: 0, to: 0 }, matchers: [] });

/** A counter's previous sample may be a lookback older than the first one of an interval. */
function resuming(intervalMs: number, evaluate: SeriesProgram['evaluate']): SeriesProgram {
  return { ...ANY_SERIES, rangeMs: intervalMs + LOOKBACK_MS, resumesAfterMs: intervalMs, evaluate };
}

/** Yields what a counter has grown since the last evaluation. As in `rate`, its first sample is no growth. */
export function counterGrowth(intervalMs: number): SeriesProgram {
  return resuming(intervalMs, ({ floats: { length, times, values }, countedMs = 0 }) => {
    let growth = 0;
    let previous: number | undefined;
    for (let index = 0; index < length; index++) {
      const value = values[index] ?? NaN;
      if (!Number.isFinite(value)) continue;
      if (previous !== undefined && (times[index] ?? 0) > countedMs)
        growth += value < previous ? value : value - previous;
      previous = value;
    }
    return previous === undefined ? undefined : growth;
  });
}

/** The same for a native histogram. One that says it is a gauge yields its present value, with that hint. */
export function histogramGrowth(intervalMs: number): SeriesProgram {
  return resuming(intervalMs, ({ histograms: { length, points }, countedMs = 0, ended }) => {
    const last = points[length - 1]?.histogram;
    if (last === undefined || last.resetHint === 'gauge') return ended ? undefined : last;
    const all = points.slice(0, length);
    const first = all.findLastIndex(({ timeMs }) => timeMs <= countedMs);
    const histograms = all.slice(Math.max(0, first)).map(({ histogram }) => histogram);
    const growth = histogramIncrease(histograms, true);
    return typeof growth === 'object' ? { ...growth, resetHint: 'unknown' } : emptyLike(last);
  });
}

export const GAUGE_VALUE: SeriesProgram = {
  ...ANY_SERIES,
  evaluate: (...input) => {
    const value = ANY_SERIES.evaluate(...input);
    return typeof value === 'object' ? undefined : value;
  },
};

export const PRESENT: SeriesProgram = { ...ANY_SERIES, evaluate: ({ ended }) => (ended ? undefined : 1) };

/** A process that crashes in a loop restarts less often than this within a lookback. */
const FALLS = 5;

/** Yields 1 for a series that keeps falling, which a counter does not do. */
export const KEEPS_FALLING: SeriesProgram = {
  ...ANY_SERIES,
  evaluate: ({ floats: { length, values } }) => {
    let falls = 0;
    for (let index = 1; index < length; index++) if ((values[index] ?? NaN) < (values[index - 1] ?? NaN)) falls++;
    return falls >= FALLS ? 1 : undefined;
  },
};
