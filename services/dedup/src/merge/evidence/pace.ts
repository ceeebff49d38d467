// Reads a cohort's interval from the scrapes of its replicas. It is pure.
import { HOLE_INTERVALS, SHORTEST_INTERVAL_MS } from '@tandem/prometheus/series';

import { type Emitted, medianOf } from '../output-view.ts';
import type { Copies, Scrape } from '../sent/cohorts.ts';
import { BEAT_MS, DELIVERY_MS } from '../waits.ts';

/** Another replica's scrape fits even if jitter puts it this share of an interval too late. */
export const JITTER = 0.03;
/** cAdvisor's timestamps are up to this many of their usual distances apart. */
export const USUAL_SPREAD = 3;

/**
 * Completes what the output shows of a cohort's pace with the replicas' own scrapes, which go further back.
 *
 * @param scrapeMs the interval of its target's `up`, or NaN
 */
export function withShownPace(emitted: Emitted, copies: Copies, scrapeMs: number): Emitted {
  const steps = distancesTo('data', copies);
  // Where both replicas keep missing scrapes, most distances are multiples of the interval.
  const shortestMs = steps.reduce((least, stepMs) => Math.min(least, stepMs), Infinity);
  const isMultiple = (stepMs: number): boolean =>
    Math.abs(stepMs / shortestMs - Math.round(stepMs / shortestMs)) < 2 * JITTER;
  const offBeat = steps.filter((stepMs) => !isMultiple(stepMs)).length;
  // If an exporter stamps a reading every 10 s, scrapes every 15 s show distances of 10 s and 20 s, and miss nothing.
  const isFaster = scrapeMs > shortestMs && scrapeMs < 2 * shortestMs && !isMultiple(scrapeMs);
  if (isFaster && steps.some((stepMs) => Math.abs(stepMs - 2 * shortestMs) < BEAT_MS))
    return { ...emitted, isSteady: false, intervalMs: scrapeMs };
  // A restart or a reload gives a target another phase, which is one odd distance on each replica.
  const isSteady = emitted.isSteady && offBeat <= Math.min(copies.size, steps.length / 3);
  // The output of a series that has only had holes shows too long an interval. Its `up` and its replicas know better.
  const isOverstated = emitted.intervalMs > HOLE_INTERVALS * scrapeMs && Math.abs(medianOf(steps) - scrapeMs) < BEAT_MS;
  if (emitted.intervalMs > 0) return { ...emitted, isSteady, intervalMs: isOverstated ? scrapeMs : emitted.intervalMs };
  // Prometheus stamps an end with the time of the scrape that would have come next.
  if (steps.length === 0)
    return { ...emitted, intervalMs: Math.min(medianOf(distancesTo('end', copies)), scrapeMs || Infinity) };
  return { ...emitted, isSteady, intervalMs: offBeat === 0 ? shortestMs : medianOf(steps) };
}

/**
 * Checks whether an exporter stamps a cohort's samples: they are uneven, old, or further apart than its scrapes.
 *
 * @param scrapeMs the interval of its target's `up`, or NaN
 */
export function hasOwnTimestamps({ isSteady, lastMs, seenMs, intervalMs }: Emitted, scrapeMs: number): boolean {
  return !isSteady || seenMs - lastMs > DELIVERY_MS || intervalMs > HOLE_INTERVALS * scrapeMs;
}

/** Returns the shortest distance between two of a replica's scrapes, or ∞. */
export function shortestStepMs(scrapes: readonly Scrape[]): number {
  return Math.min(...distancesTo('data', new Map([['', scrapes]])));
}

function distancesTo(kind: 'data' | 'end', copies: Copies): readonly number[] {
  const distances: number[] = [];
  for (const scrapes of copies.values()) {
    let beforeMs = NaN;
    for (const scrape of scrapes) {
      const distanceMs = scrape.timeMs - beforeMs;
      if ((scrape.kind === 'end') === (kind === 'end') && distanceMs >= SHORTEST_INTERVAL_MS)
        distances.push(distanceMs);
      beforeMs = scrape.timeMs;
    }
  }
  return distances;
}
