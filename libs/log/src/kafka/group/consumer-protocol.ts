import type { TopicPartition } from '../../assignment.ts';
import { COLD, NO_SHARE, type MemberShare, type MemberStanding } from '../../handover.ts';
import { ByteReader, int16, int32, text } from '../wire/primitives.ts';

/**
 * Encodes subscriptions and assignments in version 1 of Kafka's consumer protocol, so that standard tools can display
 * our groups. What a handover needs is in their user data, which earlier builds skip.
 */

interface Subscription {
  readonly topics: readonly string[];
  readonly owned: readonly TopicPartition[];
  readonly standing: MemberStanding;
}

const VERSION = 1;
/** A subscription's user data begins with this. Builds that cannot read compact records send none. */
const READS_COMPACT = Buffer.of(1);
const ROLES: readonly MemberStanding['role'][] = ['cold', 'warming', 'leaving'];

export function encodeSubscription({ topics, owned, standing }: Subscription): Buffer {
  const head = [int16(VERSION), int32(topics.length), ...topics.map(text)];
  const { role, expected, warm } = standing;
  const data = Buffer.concat([READS_COMPACT, int16(ROLES.indexOf(role)), ...[expected, warm].map(partitionLists)]);
  return Buffer.concat([...head, int32(data.length), data, partitionLists(owned)]);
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
  const standing = standingIn(reader.slice(Math.max(0, reader.int32())));
  return { topics, owned: version < 1 ? [] : readPartitionLists(reader), standing };
}

function standingIn(data: Buffer): MemberStanding {
  if (data.length <= READS_COMPACT.length) return COLD;
  const reader = new ByteReader(data.subarray(READS_COMPACT.length));
  const role = ROLES[reader.int16()] ?? 'cold';
  const expected = readPartitionLists(reader);
  return { role, expected, warm: readPartitionLists(reader) };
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
  if (reader.int32() <= 0) return { ...NO_SHARE, assigned };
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
