import type { TopicPartition } from '../../assignment.ts';
import { NO_SHARE, type MemberShare, type MemberStanding } from '../../handover.ts';
import { ByteReader, int16, int32, text } from '../wire/primitives.ts';

/**
 * Encodes subscriptions and assignments in version 1 of Kafka's consumer protocol, so that standard tools can display
 * our groups. What a handover needs is in their user data.
 */

interface Subscription {
  readonly topics: readonly string[];
  readonly owned: readonly TopicPartition[];
  readonly standing: MemberStanding;
}

const VERSION = 1;
const ROLES: readonly MemberStanding['role'][] = ['cold', 'warming', 'leaving'];

export function encodeSubscription({ topics, owned, standing }: Subscription): Buffer {
  const head = [int16(VERSION), int32(topics.length), ...topics.map(text)];
  const { role, expected, warm } = standing;
  const data = Buffer.concat([int16(ROLES.indexOf(role)), ...[expected, warm].map(partitionLists)]);
  return Buffer.concat([...head, int32(data.length), data, partitionLists(owned)]);
}

export function decodeSubscription(bytes: Buffer): Subscription {
  const reader = new ByteReader(bytes);
  const topics = readTopics(reader);
  reader.int32(); // The length of the user data.
  const role = ROLES[reader.int16()] ?? 'cold';
  const expected = readPartitionLists(reader);
  const warm = readPartitionLists(reader);
  return { topics, owned: readPartitionLists(reader), standing: { role, expected, warm } };
}

/** Returns the topics in the subscription of any consumer, whatever its user data holds. */
export function subscribedTopics(bytes: Buffer): readonly string[] {
  return readTopics(new ByteReader(bytes));
}

function readTopics(reader: ByteReader): string[] {
  reader.int16(); // The version.
  return Array.from({ length: reader.int32() }, () => reader.text() ?? '');
}

export function encodeAssignment({ assigned, upcoming, hasHeir }: MemberShare): Buffer {
  const data = Buffer.concat([int16(Number(hasHeir)), partitionLists(upcoming)]);
  return Buffer.concat([int16(VERSION), partitionLists(assigned), int32(data.length), data]);
}

/** An empty buffer decodes as an empty assignment. */
export function decodeAssignment(bytes: Buffer): MemberShare {
  if (bytes.length === 0) return NO_SHARE;
  const reader = new ByteReader(bytes);
  reader.int16();
  const assigned = readPartitionLists(reader);
  reader.int32(); // The length of the user data.
  const hasHeir = reader.int16() === 1;
  return { assigned, upcoming: readPartitionLists(reader), hasHeir };
}

function partitionLists(partitions: readonly TopicPartition[]): Buffer {
  const byTopic = Map.groupBy(partitions, (entry) => entry.topic);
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
