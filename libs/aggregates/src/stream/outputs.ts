import { ALL_VALUES } from '@tandem/promql/aggregate';
import type { Samples } from '@tandem/promql/window';
import { LOOKBACK_MS } from '@tandem/rules/groups';
import type { LateSample, SeriesProgram } from '@tandem/rules/planning';

/** The timing options of an aggregation. */
export interface AggregationWindow {
  readonly intervalMs: number;
  /** Only a series' newest sample in each such interval counts. Zero disables this. */
  readonly dedupIntervalMs: number;
  /** The time for which a series and its outputs outlive its last sample. */
  readonly stalenessIntervalMs: number;
  /**
   * A counter's first sample counts only once its tenant has been active this long. Until then the counter may be old.
   */
  readonly ignoreFirstSampleIntervalMs: number;
  /** Whether cumulative outputs leave out the samples that come after their evaluation. */
  readonly ignoresOldSamples: boolean;
}

/** Expresses an output as a per-series program and an aggregation operator. */
export interface OutputPlan {
  /** Combines the results of a group's series. */
  readonly operator: string;
  readonly program: (window: AggregationWindow) => WindowProgram;
  /** Whether the output adds to its previous value. */
  readonly isCumulative: boolean;
  /** Returns what a late sample adds to a cumulative output, which would otherwise stay too low for good. */
  readonly lateValue?: (sample: LateSample, window: AggregationWindow) => number | undefined;
}

function output(operator: string, program: OutputPlan['program'], lateValue?: OutputPlan['lateValue']): OutputPlan {
  return { operator, program, isCumulative: lateValue !== undefined, ...(lateValue && { lateValue }) };
}

const lateSample: OutputPlan['lateValue'] = ({ timeMs, value, previous }, window) =>
  previous !== undefined && slotOf(previous.timeMs, window) === slotOf(timeMs, window) ? undefined : value;

/** As in vmagent, a counter that has been away for the staleness interval is a new one. */
const lateIncrease =
  (fromZero: boolean): OutputPlan['lateValue'] =>
  ({ timeMs, value, previous, evaluatedMs, activeSinceMs }, window) => {
    if (previous !== undefined && previous.countedMs > evaluatedMs - window.stalenessIntervalMs) {
      return value >= previous.value ? value - previous.value : value;
    }
    return fromZero && timeMs >= activeSinceMs + window.ignoreFirstSampleIntervalMs ? value : 0;
  };

const increasing =
  (fromZero: boolean, untilStale = false): OutputPlan['program'] =>
  (window) =>
    increase(window, { fromZero, untilStale });
const untilStale: OutputPlan['program'] = (window) => eachSample(window, { untilStale: true });

/** The outputs by VictoriaMetrics' names. Sample-based ones weigh every sample equally, regardless of its series. */
export const OUTPUTS = {
  avg: output('avg', eachSample),
  count_samples: output('count', eachSample),
  count_series: output('count', isPresent),
  histogram_bucket: output(ALL_VALUES, eachSample, lateSample),
  increase: output('sum', increasing(true)),
  increase_prometheus: output('sum', increasing(false)),
  last: output('last', eachSample),
  max: output('max', eachSample),
  min: output('min', eachSample),
  quantiles: output(ALL_VALUES, eachSample),
  rate_avg: output('avg', rate),
  rate_sum: output('sum', rate),
  stddev: output('stddev', eachSample),
  stdvar: output('stdvar', eachSample),
  sum_samples: output('sum', untilStale),
  sum_samples_total: output('sum', untilStale, lateSample),
  total: output('sum', increasing(true, true), lateIncrease(true)),
  total_prometheus: output('sum', increasing(false, true), lateIncrease(false)),
  unique_samples: output(ALL_VALUES, eachSample),
};

export type OutputName = keyof typeof OUTPUTS;
export const OUTPUT_NAMES = Object.keys(OUTPUTS) as readonly OutputName[];

/** A series program without its selector. */
type WindowProgram = Pick<SeriesProgram, 'rangeMs' | 'activityWindowMs' | 'samplesOf' | 'evaluate'>;

interface IncreaseOptions {
  /** Whether a new counter is assumed to start at 0, so that its first sample counts in full. */
  readonly fromZero: boolean;
  /** Whether a series without new samples yields 0 until it goes stale. */
  readonly untilStale: boolean;
}

/** Yields every sample in the window. With `untilStale`, an empty window yields 0 until the series goes stale. */
function eachSample(window: AggregationWindow, { untilStale = false } = {}): WindowProgram {
  const { intervalMs, stalenessIntervalMs } = window;
  return {
    rangeMs: untilStale ? stalenessIntervalMs : intervalMs,
    samplesOf: ({ floats }, { toMs }) => {
      dropNaNsAndDuplicates(floats, window);
      const hasSamples = floats.length > 0;
      dropUpTo(floats, toMs - intervalMs);
      if (!hasSamples || floats.length > 0 || !untilStale) return floats;
      floats.length = 1;
      floats.times[0] = toMs;
      floats.values[0] = 0;
      return floats;
    },
    evaluate: () => undefined,
  };
}

/** Yields 1 if the series has a sample in the window or, with `untilStale`, in the staleness interval. */
export function isPresent(window: AggregationWindow, { untilStale = false } = {}): WindowProgram {
  return {
    rangeMs: untilStale ? window.stalenessIntervalMs : window.intervalMs,
    evaluate: ({ floats }) => {
      dropNaNsAndDuplicates(floats, window);
      return floats.length > 0 ? 1 : undefined;
    },
  };
}

/** Computes a counter's increase since the last sample before the window. A decrease is a reset to 0. */
function increase(window: AggregationWindow, { fromZero, untilStale }: IncreaseOptions): WindowProgram {
  const { intervalMs, stalenessIntervalMs, ignoreFirstSampleIntervalMs: ignoredMs } = window;
  return {
    rangeMs: intervalMs + stalenessIntervalMs,
    activityWindowMs: fromZero && ignoredMs > 0 ? intervalMs + ignoredMs + LOOKBACK_MS : 0,
    evaluate: ({ floats, activeSinceMs }, { toMs }) => {
      dropNaNsAndDuplicates(floats, window);
      const first = firstAfter(floats, toMs - intervalMs);
      if (first === floats.length) {
        return untilStale && newestMs(floats) > toMs - stalenessIntervalMs ? 0 : undefined;
      }
      const total = increaseFrom(floats, Math.max(0, first - 1));
      if (first > 0 || !fromZero) return total;
      const [value = 0] = floats.values;
      const [timeMs = 0] = floats.times;
      return ignoredMs === 0 || timeMs >= activeSinceMs + ignoredMs ? value + total : total;
    },
  };
}

/** Computes a counter's per-second rate between samples, which takes at least two. */
function rate(window: AggregationWindow): WindowProgram {
  const { intervalMs, stalenessIntervalMs } = window;
  return {
    rangeMs: intervalMs + stalenessIntervalMs,
    evaluate: ({ floats }, { toMs }) => {
      dropNaNsAndDuplicates(floats, window);
      const first = firstAfter(floats, toMs - intervalMs);
      const from = Math.max(0, first - 1);
      const last = floats.length - 1;
      if (first > last || from === last) return undefined;
      return increaseFrom(floats, from) / (((floats.times[last] ?? 0) - (floats.times[from] ?? 0)) / 1000);
    },
  };
}

/** Removes NaNs and keeps one sample per deduplication interval, in place. */
function dropNaNsAndDuplicates(samples: Samples, window: AggregationWindow): void {
  const { times, values } = samples;
  let length = 0;
  for (let index = 0; index < samples.length; index++) {
    const timeMs = times[index] ?? 0;
    const value = values[index] ?? NaN;
    if (Number.isNaN(value)) continue;
    if (length > 0 && slotOf(times[length - 1] ?? 0, window) === slotOf(timeMs, window)) length--;
    times[length] = timeMs;
    values[length] = value;
    length++;
  }
  samples.length = length;
}

/** Returns the number of a time's deduplication interval. */
function slotOf(timeMs: number, { dedupIntervalMs }: AggregationWindow): number {
  return dedupIntervalMs > 0 ? Math.ceil(timeMs / dedupIntervalMs) : timeMs;
}

function dropUpTo(samples: Samples, timeMs: number): void {
  const first = firstAfter(samples, timeMs);
  samples.times.copyWithin(0, first, samples.length);
  samples.values.copyWithin(0, first, samples.length);
  samples.length -= first;
}

/** Returns the index of the first sample after a time, or the length if there is none. */
function firstAfter({ length, times }: Samples, timeMs: number): number {
  let index = 0;
  while (index < length && (times[index] ?? 0) <= timeMs) index++;
  return index;
}

function newestMs({ length, times }: Samples): number {
  return times[length - 1] ?? -Infinity;
}

function increaseFrom({ length, values }: Samples, from: number): number {
  let total = 0;
  for (let index = from + 1; index < length; index++) {
    const previous = values[index - 1] ?? 0;
    const value = values[index] ?? 0;
    total += value >= previous ? value - previous : value;
  }
  return total;
}
