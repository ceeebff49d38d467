import { partitionKey, type TopicPartition } from '../../assignment.ts';

export interface GroupMember {
  readonly id: string;
  readonly topics: readonly string[];
  /** The partitions that the member currently holds. */
  readonly owned: readonly TopicPartition[];
}

interface Share {
  readonly member: GroupMember;
  readonly held: TopicPartition[];
}

/** Assigns partitions evenly to the subscribers of their topics, moving as few as possible. It is deterministic. */
export function assignPartitions(
  members: readonly GroupMember[],
  partitions: readonly TopicPartition[],
): ReadonlyMap<string, readonly TopicPartition[]> {
  const sorted = [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
  const shares: Share[] = sorted.map((member) => ({ member, held: [] }));
  const free = new Map(partitions.map((partition) => [partitionKey(partition), partition]));
  const minQuota = Math.floor(partitions.length / Math.max(1, shares.length));
  let remainder = partitions.length - minQuota * shares.length;
  for (const share of shares) keepOwned(share, free, minQuota);
  // The remainder stays with members that already hold an extra partition.
  for (const share of shares)
    if (remainder > 0 && share.held.length === minQuota) remainder -= keepOwned(share, free, minQuota + 1);
  for (const partition of free.values()) leastLoaded(shares, partition.topic)?.held.push(partition);
  return new Map(shares.map(({ member, held }) => [member.id, held]));
}

/** Lets a member keep its unassigned partitions, lowest first, up to `limit`. Returns how many it kept. */
function keepOwned({ member, held }: Share, free: Map<string, TopicPartition>, limit: number): number {
  const before = held.length;
  for (const owned of member.owned.toSorted((a, b) => a.partition - b.partition)) {
    if (held.length >= limit) break;
    const partition = free.get(partitionKey(owned));
    if (partition === undefined || !member.topics.includes(partition.topic)) continue;
    free.delete(partitionKey(partition));
    held.push(partition);
  }
  return held.length - before;
}

function leastLoaded(shares: readonly Share[], topic: string): Share | undefined {
  let best: Share | undefined;
  for (const share of shares) {
    if (!share.member.topics.includes(topic)) continue;
    if (best === undefined || share.held.length < best.held.length) best = share;
  }
  return best;
}
