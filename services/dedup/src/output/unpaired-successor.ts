import { clusterKey, singleKey } from '@tandem/records';

import { type ClusterName, tableKeyOf } from '../replica-record.ts';
import type { SeriesIndex } from './series-index.ts';

/** A pair still had the series that it sent within this time before its last sample. */
const RECENT_MS = 300_000;
const COMPARED_SERIES = 1000;

/**
 * Checks whether most series of a pair have newer samples without a replica label, as when a replica has lost it.
 *
 * @param afterMs some sample without that label must also be later than this, Unix ms
 */
export function goesOnUnpaired(index: SeriesIndex, { tenant, cluster }: ClusterName, afterMs = -Infinity): boolean {
  const unpairedKey = tableKeyOf(singleKey(tenant, cluster));
  if (index.highMs(unpairedKey) <= afterMs) return false;
  const key = tableKeyOf(clusterKey(tenant, cluster));
  const own = index.table(key);
  const unpaired = index.table(unpairedKey);
  const sinceMs = index.highMs(key) - RECENT_MS;
  let surplus = 0;
  for (let row = 0; row < own.size; row += Math.ceil(own.size / COMPARED_SERIES)) {
    if (own.lastMs(row) < sinceMs || own.hasEnded(row)) continue;
    surplus += (unpaired.get(own.high(row), own.low(row)) ?? -Infinity) > own.lastMs(row) ? 1 : -1;
  }
  return surplus > 0;
}
