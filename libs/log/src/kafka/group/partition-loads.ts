import { withTimeout } from '@tandem/runtime/time';

import { partitionKey, type TopicPartition } from '../../assignment.ts';
import type { Offsets } from '../read/offsets.ts';

/** How many records each partition has got lately, by `partitionKey`. */
export type PartitionLoads = ReadonlyMap<string, number>;

export const UNKNOWN_LOADS: PartitionLoads = new Map();

const WINDOW_MS = 300_000;
/** The group's leader waits this long for the counts. A broker may be down, and all members wait for the leader. */
const PATIENCE_MS = 500;

/** Counts the records that each partition has got lately. Unless all brokers answer at once, no load is known. */
export function recentLoads(offsets: Offsets, partitions: readonly TopicPartition[]): Promise<PartitionLoads> {
  const fromMs = Date.now() - WINDOW_MS;
  const counts = partitions.map(async (source) => {
    const { found, end } = await offsets.atTime(source.topic, source.partition, fromMs);
    return [partitionKey(source), Math.max(0, end - (found?.offset ?? end))] as const;
  });
  const loads = Promise.all(counts).then(
    (entries) => new Map(entries),
    () => UNKNOWN_LOADS,
  );
  return withTimeout(loads, PATIENCE_MS, () => UNKNOWN_LOADS);
}
