import { type Refuse } from '@tandem/alertmanager/go-yaml';
import { type AggregationWindow } from '../../engine/stream-aggregation/stream-aggregation.ts';

import { type AggregationNode, type WrittenDuration } from './schema.ts';

const LEAST_INTERVAL_MS = 1000;

/** Reads and validates an entry's durations. */
export function readWindow(node: AggregationNode, refuse: Refuse): AggregationWindow {
  const intervalMs = msOf(node.interval, 0);
  const stalenessIntervalMs = msOf(node.staleness_interval, intervalMs);
  const dedupIntervalMs = Math.max(0, msOf(node.dedup_interval, 0));
  const expect = (key: 'interval' | 'dedup_interval' | 'staleness_interval', isSo: boolean, what: string): void => {
    if (!isSo) refuse(`${key}: expected ${what}, got ${node[key]?.text ?? 'none'}`, key);
  };
  const isInterval = intervalMs >= LEAST_INTERVAL_MS && Number.isInteger(intervalMs);
  expect('interval', isInterval, '1s or more in whole milliseconds');
  expect('dedup_interval', dedupIntervalMs === 0 || intervalMs % dedupIntervalMs === 0, 'a part of the interval');
  expect('staleness_interval', stalenessIntervalMs >= intervalMs, 'the interval or more');
  const ignoreFirstSampleIntervalMs = Math.max(0, msOf(node.ignore_first_sample_interval, stalenessIntervalMs));
  return { intervalMs, dedupIntervalMs, stalenessIntervalMs, ignoreFirstSampleIntervalMs };
}

function msOf(duration: WrittenDuration | undefined, otherwise: number): number {
  return duration?.ms ?? otherwise;
}
