import { formatPrometheusDuration } from '@tandem/go/time';
import type { Expression } from '@tandem/promql/syntax';

import type { LongWindow } from '../parts/spans.ts';
import { refuse } from './scope.ts';
import type { SeriesProgram } from './series-program.ts';

/** The most samples per series that a function such as `quantile_over_time` may hold beyond `rollup.max_window`. */
const MAX_SAMPLES = 12_000;
/** The scrape interval is unknown when rules are planned. */
export const ASSUMED_SCRAPE_INTERVAL_MS = 15_000;

/**
 * Returns how a program reads parts, or `undefined` if its samples stay in memory.
 *
 * @param sampleIntervalMs the time between the samples of a series
 */
export function longWindowOf(
  { rangeMs, offsetMs, needsEverySample = false }: SeriesProgram,
  at: Expression,
  { maxWindowMs, sampleIntervalMs }: { readonly maxWindowMs: number; readonly sampleIntervalMs: number },
): LongWindow | undefined {
  if (rangeMs + offsetMs <= maxWindowMs) return undefined;
  const longestMs = Math.max(maxWindowMs, MAX_SAMPLES * sampleIntervalMs);
  if (needsEverySample && rangeMs > longestMs) {
    const longest = formatPrometheusDuration(longestMs);
    const every = formatPrometheusDuration(sampleIntervalMs);
    const bound = `needs every sample, so its range is limited to ${longest} at one sample every ${every}`;
    const stepMs = Math.ceil(rangeMs / MAX_SAMPLES / 60_000) * 60_000;
    const subquery = `[${formatPrometheusDuration(rangeMs)}:${formatPrometheusDuration(stepMs)}]`;
    refuse(`${bound}: shorten the range, or use the subquery ${subquery}`, at);
  }
  return { rangeMs, offsetMs, isSummarised: !needsEverySample && rangeMs > maxWindowMs };
}
