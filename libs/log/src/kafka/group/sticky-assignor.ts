import {
  assignPartitions as assignOwners,
  type GroupMember as Subscriber,
  partitionKey,
  type TopicPartition,
} from '../../assignment.ts';

export interface GroupMember extends Subscriber {
  /** The partitions that the member currently holds. */
  readonly owned: readonly TopicPartition[];
}

/** Returns each member's partitions. Of two members that believe they hold one, the lower id counts as its owner. */
export function assignPartitions(
  members: readonly GroupMember[],
  partitions: readonly TopicPartition[],
): ReadonlyMap<string, readonly TopicPartition[]> {
  const sorted = members.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const before = sorted.toReversed().flatMap(({ id, owned }) => owned.map((one) => [partitionKey(one), id] as const));
  const owners = assignOwners(members, partitions, new Map(before));
  return new Map(sorted.map(({ id }) => [id, partitions.filter((one) => owners.get(partitionKey(one)) === id)]));
}
