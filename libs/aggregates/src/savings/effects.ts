// Whether an aggregate answers a query as its raw series did.
import type { QueryEffect } from '@tandem/api/savings';

import type { GaugeOperator, MetricKind } from '../entries/index.ts';
import type { Use } from './query-uses.ts';

/** What becomes of one metric. */
export interface Treatment {
  /** The labels that its series lose. */
  readonly dropped: readonly string[];
  /** A native histogram is a counter. */
  readonly kind: MetricKind;
  readonly gauges: GaugeOperator;
  readonly intervalMs: number;
}

export type Effect = Pick<QueryEffect, 'effect' | 'reason'>;

const changes = (reason: string): Effect => ({ effect: 'changes', reason });

export function effectOn(use: Use, { dropped, kind, gauges, intervalMs }: Treatment): Effect | undefined {
  const { selector, combine, labels, isGrowth } = use;
  const filters = selector.matchers.filter(({ type, value }) => type !== '=~' || value !== '.*');
  const named = [...filters.map(({ name }) => name), ...(labels.mode === 'by' ? labels.labels : [])];
  const lost = dropped.find((name) => named.includes(name));
  if (lost !== undefined) return { effect: 'breaks', reason: `it uses the label ${lost}` };
  if (isGrowth && (selector.rangeMs ?? 0) < 2 * intervalMs)
    return { effect: 'breaks', reason: 'its range is shorter than twice aggregate_interval' };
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
  if (combine === 'presence') return changes('it asks whether a counter exists, and a total ends five minutes later');
  return combine === 'sum' ? undefined : changes(`it takes the ${combine} of rates`);
}
