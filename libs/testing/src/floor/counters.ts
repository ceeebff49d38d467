// Finds the places at which a counter falls or leaps only because its samples come from two replicas.
import type { Delivered, SeriesRun } from './run.ts';

/** A counter leaps if it gains more than it would in this much more time. */
const LEAP_MS = 60_000;

export interface Step {
  readonly kind: 'falls' | 'leaps';
  readonly from: Delivered;
  readonly to: Delivered;
}

/** @param values the samples of the series in a store, without stale markers */
export function falseSteps(series: SeriesRun, values: readonly Delivered[], clocksApartMs: number): readonly Step[] {
  return values.flatMap((to, at): readonly Step[] => {
    const from = values[at - 1];
    if (from === undefined || from.replica === to.replica) return [];
    const copies = [from, to].map(({ replica }) => copyOf(series, replica));
    const slackMs = series.intervalMs + clocksApartMs;
    if (to.value < from.value) {
      const [fromMs, untilMs] = [from.timestampMs - slackMs, to.timestampMs + slackMs];
      const isReset = copies.some((copy) => mayFall(copy, series.gain ?? usualGain(copy), fromMs, untilMs));
      return isReset && !areApart(copies, slackMs) ? [] : [{ kind: 'falls', from, to }];
    }
    const gain = series.gain ?? Math.max(...copies.map(fastestGain));
    const most = gain * (to.timestampMs - from.timestampMs + slackMs + LEAP_MS);
    return most > 0 && to.value - from.value > most ? [{ kind: 'leaps', from, to }] : [];
  });
}

function copyOf({ delivered }: SeriesRun, replica: string): readonly Delivered[] {
  const own = delivered.filter((sample) => sample.replica === replica && !sample.stale);
  return own.sort((a, b) => a.timestampMs - b.timestampMs);
}

/** Checks whether a replica has seen a reset between two times. It has, too, if it gained too little in a hole. */
function mayFall(copy: readonly Delivered[], gain: number, fromMs: number, untilMs: number): boolean {
  return pairsOf(copy).some(([before, after]) => {
    if (after.timestampMs < fromMs || before.timestampMs > untilMs) return false;
    const isStartedAnew = after.value <= gain * (after.timestampMs - before.timestampMs);
    return after.value < before.value || isStartedAnew;
  });
}

/** Checks whether one copy lies wholly above the other, as when each replica scrapes itself. */
function areApart(copies: readonly (readonly Delivered[])[], slackMs: number): boolean {
  const [one = [], other = []] = copies.map((copy) => copy.map(({ value }) => value));
  const timesMs = copies.flat().map(({ timestampMs }) => timestampMs);
  const slack = Math.max(...copies.map(fastestGain)) * (Math.max(...timesMs) - Math.min(...timesMs) + slackMs);
  const isAbove = (high: readonly number[], low: readonly number[]): boolean =>
    Math.min(...high) > Math.max(...low) + slack;
  // Without a gain, nothing shows how far apart two readings of one counter can be.
  return slack > 0 && (isAbove(one, other) || isAbove(other, one));
}

function gainsOf(copy: readonly Delivered[]): readonly number[] {
  return pairsOf(copy)
    .filter(([before, after]) => after.timestampMs > before.timestampMs && after.value >= before.value)
    .map(([before, after]) => (after.value - before.value) / (after.timestampMs - before.timestampMs))
    .sort((a, b) => a - b);
}

function fastestGain(copy: readonly Delivered[]): number {
  return gainsOf(copy).at(-1) ?? 0;
}

function usualGain(copy: readonly Delivered[]): number {
  const gains = gainsOf(copy);
  return gains[gains.length >> 1] ?? 0;
}

function pairsOf(copy: readonly Delivered[]): readonly (readonly [Delivered, Delivered])[] {
  return copy.flatMap((after, at) => {
    const before = copy[at - 1];
    return before === undefined ? [] : [[before, after] as const];
  });
}
