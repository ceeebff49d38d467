export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface GroupMember {
  readonly id: string;
  readonly topics: readonly string[];
}

/** Returns `<topic>/<partition>`, for use as a map key. */
export function partitionKey({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}

/**
 * Assigns each partition to one subscriber of its topic. The result is deterministic, and a partition moves only to
 * make it more even. One topic may carry all the work, so subscribers differ by at most one partition of each topic.
 *
 * @param previousOwners the previous owners by `partitionKey`. Owners that have left the group are ignored.
 * @returns the owners by `partitionKey`, omitting partitions without a subscriber
 */
export function assignPartitions(
  members: readonly GroupMember[],
  partitions: readonly TopicPartition[],
  previousOwners: ReadonlyMap<string, string>,
): Map<string, string> {
  const assignment = new Assignment(members);
  const subscribed = partitions.filter(({ topic }) => assignment.subscribers(topic).length > 0);
  const unowned: TopicPartition[] = [];
  for (const partition of subscribed) {
    if (!assignment.assign(partition, previousOwners.get(partitionKey(partition)))) unowned.push(partition);
  }
  for (const partition of unowned) assignment.assign(partition, assignment.leastLoaded(partition.topic));
  assignment.balance(subscribed);
  return assignment.owners;
}

/** An assignment under construction. */
class Assignment {
  readonly owners = new Map<string, string>();
  /** The number of partitions by member, in all and of each topic. */
  readonly #load = new Map<string, number>();
  readonly #subscribers = new Map<string, string[]>();

  constructor(members: readonly GroupMember[]) {
    for (const { id, topics } of [...members].sort(byId)) {
      for (const topic of new Set(topics)) this.#subscribers.set(topic, [...this.subscribers(topic), id]);
    }
  }

  /** Returns the sorted ids of the topic's subscribers. */
  subscribers(topic: string): readonly string[] {
    return this.#subscribers.get(topic) ?? [];
  }

  /** Assigns a partition to a member, or returns false if the member does not subscribe to its topic. */
  assign(partition: TopicPartition, member: string | undefined): boolean {
    if (member === undefined || !this.subscribers(partition.topic).includes(member)) return false;
    const previousOwner = this.owners.get(partitionKey(partition));
    if (previousOwner !== undefined) this.#count(previousOwner, partition.topic, -1);
    this.owners.set(partitionKey(partition), member);
    this.#count(member, partition.topic, 1);
    return true;
  }

  leastLoaded(topic: string): string | undefined {
    let best: string | undefined;
    for (const id of this.subscribers(topic)) {
      if (best === undefined || (this.#excess(best, id, topic) || this.#excess(best, id)) > 0) best = id;
    }
    return best;
  }

  /**
   * Moves partitions away from members that have two more of a topic than another subscriber. Each move reduces the
   * imbalance, so the loop terminates. High partitions move first, so a join never moves a topic's first partition.
   */
  balance(partitions: readonly TopicPartition[]): void {
    const lastFirst = partitions.toReversed();
    for (let moved = true; moved;) {
      moved = false;
      for (const partition of lastFirst) {
        const owner = this.owners.get(partitionKey(partition));
        const target = this.leastLoaded(partition.topic);
        if (owner === undefined || target === undefined) continue;
        if (this.#excess(owner, target, partition.topic) > 1) moved = this.assign(partition, target) || moved;
      }
    }
  }

  #count(member: string, topic: string, change: number): void {
    for (const key of [`${member}/`, `${member}/${topic}`]) this.#load.set(key, (this.#load.get(key) ?? 0) + change);
  }

  /** Returns how many more partitions one member has than another, of a topic or in all. */
  #excess(member: string, other: string, topic = ''): number {
    return (this.#load.get(`${member}/${topic}`) ?? 0) - (this.#load.get(`${other}/${topic}`) ?? 0);
  }
}

function byId(a: GroupMember, b: GroupMember): number {
  return a.id < b.id ? -1 : 1;
}
