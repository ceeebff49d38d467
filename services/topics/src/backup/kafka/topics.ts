// Finds the topics and groups of a log on Kafka by their names alone, so that the log may have any format.
import { isTopicOf } from '@tandem/admin/log/embedded';
import { lastRecordBefore, type PartitionSource, type TopicId, TOPICS } from '@tandem/log';
import type { GroupPosition, KafkaLog } from '@tandem/log/kafka';

import { forPartitions } from '../copy-topic.ts';
import type { SavedPartition } from './manifest.ts';

const IDS = Object.keys(TOPICS) as TopicId[];

/** @param name a topic of any layout, without its prefix */
export function idOf(name: string): TopicId | undefined {
  return IDS.find((id) => isTopicOf('', [id], name));
}

export function isCompacted(name: string): boolean {
  const id = idOf(name);
  return id !== undefined && TOPICS[id].policy === 'compact';
}

/** Returns the topics of all layouts, without their prefix. Another log's prefix may begin with this one. */
export async function listTopics(log: KafkaLog, prefix: string): Promise<readonly string[]> {
  const names = (await log.maintenance.topicNames()).filter((topic) => isTopicOf(prefix, IDS, topic));
  return names.map((topic) => topic.slice(prefix.length)).sort();
}

/** Returns what the groups with the prefix read of its topics, or have read. The names keep their prefix. */
export async function listReaders(log: KafkaLog, prefix: string): ReturnType<KafkaLog['readerships']> {
  return (await log.readerships(prefix)).filter(({ topic }) => isTopicOf(prefix, IDS, topic));
}

/** Returns the positions of all groups in these topics. All names are without their prefix. */
export async function readPositions(
  log: KafkaLog,
  prefix: string,
  topics: readonly string[],
): Promise<readonly GroupPosition[]> {
  const positions: GroupPosition[] = [];
  for (const { group, topic } of await listReaders(log, prefix)) {
    const names = { group: group.slice(prefix.length), topic: topic.slice(prefix.length) };
    if (!topics.includes(names.topic)) continue;
    const found = await forPartitions(await log.partitions(topic), async (partition) => {
      const stored = await log.committedProgress(group, topic, partition);
      const position = stored?.position ?? (await log.committed(group, topic, partition));
      return position === undefined ? [] : [{ ...names, partition, position, progress: stored?.progress }];
    });
    positions.push(...found.flat());
  }
  return positions;
}

/** Returns the bounds and the last record of each partition. It waits for open transactions. */
export async function readEnds(log: KafkaLog, topic: string): Promise<readonly SavedPartition[]> {
  return forPartitions(await log.partitions(topic), async (partition) => {
    const { start, end } = await log.bounds(topic, partition);
    const last = start < end ? await lastRecordBefore(log, sourceOf(topic, partition), end, start) : undefined;
    return { start, end, last: last && { offset: last.offset, timestampMs: last.timestampMs } };
  });
}

export function sourceOf(topic: string, partition: number): PartitionSource {
  return { topic, partition, signal: new AbortController().signal };
}
