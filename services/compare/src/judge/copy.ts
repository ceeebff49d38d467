import type { Label } from '@tandem/prometheus/series';

/** Unix ms. Both ends belong to it. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** What one server has of a series. A server that keeps a replica label has one copy for each replica. */
export interface Copy {
  readonly server: string;
  /** In ascending order. */
  readonly timesMs: readonly number[];
  /** For a native histogram, this is its count. */
  readonly values: readonly number[];
  /** The sums and buckets of native histograms, by time. */
  readonly histograms?: ReadonlyMap<number, string>;
  /** The moments at which a query did not show the series although it had a recent sample: a stale marker hid it. */
  readonly hiddenAtMs: readonly number[];
  /** Those of these moments at which the value was NaN instead. */
  readonly nanAtMs?: readonly number[];
}

export interface ComparedSeries {
  /** With external labels, and without replica labels. */
  readonly labels: readonly Label[];
  readonly references: readonly Copy[];
  readonly stored: readonly Copy[];
}

/** How often a copy has samples around some time. */
export interface Pace {
  readonly shortestMs: number;
  readonly longestMs: number;
  /** It is false where an exporter sets its own timestamps, as cAdvisor does. */
  readonly isSteady: boolean;
}

/** Prometheus shows a series for this long after its last sample, unless a stale marker ends it. */
export const LOOKBACK_MS = 300_000;
const STEPS_PER_SIDE = 7;

/** Returns the index of the first time that is not before `atMs`. */
export function indexAt(timesMs: readonly number[], atMs: number): number {
  let low = 0;
  let high = timesMs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((timesMs[middle] ?? Infinity) < atMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function within(timesMs: readonly number[], { fromMs, toMs }: Span): readonly number[] {
  return timesMs.slice(indexAt(timesMs, fromMs), indexAt(timesMs, toMs + 1));
}

export function widened({ fromMs, toMs }: Span, byMs: number): Span {
  return { fromMs: fromMs - byMs, toMs: toMs + byMs };
}

export function moment(atMs: number): Span {
  return { fromMs: atMs, toMs: atMs };
}

export function stepsOf(timesMs: readonly number[]): readonly number[] {
  return timesMs.slice(1).map((timeMs, at) => timeMs - (timesMs[at] ?? timeMs));
}

export function mergedTimes(copies: readonly Copy[]): readonly number[] {
  if (copies.length <= 1) return copies[0]?.timesMs ?? [];
  return joined(copies.map(({ timesMs }) => timesMs)).sort((a, b) => a - b);
}

/** Does what `flat` does, which is many times slower. */
export function joined(lists: readonly (readonly number[])[]): number[] {
  return new Array<number>().concat(...lists);
}

/** Looks at both sides of a time separately, because the interval may change there. One sample has no pace. */
export function paceAt({ timesMs }: Pick<Copy, 'timesMs'>, atMs: number): Pace | undefined {
  const at = indexAt(timesMs, atMs);
  const sides = [at - STEPS_PER_SIDE, at].map((wanted) => {
    const first = Math.max(0, Math.min(wanted, timesMs.length - STEPS_PER_SIDE - 1));
    return stepsOf(timesMs.slice(first, first + STEPS_PER_SIDE + 1))
      .filter((stepMs) => stepMs > 0)
      .sort((a, b) => a - b);
  });
  const medians = sides.map((steps) => steps[(steps.length - 1) >> 1]).filter((medianMs) => medianMs !== undefined);
  if (medians.length === 0) return undefined;
  const pairMs = pairIntervalOf(timesMs.slice(Math.max(0, at - STEPS_PER_SIDE), at + STEPS_PER_SIDE));
  if (pairMs !== undefined) return { shortestMs: pairMs / 2, longestMs: pairMs, isSteady: true };
  const steps = joined(sides);
  const even = steps.filter((stepMs) => medians.some((medianMs) => Math.abs(stepMs - medianMs) <= medianMs / 100));
  const isSteady = even.length >= steps.length * 0.7;
  const medianMs = Math.max(...medians);
  if (isSteady) return { shortestMs: Math.min(...medians), longestMs: medianMs, isSteady };
  // A step of more than three times the usual one is a pause, and says nothing about the pace. With few steps,
  // none is usual yet.
  const longestMs = Math.max(...steps.filter((stepMs) => stepMs <= 3 * medianMs || timesMs.length <= STEPS_PER_SIDE));
  return { shortestMs: Math.min(...medians), longestMs, isSteady };
}

/** Two replicas under one label set give alternating steps, such as 4 s and 11 s for an interval of 15 s. */
export function pairIntervalOf(timesMs: readonly number[]): number | undefined {
  const steps = stepsOf(timesMs);
  for (let at = 0; at + 4 <= steps.length; at++) {
    const [first = 0, second = 0, third = 0, fourth = 0] = steps.slice(at, at + 4);
    const jitterMs = (first + second) / 200;
    const repeats = Math.abs(first - third) <= jitterMs && Math.abs(second - fourth) <= jitterMs;
    if (repeats && Math.abs(first - second) > 2 * jitterMs) return first + second;
  }
  return undefined;
}

/** A store may follow any of the copies, so this allows for the fastest and for the slowest. */
export function commonPace(copies: readonly Copy[], atMs: number): Pace | undefined {
  const paces = copies.flatMap((copy) => paceAt(copy, atMs) ?? []);
  if (paces.length === 0) return undefined;
  return {
    shortestMs: Math.min(...paces.map(({ shortestMs }) => shortestMs)),
    longestMs: Math.max(...paces.map(({ longestMs }) => longestMs)),
    isSteady: paces.every(({ isSteady }) => isSteady),
  };
}

/** Returns whether samples run from before a span to after it, with no step above `maxStepMs`. */
export function runsThrough(timesMs: readonly number[], { fromMs, toMs }: Span, maxStepMs: number): boolean {
  const first = indexAt(timesMs, fromMs + 1) - 1;
  const last = indexAt(timesMs, toMs);
  return first >= 0 && last < timesMs.length && stepsOf(timesMs.slice(first, last + 1)).every((ms) => ms <= maxStepMs);
}

export function countIn(copies: readonly Copy[], range: Span): number {
  return copies.reduce((sum, { timesMs }) => sum + within(timesMs, range).length, 0);
}
