import { LOOKBACK_MS, type SeriesProgram } from '../plan/series-program.ts';
import { type Samples } from '../window/samples.ts';
import { type AggregationWindow } from './stream-aggregation.ts';

/** What is computed of one series, whichever that is. */
export type WindowProgram = Pick<SeriesProgram, 'rangeMs' | 'heardForMs' | 'samplesOf' | 'evaluate'>;

/** How a counter grows. */
export interface Growth {
  /** Whether the first sample of a series counts in full: the counter began at 0. */
  readonly fromZero: boolean;
  /** Whether it has grown by 0 while nothing comes, until it is stale. */
  readonly untilStale: boolean;
}

/** Each sample of the window by itself; `untilStale`: a 0 while nothing comes. */
export function eachSample(window: AggregationWindow, { untilStale = false } = {}): WindowProgram {
  const { intervalMs, stalenessIntervalMs } = window;
  return {
    rangeMs: untilStale ? stalenessIntervalMs : intervalMs,
    samplesOf: ({ floats }, { toMs }) => {
      keepCounting(floats, window);
      const isKnown = floats.length > 0;
      dropUpTo(floats, toMs - intervalMs);
      if (!isKnown || floats.length > 0 || !untilStale) return floats;
      floats.length = 1;
      floats.times[0] = toMs;
      floats.values[0] = 0;
      return floats;
    },
    evaluate: () => undefined,
  };
}

/** 1 where the series has a sample in the window, or before it as long as it is known. */
export function isThere(window: AggregationWindow, { untilStale = false } = {}): WindowProgram {
  return {
    rangeMs: untilStale ? window.stalenessIntervalMs : window.intervalMs,
    evaluate: ({ floats }) => {
      keepCounting(floats, window);
      return floats.length > 0 ? 1 : undefined;
    },
  };
}

/** By how much a counter has grown in the window, since the last sample before it. One that fell began again at 0. */
export function growth(window: AggregationWindow, { fromZero, untilStale }: Growth): WindowProgram {
  const { intervalMs, stalenessIntervalMs, ignoreFirstSampleIntervalMs: ignoredMs } = window;
  return {
    rangeMs: intervalMs + stalenessIntervalMs,
    heardForMs: fromZero && ignoredMs > 0 ? intervalMs + ignoredMs + LOOKBACK_MS : 0,
    evaluate: ({ floats, heardSinceMs }, { toMs }) => {
      keepCounting(floats, window);
      const first = firstAfter(floats, toMs - intervalMs);
      if (first === floats.length) {
        return untilStale && newestMs(floats) > toMs - stalenessIntervalMs ? 0 : undefined;
      }
      const grown = grownFrom(floats, Math.max(0, first - 1));
      if (first > 0 || !fromZero) return grown;
      const [value = 0] = floats.values;
      const [timeMs = 0] = floats.times;
      return ignoredMs === 0 || timeMs >= heardSinceMs + ignoredMs ? value + grown : grown;
    },
  };
}

/** The growth of a counter per second, from sample to sample; nothing where there is but one. */
export function growthPerSecond(window: AggregationWindow): WindowProgram {
  const { intervalMs, stalenessIntervalMs } = window;
  return {
    rangeMs: intervalMs + stalenessIntervalMs,
    evaluate: ({ floats }, { toMs }) => {
      keepCounting(floats, window);
      const first = firstAfter(floats, toMs - intervalMs);
      const from = Math.max(0, first - 1);
      const last = floats.length - 1;
      if (first > last || from === last) return undefined;
      return grownFrom(floats, from) / (((floats.times[last] ?? 0) - (floats.times[from] ?? 0)) / 1000);
    },
  };
}

/** Leaves the samples that count, in their place: no NaN, and one in each interval of deduplication. */
function keepCounting(samples: Samples, { dedupIntervalMs }: AggregationWindow): void {
  const { times, values } = samples;
  const intervalOf = (timeMs: number): number => (dedupIntervalMs > 0 ? Math.ceil(timeMs / dedupIntervalMs) : timeMs);
  let length = 0;
  for (let index = 0; index < samples.length; index++) {
    const [timeMs, value] = [times[index] ?? 0, values[index] ?? NaN];
    if (Number.isNaN(value)) continue;
    if (length > 0 && intervalOf(times[length - 1] ?? 0) === intervalOf(timeMs)) length--;
    times[length] = timeMs;
    values[length] = value;
    length++;
  }
  samples.length = length;
}

function dropUpTo(samples: Samples, timeMs: number): void {
  const first = firstAfter(samples, timeMs);
  samples.times.copyWithin(0, first, samples.length);
  samples.values.copyWithin(0, first, samples.length);
  samples.length -= first;
}

/** The place of the first sample after a time; behind the last one where there is none. */
function firstAfter({ length, times }: Samples, timeMs: number): number {
  let index = 0;
  while (index < length && (times[index] ?? 0) <= timeMs) index++;
  return index;
}

function newestMs({ length, times }: Samples): number {
  return times[length - 1] ?? -Infinity;
}

function grownFrom({ length, values }: Samples, from: number): number {
  let grown = 0;
  for (let index = from + 1; index < length; index++) {
    const [before, value] = [values[index - 1] ?? 0, values[index] ?? 0];
    grown += value >= before ? value - before : value;
  }
  return grown;
}
