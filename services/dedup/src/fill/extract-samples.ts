import { compress, inflate, rewrite, throwIfNoMemory, type SeriesTracker } from '@tandem/remote-write';

import { type LaneOptions } from '../seam/cluster-lane.ts';
import { type ReplicaRecord } from '../seam/seam-reader.ts';

/**
 * Copies a record with only the selected samples. Returns `undefined` if there are none.
 *
 * @throws {NoMemoryError}
 */
export function extractSamples(
  { record, headers }: ReplicaRecord,
  { state, settings }: Pick<LaneOptions, 'state' | 'settings'>,
  advance: SeriesTracker['advance'],
): ReplicaRecord | undefined {
  if (record.value === null || headers.samples === 0) return undefined;
  const replicaLabel = headers.replicaLabel ?? state.inForce.at(record.offset).replicaLabel;
  const protocol = headers.protocol === '1.0' ? 'v1' : 'v2';
  const value = inflate(record.value, settings.maxDecodedBytes, (data) => {
    const rewritten = rewrite(protocol, data, { replicaLabel, series: { advance }, onlyKept: true });
    if (!rewritten.ok) throwIfNoMemory(rewritten.problem);
    return rewritten.ok && rewritten.keptSamples > 0 ? compress(rewritten.body) : undefined;
  });
  if (!value.ok) throwIfNoMemory(value.problem);
  // An unreadable body can be skipped, because it was counted on arrival.
  return value.ok && value.value !== undefined ? { headers, record: { ...record, value: value.value } } : undefined;
}
