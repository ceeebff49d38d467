// Lets a partition stay with its owner until the next one has built its state. Kafka Streams does the same (KIP-441).
import { type GroupMember, partitionKey, type TopicPartition } from './assignment.ts';

/** What a member says about itself when it joins. */
export interface MemberStanding {
  /** A `cold` member takes a partition at once, because it builds no state. A `leaving` one gets no further partition. */
  readonly role: 'cold' | 'warming' | 'leaving';
  /** The partitions that it does not hold but has state for, because it warms them up or was cut off from them. */
  readonly expected: readonly TopicPartition[];
  /** Those among them that it is ready to take from their owner. */
  readonly warm: readonly TopicPartition[];
}

export const COLD: MemberStanding = { role: 'cold', expected: [], warm: [] };

export interface JoiningMember extends GroupMember {
  readonly owned: readonly TopicPartition[];
  readonly standing: MemberStanding;
}

/** What a rebalance gives to a member. */
export interface MemberShare {
  readonly assigned: readonly TopicPartition[];
  /** The partitions that it gets as soon as it says that they are warm. */
  readonly upcoming: readonly TopicPartition[];
  /** Whether another member would warm up its partitions, so that it is worth waiting before it leaves. */
  readonly hasHeir: boolean;
}

export const NO_SHARE: MemberShare = { assigned: [], upcoming: [], hasHeir: false };

/** Returns the members that stay, each with what it will own. A sticky assignor thus goes on with moves under way. */
export function afterMoves(members: readonly JoiningMember[]): readonly JoiningMember[] {
  const staying = members.filter(({ standing }) => standing.role !== 'leaving');
  const moving = new Set(staying.flatMap(({ standing }) => standing.expected.map(partitionKey)));
  return staying.map((member) => {
    const kept = member.owned.filter((source) => !moving.has(partitionKey(source)));
    return { ...member, owned: [...kept, ...member.standing.expected] };
  });
}

/**
 * Returns each member's share, by id. A partition without an owner goes to its target at once.
 *
 * @param targets where the partitions belong in the end, by member id
 */
export function sharesOf(
  members: readonly JoiningMember[],
  targets: ReadonlyMap<string, readonly TopicPartition[]>,
): ReadonlyMap<string, MemberShare> {
  const owners = new Map(members.flatMap(({ id, owned }) => owned.map((source) => [partitionKey(source), id])));
  const places = members.flatMap((member) =>
    (targets.get(member.id) ?? []).map((source) => {
      const owner = takesAtOnce(member, source) ? undefined : owners.get(partitionKey(source));
      return { source, target: member.id, owner: owner ?? member.id };
    }),
  );
  // If all members are leaving, each keeps what it has for as long as it runs.
  const placed = new Set(places.map(({ source }) => partitionKey(source)));
  for (const { id, owned, standing } of members) {
    const isLeft = (source: TopicPartition): boolean =>
      !placed.has(partitionKey(source)) && owners.get(partitionKey(source)) === id;
    if (standing.role === 'leaving')
      places.push(...owned.filter(isLeft).map((source) => ({ source, target: id, owner: id })));
  }
  const shareOf = (id: string): MemberShare => ({
    assigned: places.filter(({ owner }) => owner === id).map(({ source }) => source),
    upcoming: places.filter(({ owner, target }) => target === id && owner !== id).map(({ source }) => source),
    hasHeir: members.some((other) => other.id !== id && other.standing.role === 'warming'),
  });
  return new Map(members.map(({ id }) => [id, shareOf(id)]));
}

function takesAtOnce({ owned, standing }: JoiningMember, source: TopicPartition): boolean {
  const isSource = (other: TopicPartition): boolean => partitionKey(other) === partitionKey(source);
  return standing.role === 'cold' || standing.warm.some(isSource) || owned.some(isSource);
}
