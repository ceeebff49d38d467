import type { Contents } from '../journal/contents.ts';
import { bytesFrom } from '../journal/partition.ts';
import type { Delivery } from './consumers.ts';
import { type Clock, runningSince } from './running-time.ts';

/** New first offsets, by partition. */
export type Starts = Map<string, number>;

/**
 * Returns the starts that the topics' limits of age and size ask for. A record that a consumer may still need ages
 * only while the log runs.
 *
 * @throws {SegmentReplaced}
 */
export function retainedStarts(partitions: readonly Delivery[], clock: Clock, nowMs: number): Starts {
  const starts: Starts = new Map();
  for (const delivery of partitions) {
    const { topic, partition, start, delivered = start, keepMs } = delivery;
    if (topic.policy === 'compact' || start === partition.end) continue;
    const { retentionMs = Infinity } = topic;
    const firstAt = (timeMs: number): number => partition.firstAt(start, timeMs, nowMs)?.offset ?? partition.end;
    const ranFor = (durationMs: number): number => firstAt(runningSince(clock, nowMs, durationMs));
    const needed = Math.max(keepMs > 0 ? Math.min(delivered, ranFor(keepMs)) : delivered, ranFor(retentionMs));
    const retained = Math.max(Math.min(firstAt(nowMs - retentionMs), needed), startForSize(delivery));
    if (retained > start) starts.set(partition.key, retained);
  }
  return starts;
}

function startForSize({ topic, partition, start }: Delivery): number {
  let room = topic.retentionBytes;
  if (room === undefined) return start;
  for (const { segment, extent } of partition.extents.toReversed()) {
    if (extent.to <= start) break;
    if (extent.bytes <= room) {
      room -= extent.bytes;
      continue;
    }
    for (const { offset, length } of segment.entries(partition.key).toReversed()) {
      room -= length;
      if (room < 0) return offset + 1;
    }
  }
  return start;
}

export interface EarlyStarts {
  readonly starts: Starts;
  readonly bytes: number;
  /** Of those, the bytes that might have been read again. */
  readonly neededBytes: number;
}

/** A consumer that has been stopped for hours reads back from where it stopped. Within an extent this is an estimate. */
function deliveredUntilMs({ partition, delivered = 0 }: Delivery): number {
  const extent = partition.extents.find((one) => one.extent.to >= delivered)?.extent;
  if (extent === undefined || delivered >= partition.end) return partition.lastMs;
  const share = Math.max(0, delivered - 1 - extent.from) / Math.max(1, extent.to - 1 - extent.from);
  return extent.firstMs + share * (extent.lastMs - extent.firstMs);
}

/**
 * Returns the starts that free delivered records, the oldest segments' first.
 *
 * @param wanted `bytes` to free in all, and how many of them must go even if they are younger than their `keepMs`
 */
export function earlyStarts(
  contents: Contents,
  partitions: readonly Delivery[],
  wanted: { readonly bytes: number; readonly urgentBytes: number },
): EarlyStarts {
  const starts: Starts = new Map();
  const segments = contents.inOrder();
  const expendable = partitions
    .filter(({ start, delivered = 0 }) => delivered > start)
    .map((delivery) => ({ ...delivery, neededFromMs: deliveredUntilMs(delivery) - delivery.keepMs }));
  let bytes = 0;
  const free = (goal: number, isUrgent: boolean): void => {
    for (const { extents } of segments) {
      if (bytes >= goal) return;
      for (const { partition, start, delivered = 0, neededFromMs } of expendable) {
        const extent = extents.get(partition.key);
        if (extent === undefined || (!isUrgent && extent.lastMs > neededFromMs)) continue;
        const from = starts.get(partition.key) ?? start;
        const to = Math.min(extent.to, delivered);
        if (to <= Math.max(from, extent.from)) continue;
        bytes += bytesFrom(extent, from) - bytesFrom(extent, to);
        starts.set(partition.key, to);
      }
    }
  };
  free(wanted.bytes, false);
  const unneededBytes = bytes;
  if (bytes < wanted.urgentBytes) free(wanted.bytes, true);
  return { starts, bytes, neededBytes: bytes - unneededBytes };
}
