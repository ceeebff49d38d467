import type { TopicPartition } from '../../assignment.ts';
import { groupBy } from '../wire/group-by.ts';
import { ByteReader, int16, int32, text } from '../wire/primitives.ts';

/**
 * Encodes subscriptions and assignments in version 1 of Kafka's consumer protocol, so that standard tools can display
 * our groups.
 */

interface Subscription {
  readonly topics: readonly string[];
  readonly owned: readonly TopicPartition[];
}

const VERSION = 1;
/** A subscription's user data. Builds that cannot read compact records send none, and all builds skip it. */
const USER_DATA = Buffer.of(1);

export function encodeSubscription({ topics, owned }: Subscription): Buffer {
  const head = [int16(VERSION), int32(topics.length), ...topics.map(text)];
  return Buffer.concat([...head, int32(USER_DATA.length), USER_DATA, partitionLists(owned)]);
}

export function isOfOlderBuild(subscription: Buffer): boolean {
  const reader = new ByteReader(subscription);
  reader.int16();
  for (let left = reader.int32(); left > 0; left--) reader.text();
  return reader.int32() <= 0;
}

/** Decodes a subscription of any version, ignoring fields added after version 1. */
export function decodeSubscription(bytes: Buffer): Subscription {
  const reader = new ByteReader(bytes);
  const version = reader.int16();
  const topics: string[] = [];
  for (let left = reader.int32(); left > 0; left--) topics.push(reader.text() ?? '');
  reader.slice(Math.max(0, reader.int32()));
  return { topics, owned: version < 1 ? [] : readPartitionLists(reader) };
}

export function encodeAssignment(partitions: readonly TopicPartition[]): Buffer {
  return Buffer.concat([int16(VERSION), partitionLists(partitions), int32(-1)]);
}

/** An empty buffer decodes as an empty assignment. */
export function decodeAssignment(bytes: Buffer): TopicPartition[] {
  if (bytes.length === 0) return [];
  const reader = new ByteReader(bytes);
  reader.int16();
  return readPartitionLists(reader);
}

function partitionLists(partitions: readonly TopicPartition[]): Buffer {
  const byTopic = groupBy(partitions, (entry) => entry.topic);
  const lists = [...byTopic].map(([topic, list]) =>
    Buffer.concat([text(topic), int32(list.length), ...list.map(({ partition }) => int32(partition))]),
  );
  return Buffer.concat([int32(byTopic.size), ...lists]);
}

function readPartitionLists(reader: ByteReader): TopicPartition[] {
  const partitions: TopicPartition[] = [];
  for (let topics = reader.int32(); topics > 0; topics--) {
    const topic = reader.text() ?? '';
    for (let left = reader.int32(); left > 0; left--) partitions.push({ topic, partition: reader.int32() });
  }
  return partitions;
}
