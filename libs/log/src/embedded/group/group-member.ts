import { randomUUID } from 'node:crypto';

import { sleep } from '@tandem/runtime/time';

import { partitionKey, type TopicPartition } from '../../assignment.ts';
import { isFull } from '../../log-error.ts';
import type { Membership } from '../../log.ts';
import { rebalance } from '../../group/rebalance.ts';
import { groupChange } from '../access/change-feed.ts';
import { topicOf } from '../access/topic-catalogue.ts';
import { type ClaimOptions, ClaimRunner } from './claim-runner.ts';
import { assignedTo, changeMembers, groupVersion, readGroup } from './group-tables.ts';

const RETRY_MS = 500;

/** `session` is the id of the {@link Session} whose heartbeat keeps the member in the group. */
interface MemberOptions extends Omit<ClaimOptions, 'source' | 'member'> {
  readonly session: string;
}

/** Follows a group's assignment and runs a claim for each of this member's partitions. */
export class GroupMember implements Membership {
  readonly #options: MemberOptions;
  readonly #id = randomUUID();
  readonly #leaving = new AbortController();
  readonly #runners = new Map<string, { readonly partition: TopicPartition; readonly runner: ClaimRunner }>();
  readonly #revoking = new Set<Promise<void>>();
  #running: Promise<void> = Promise.resolve();
  #left: Promise<void> | undefined;

  private constructor(options: MemberOptions) {
    this.#options = options;
  }

  /** Joins the group. Claims start once the previous owners have released their partitions. */
  static async join(options: MemberOptions): Promise<GroupMember> {
    const member = new GroupMember(options);
    await member.#register().catch((error: unknown) => {
      // A process that ended here would take its metrics and findings with it. The member registers once there is room.
      if (!isFull(error)) throw error;
    });
    member.#running = member.#follow();
    return member;
  }

  assignment(): readonly TopicPartition[] {
    return [...this.#runners.values()].filter(({ runner }) => runner.isHeld).map(({ partition }) => partition);
  }

  leave(): Promise<void> {
    this.#left ??= this.#leave();
    return this.#left;
  }

  async #leave(): Promise<void> {
    this.#leaving.abort();
    await this.#running;
    this.#keepOnly(new Set());
    await Promise.all(this.#revoking);
    await this.#deregister();
  }

  /** The client's heartbeat keeps a member in its group, so a failure is tried again for as long as the log is open. */
  async #deregister(): Promise<void> {
    try {
      await this.#updateMembers((members) => Reflect.deleteProperty(members, this.#id));
    } catch (error) {
      if (!this.#options.store.isClosed)
        setTimeout(() => void this.#deregister().catch(() => undefined), RETRY_MS).unref();
      throw error;
    }
  }

  async #register(): Promise<void> {
    const { session, request } = this.#options;
    for (const topic of request.topics) topicOf(this.#options.store.rows, topic);
    await this.#updateMembers((members) => (members[this.#id] = { session, topics: request.topics }));
  }

  async #updateMembers(change: Parameters<typeof changeMembers>[2]): Promise<void> {
    const { store, request } = this.#options;
    await store.queue.change((transaction) => changeMembers(transaction, request.group, change));
  }

  async #follow(): Promise<void> {
    const { store, request, onError } = this.#options;
    while (!this.#leaving.signal.aborted) {
      try {
        const version = groupVersion(store.rows, request.group);
        await this.#reconcile();
        const changed = (): boolean => groupVersion(store.rows, request.group) !== version;
        await store.changes.wait(groupChange(request.group), changed, this.#leaving.signal);
      } catch (error) {
        onError(error);
        await sleep(RETRY_MS, this.#leaving.signal);
      }
    }
  }

  /** Starts and stops claims to match the current assignment. */
  async #reconcile(): Promise<void> {
    const { store, request, revokeTimeoutMs } = this.#options;
    const group = readGroup(store.rows, request.group);
    const isMember = group.members[this.#id] !== undefined;
    const assigned = new Map(assignedTo(group, this.#id).map((partition) => [partitionKey(partition), partition]));
    if ([...this.#runners.keys()].some((key) => !assigned.has(key)))
      await rebalance(request, isMember ? revokeTimeoutMs / 2 : 0, () => this.#keepOnly(new Set(assigned.keys())));
    // The member was evicted after a long pause. Its claims are fenced, so it rejoins.
    if (!isMember) return this.#register();
    for (const [key, partition] of assigned) {
      if (this.#runners.has(key)) continue;
      const runner = new ClaimRunner({
        ...this.#options,
        source: { ...partition, group: request.group },
        member: this.#id,
      });
      this.#runners.set(key, { partition, runner });
    }
  }

  #keepOnly(keep: ReadonlySet<string>): void {
    for (const [key, { runner }] of [...this.#runners]) {
      if (keep.has(key)) continue;
      this.#runners.delete(key);
      const revoking: Promise<void> = runner
        .revoke()
        .catch(this.#options.onError)
        .then(() => void this.#revoking.delete(revoking));
      this.#revoking.add(revoking);
    }
  }
}
