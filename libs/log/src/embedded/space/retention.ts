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

/**
 * Lowers the start of each of the partitions, so that it keeps its backlog and what the consumer of that reads again.
 *
 * @throws {SegmentReplaced}
 */
export function sparingBacklogs(starts: Starts, partitions: readonly Delivery[], nowMs: number): Starts {
  const lowered = new Map(starts);
  for (const delivery of partitions) {
    const { partition, start, delivered = start, keepMs } = delivery;
    const wanted = starts.get(partition.key);
    if (wanted === undefined || delivered >= partition.end) continue;
    const history = keepMs > 0 ? partition.firstAt(start, deliveredUntilMs(delivery) - keepMs, nowMs) : undefined;
    const spared = Math.max(Math.min(wanted, delivered, history?.offset ?? Infinity), startForSize(delivery));
    if (spared > start) lowered.set(partition.key, spared);
    else lowered.delete(partition.key);
  }
  return lowered;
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
  /** The size of the delivered records that go before their retention. */
  readonly bytes: number;
  /** Of those, the bytes that might have been read again. */
  readonly neededBytes: number;
  /** The size of the records that a consumer loses. */
  readonly undeliveredBytes: number;
}

/** A consumer that has been stopped for hours reads back from where it stopped. Within an extent this is an estimate. */
function deliveredUntilMs({ partition, delivered = 0 }: Delivery): number {
  const extent = partition.extents.find((one) => one.extent.to >= delivered)?.extent;
  if (extent === undefined || delivered >= partition.end) return partition.lastMs;
  const share = Math.max(0, delivered - 1 - extent.from) / Math.max(1, extent.to - 1 - extent.from);
  return extent.firstMs + share * (extent.lastMs - extent.firstMs);
}

/**
 * Returns how much the consumers that yield may lose. Their backlog keeps three quarters of all that consumers read,
 * and an eighth of the log. So one that keeps up loses nothing when something else fills the log.
 */
function excessBytes(contents: Contents, partitions: readonly Delivery[], starts: Starts): number {
  let allBytes = 0;
  let backlogBytes = 0;
  for (const { partition, start, delivered, heldFrom } of partitions) {
    if (delivered === undefined || heldFrom === undefined) continue;
    const from = starts.get(partition.key) ?? start;
    allBytes += partition.bytesFrom(from);
    backlogBytes += partition.bytesFrom(Math.max(from, delivered)) - partition.bytesFrom(Math.max(from, heldFrom));
  }
  return backlogBytes - Math.max(0.75 * allBytes, contents.bytes / 8);
}

interface Candidate extends Delivery {
  readonly delivered: number;
  readonly neededFromMs: number;
}

/**
 * Returns new start offsets that free space. The log deletes records in this order, each kind from its oldest segment on:
 *
 * 1. Records that all consumers have read, and that no restart would read again.
 * 2. Records that are older than the retention time, but with `keepsExpired` only delivered ones.
 * 3. Records that only the `yielding` consumers still need.
 * 4. Records that all consumers have read, but that a restart would read again.
 *
 * @param wanted `bytes` to free in all, and how many of them must go even if they are younger than their `keepMs`
 * @param expired the starts that retention asks for
 */
export function earlyStarts(
  contents: Contents,
  partitions: readonly Delivery[],
  wanted: { readonly bytes: number; readonly urgentBytes: number },
  expired: Starts,
): EarlyStarts {
  const starts: Starts = new Map();
  const segments = contents.inOrder();
  const candidates = partitions.flatMap(({ delivered, ...rest }): Candidate[] => {
    if (delivered === undefined) return [];
    return [{ ...rest, delivered, neededFromMs: deliveredUntilMs({ ...rest, delivered }) - rest.keepMs }];
  });
  let freedBytes = 0;
  let undeliveredBytes = 0;
  const free = (goal: number, limitOf: (candidate: Candidate, extentLastMs: number) => number): number => {
    const before = freedBytes;
    for (const { extents } of segments) {
      if (freedBytes >= goal) break;
      for (const candidate of candidates) {
        const { partition, start, delivered, keepsLast } = candidate;
        const extent = extents.get(partition.key);
        if (extent === undefined) continue;
        const from = starts.get(partition.key) ?? start;
        const end = keepsLast === true ? partition.end - 1 : partition.end;
        const to = Math.min(extent.to, end, limitOf(candidate, extent.lastMs));
        if (to <= Math.max(from, extent.from)) continue;
        freedBytes += bytesFrom(extent, from) - bytesFrom(extent, to);
        if (to > delivered) undeliveredBytes += bytesFrom(extent, Math.max(from, delivered)) - bytesFrom(extent, to);
        starts.set(partition.key, to);
      }
    }
    return freedBytes - before;
  };
  const unneededBytes = free(wanted.bytes, ({ delivered, neededFromMs }, lastMs) =>
    lastMs > neededFromMs ? 0 : delivered,
  );
  free(wanted.bytes, ({ partition, delivered, keepsExpired }) =>
    Math.min(expired.get(partition.key) ?? 0, keepsExpired === true ? delivered : Infinity),
  );
  const yieldedGoal = Math.min(wanted.bytes, freedBytes + excessBytes(contents, partitions, starts));
  free(yieldedGoal, ({ delivered, heldFrom = 0 }) => (heldFrom > delivered ? heldFrom : 0));
  const neededBytes = freedBytes < wanted.urgentBytes ? free(wanted.bytes, ({ delivered }) => delivered) : 0;
  return { starts, bytes: unneededBytes + neededBytes, neededBytes, undeliveredBytes };
}
