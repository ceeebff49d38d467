import { type FillSample } from './fill-sample.ts';
import { FALLS_SHIFT, INTERVAL_MS, LAST_MS, LAST_VALUE, STALE, type FillSeries } from './fill-series.ts';

/** A counter that seems to fall is held back for this many samples and this long. After that the fall is real. */
const MAX_FALLS = 2;
const HOLD_MS = 30_000;

export interface Continuation {
  readonly slot: number;
  readonly timestampMs: number;
  readonly beforeValue: number;
}

/**
 * Applies the seam rule when a series switches replicas. The sample must be half an interval after the last emitted
 * one, and a counter must not fall merely because the clocks differ.
 *
 * @param beforeValue the value of the same replica's previous sample, or NaN
 */
export function continues(
  series: FillSeries,
  { slot, timestampMs, beforeValue }: Continuation,
  sample: FillSample,
): boolean {
  const lastMs = series.number(slot, LAST_MS);
  if (Number.isNaN(lastMs)) return true;
  const ended = (series.flags(slot) & STALE) !== 0;
  const intervalMs = ended ? NaN : series.number(slot, INTERVAL_MS);
  if (timestampMs < (Number.isNaN(intervalMs) ? lastMs + 1 : lastMs + intervalMs / 2)) return false;
  if (!sample.monotonic || sample.stale || ended) return true;
  if (!(sample.value < series.number(slot, LAST_VALUE)) || beforeValue > sample.value) return true;
  return !mayBeHeld(series, slot, timestampMs);
}

function mayBeHeld(series: FillSeries, slot: number, timestampMs: number): boolean {
  const flags = series.flags(slot);
  if (flags >> FALLS_SHIFT >= MAX_FALLS) return timestampMs < series.number(slot, LAST_MS) + HOLD_MS;
  series.setFlags(slot, flags + (1 << FALLS_SHIFT));
  return true;
}
