import type { Contents } from '../journal/contents.ts';
import { deliveries, type Delivery, furthestBehind, type Needs } from './consumers.ts';

export interface TopicUsage {
  readonly topic: string;
  readonly bytes: number;
  /** What any process has appended since this one opened the log. */
  readonly appendedBytes: number;
  /** What some consumer has yet to take. It is 0 for a topic that never loses records early. */
  readonly undeliveredBytes: number;
  /** The append time of the oldest record, Unix ms. It is `undefined` for compacted topics. */
  readonly oldestMs: number | undefined;
  /** All partitions are whole from this time on. It is `undefined` if none has lost a record. */
  readonly reachesBackToMs: number | undefined;
  /** The groups that are furthest behind. */
  readonly waitsFor: readonly string[];
  /** The bytes that each group has yet to take, whether or not this process knows it as a consumer. */
  readonly backlogs?: ReadonlyMap<string, number>;
}

export interface LogUsage {
  /** The size of the folder. */
  readonly bytes: number;
  /** Samples are refused above this size. */
  readonly limitBytes: number;
  /** What that limit would be if the file system held no other files. */
  readonly soleLimitBytes?: number;
  /** The configured size, if that sets the limit and the disk does not. */
  readonly maxBytes?: number | undefined;
  /** Above this size space is short, and records are freed for it. */
  readonly shortAboveBytes?: number;
  readonly isFull: boolean;
  /** The file system has no bytes or inodes left, so the log cannot free anything by itself. */
  readonly isDiskExhausted?: boolean;
  /** The delivered records that this process has freed before their retention. */
  readonly freedEarlyBytes: number;
  /** Of those, the ones that were younger than their `keepMs`. */
  readonly freedNeededBytes: number;
  readonly topics: readonly TopicUsage[];
}

/** @param appended bytes by partition */
export function topicUsage(
  contents: Contents,
  needs: Needs | undefined,
  appended: ReadonlyMap<string, number>,
): TopicUsage[] {
  const byTopic = new Map<string, Delivery[]>();
  for (const delivery of deliveries(contents, needs)) {
    const partitions = byTopic.get(delivery.topic.name) ?? [];
    byTopic.set(delivery.topic.name, partitions);
    partitions.push(delivery);
  }
  return [...byTopic].map(([topic, partitions]) => {
    const sum = (of: (delivery: Delivery) => number): number => partitions.reduce((all, one) => all + of(one), 0);
    const oldest = partitions.flatMap((delivery) => oldestMs(delivery) ?? []);
    const whole = partitions.filter(({ start }) => start > 0).map((one) => wholeFromMs(one));
    return {
      topic,
      bytes: sum(({ partition, start }) => partition.bytesFrom(start)),
      appendedBytes: sum(({ partition }) => appended.get(partition.key) ?? 0),
      undeliveredBytes: sum(({ partition, delivered }) =>
        delivered === undefined ? 0 : partition.bytesFrom(delivered),
      ),
      oldestMs: oldest.length === 0 ? undefined : Math.min(...oldest),
      reachesBackToMs: whole.length === 0 ? undefined : Math.max(...whole),
      waitsFor: furthestBehind(partitions),
      backlogs: backlogsOf(partitions),
    };
  });
}

function backlogsOf(partitions: readonly Delivery[]): ReadonlyMap<string, number> {
  const backlogs = new Map<string, number>();
  for (const { partition, start, behind, retired } of partitions) {
    for (const { group, position } of [...behind, ...retired])
      backlogs.set(group, (backlogs.get(group) ?? 0) + partition.bytesFrom(Math.max(start, position)));
  }
  return backlogs;
}

function wholeFromMs(delivery: Delivery): number {
  return oldestMs(delivery) ?? delivery.partition.lastMs;
}

/** Within an extent the time is estimated, so that no file is read. */
function oldestMs({ partition, start }: Delivery): number | undefined {
  const extent = partition.extents.find((one) => one.extent.to > start)?.extent;
  if (extent === undefined) return undefined;
  const share = Math.max(0, start - extent.from) / Math.max(1, extent.to - 1 - extent.from);
  return Math.round(extent.firstMs + share * (extent.lastMs - extent.firstMs));
}
