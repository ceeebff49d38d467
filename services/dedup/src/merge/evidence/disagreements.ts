// Finds the times in which the elected replica had something that a standby lacked. What the standby sent then may be
// another version of it, also when the two have come to agree since. It is pure.
import { HOLE_INTERVALS } from '@tandem/prometheus/series';

import { BATCHES_MS } from '../waits.ts';

/** Times are log times, Unix ms. Both ends are excluded. */
export interface Disagreement {
  readonly fromMs: number;
  readonly untilMs: number;
  /** When the elected replica began what the standby lacked, or `-Infinity` if it had been running it before. */
  readonly begunMs: number;
}

/** Replicas take turns, and batches can put two scrapes of one between two of the other. */
const LONE_SCRAPES = 3;

/** Takes the ascending arrivals of one target's scrapes from the elected replica, and from a standby. */
export function disagreementsOf(electedMs: readonly number[], standbyMs: readonly number[]): readonly Disagreement[] {
  const found: Disagreement[] = [];
  let turn = 0;
  for (let from = 0, to = 0; from < electedMs.length; from = to) {
    const firstMs = electedMs[from] ?? NaN;
    while ((standbyMs[turn] ?? Infinity) <= firstMs) turn++;
    const nextMs = standbyMs[turn] ?? Infinity;
    while ((electedMs[to] ?? Infinity) < nextMs) to++;
    const lastMs = electedMs[to - 1] ?? NaN;
    if (to - from < LONE_SCRAPES || lastMs - firstMs <= BATCHES_MS) continue;
    const stepMs = (lastMs - firstMs) / (to - from - 1);
    const hasBegun = !(firstMs - (electedMs[from - 1] ?? NaN) <= HOLE_INTERVALS * stepMs + BATCHES_MS);
    const fromMs = hasBegun ? firstMs - BATCHES_MS / 2 : firstMs - stepMs;
    found.push({ fromMs, untilMs: Math.min(nextMs, lastMs + stepMs), begunMs: hasBegun ? firstMs : -Infinity });
  }
  return found;
}

/**
 * Returns the disagreements during which a standby's scrape arrived.
 *
 * @param sinceMs what the elected replica began before this time ran beside the cohort, and so is no version of it
 */
export function contesting(
  disagreements: readonly Disagreement[],
  arrivedMs: number,
  sinceMs: number,
): readonly Disagreement[] {
  return disagreements.filter(
    ({ fromMs, untilMs, begunMs }) => begunMs >= sinceMs && fromMs < arrivedMs && arrivedMs < untilMs,
  );
}
