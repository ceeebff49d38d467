// Whether an aggregate answers a query as its raw series did.
import type { QueryEffect } from '@tandem/api/savings';

import type { Use } from './query-uses.ts';
import type { Treatment } from './treatment.ts';

export type Effect = Pick<QueryEffect, 'effect' | 'reason'>;

/** With fewer samples in its range, a rate follows a change of traffic much later than it did. */
const SAMPLES_PER_RANGE = 4;

const changes = (reason: string): Effect => ({ effect: 'changes', reason });

/** Returns the labels by which a use selects or groups. */
export function namedLabels({ selector, labels }: Use): readonly string[] {
  const filters = selector.matchers.filter(({ type, value }) => type !== '=~' || value !== '.*');
  return [...filters.map(({ name }) => name), ...(labels.mode === 'by' ? labels.labels : [])];
}

/** @param dropped the labels that the metric's series lose */
export function effectOn(use: Use, dropped: readonly string[], treatment: Treatment): Effect | undefined {
  const { selector, combine, labels, isGrowth } = use;
  const { kind = isGrowth ? 'counter' : 'gauge', gauges, scrapeMs, intervalMs } = treatment;
  const named = namedLabels(use);
  const lost = dropped.find((name) => named.includes(name));
  if (lost !== undefined) return { effect: 'breaks', reason: `it uses the label ${lost}` };
  const rangeMs = isGrowth ? (selector.rangeMs ?? 0) : Infinity;
  if (rangeMs < 2 * intervalMs) return { effect: 'breaks', reason: 'its range is shorter than two aggregates' };
  if (combine === 'each') return changes('it reads each series by itself');
  const kept = labels.mode === 'without' ? dropped.find((name) => !labels.labels.includes(name)) : undefined;
  if (kept !== undefined) return changes(`it tells series apart by ${kept}`);
  if (combine === 'listing') return undefined;
  if (kind === 'gauge') {
    if (isGrowth) return changes('it takes the metric for a counter, so the entry needs type: counter');
    return combine === 'presence' || combine === gauges
      ? undefined
      : changes(`it takes the ${combine} of a gauge, and the entry the ${gauges}`);
  }
  if (!isGrowth) return changes('it reads a counter without rate or increase, and a total starts at 0');
  if (combine === 'presence') return changes('it asks whether a counter exists, and a total begins and ends later');
  if (combine !== 'sum') return changes(`it takes the ${combine} of rates`);
  const isCoarse = intervalMs > scrapeMs && rangeMs < SAMPLES_PER_RANGE * intervalMs;
  return isCoarse
    ? changes('its range has fewer than four aggregates; shorten or remove aggregate_interval')
    : undefined;
}
