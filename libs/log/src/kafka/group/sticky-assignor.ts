import {
  assignPartitions as assignOwners,
  type GroupMember as Subscriber,
  partitionKey,
  type TopicPartition,
} from '../../assignment.ts';
import { evenOut } from './even-out.ts';
import { type PartitionLoads, UNKNOWN_LOADS } from './partition-loads.ts';

export interface GroupMember extends Subscriber {
  /** The partitions that the member currently holds. */
  readonly owned: readonly TopicPartition[];
}

/** Returns each member's partitions. Of two members that believe they hold one, the lower id counts as its owner. */
export function assignPartitions(
  members: readonly GroupMember[],
  partitions: readonly TopicPartition[],
  loads: PartitionLoads = UNKNOWN_LOADS,
): ReadonlyMap<string, readonly TopicPartition[]> {
  const sorted = members.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const before = sorted.toReversed().flatMap(({ id, owned }) => owned.map((one) => [partitionKey(one), id] as const));
  const previous = new Map(before);
  const owners = evenOut(partitions, { previous, assigned: assignOwners(members, partitions, previous) }, loads);
  return new Map(sorted.map(({ id }) => [id, partitions.filter((one) => owners.get(partitionKey(one)) === id)]));
}
