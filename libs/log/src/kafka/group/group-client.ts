import type { TopicPartition } from '../../assignment.ts';
import { afterMoves, type MemberShare, sharesOf, type MemberStanding } from '../../handover.ts';
import type { JoinRequest } from '../../log.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Offsets } from '../read/offsets.ts';
import type { BrokerConnection } from '../wire/connection.ts';
import { BrokerError, expectOk } from '../wire/errors.ts';
import { retry } from '../wire/retry.ts';
import { decodeAssignment, decodeSubscription, encodeAssignment, encodeSubscription } from './consumer-protocol.ts';
import { recentLoads, UNKNOWN_LOADS } from './partition-loads.ts';
import type { SessionTimeout } from './session-timeout.ts';
import { assignPartitions } from './sticky-assignor.ts';

interface GroupTimeouts {
  readonly session: SessionTimeout;
  readonly requestTimeoutMs: number;
}

const PROTOCOL = 'tandem-sticky';
const UNKNOWN_MEMBER_ID = 25;
const INVALID_SESSION_TIMEOUT = 26;
const MEMBER_ID_REQUIRED = 79;

/** Sends group requests to the coordinator. It uses a dedicated connection because JoinGroup blocks. */
export class GroupClient {
  readonly #cluster: Cluster;
  readonly #offsets: Offsets;
  readonly #group: string;
  readonly #topics: readonly string[];
  readonly #partitions: JoinRequest['partitions'];
  readonly #timeouts: GroupTimeouts;
  /**
   * It is kept from when the coordinator names it until the coordinator disowns it. A join under another id would
   * leave a member behind, for which the whole group waits a session timeout.
   */
  #memberId = '';
  #generationId = -1;
  #connection: BrokerConnection | undefined;
  #connecting: Promise<BrokerConnection> | undefined;

  constructor(cluster: Cluster, offsets: Offsets, { group, topics, partitions }: JoinRequest, timeouts: GroupTimeouts) {
    this.#cluster = cluster;
    this.#offsets = offsets;
    this.#group = group;
    this.#topics = topics;
    this.#partitions = partitions;
    this.#timeouts = timeouts;
  }

  /** Joins (again) and waits for the assignment. */
  async join(owned: readonly TopicPartition[], standing: MemberStanding): Promise<MemberShare> {
    const { session, requestTimeoutMs } = this.#timeouts;
    const connection = await this.#coordinator();
    const sessionTimeoutMs = session.ms;
    const fields = {
      groupId: this.#group,
      sessionTimeout: sessionTimeoutMs,
      rebalanceTimeout: sessionTimeoutMs,
      protocolType: 'consumer',
      groupProtocols: [{ name: PROTOCOL, metadata: encodeSubscription({ topics: this.#topics, owned, standing }) }],
    } as const;
    const joinTimeoutMs = requestTimeoutMs + 2 * sessionTimeoutMs;
    const joined = await connection.call('JoinGroup', { ...fields, memberId: this.#memberId }, joinTimeoutMs);
    if (joined.errorCode === MEMBER_ID_REQUIRED && this.#memberId !== joined.memberId) {
      this.#memberId = joined.memberId;
      return this.join(owned, standing);
    }
    if (joined.errorCode === INVALID_SESSION_TIMEOUT && session.refused(sessionTimeoutMs))
      return this.join(owned, standing);
    this.#expectOk(joined.errorCode);
    this.#memberId = joined.memberId;
    session.accepted(sessionTimeoutMs);
    const isLeader = joined.leaderId === joined.memberId;
    const synced = await connection.call(
      'SyncGroup',
      {
        groupId: this.#group,
        generationId: joined.generationId,
        memberId: joined.memberId,
        groupAssignment: isLeader ? await this.#assign(joined.members) : [],
      },
      joinTimeoutMs,
    );
    this.#expectOk(synced.errorCode);
    this.#generationId = joined.generationId;
    return decodeAssignment(synced.memberAssignment);
  }

  #isInUse({ topic, partition }: TopicPartition): boolean {
    return partition < (this.#partitions?.get(topic) ?? Infinity);
  }

  #expectOk(errorCode: number): void {
    if (errorCode === UNKNOWN_MEMBER_ID) this.#memberId = '';
    expectOk(errorCode);
  }

  async #assign(
    members: readonly { readonly memberId: string; readonly memberMetadata: Buffer }[],
  ): Promise<{ readonly memberId: string; readonly memberAssignment: Buffer }[]> {
    const subscriptions = members.map(({ memberId: id, memberMetadata }) => ({
      id,
      ...decodeSubscription(memberMetadata),
    }));
    const partitions: TopicPartition[] = [];
    for (const topic of new Set(subscriptions.flatMap((member) => member.topics))) {
      const { leaders } = await this.#cluster.topic(topic);
      for (let partition = 0; partition < leaders.length; partition++) partitions.push({ topic, partition });
    }
    const inUse = partitions.filter((source) => this.#isInUse(source));
    const loads = members.length > 1 ? await recentLoads(this.#offsets, inUse) : UNKNOWN_LOADS;
    const targets = assignPartitions(afterMoves(subscriptions), inUse, loads);
    return [...sharesOf(subscriptions, targets)].map(([memberId, share]) => ({
      memberId,
      memberAssignment: encodeAssignment(share),
    }));
  }

  /** Sends a heartbeat, and throws if the group is rebalancing or has a newer generation. */
  async heartbeat(): Promise<void> {
    const fields = { groupId: this.#group, groupGenerationId: this.#generationId, memberId: this.#memberId };
    const connection = await this.#coordinator();
    this.#expectOk((await connection.call('Heartbeat', fields, this.#timeouts.session.ms)).errorCode);
  }

  /** Leaves, so that the others take over at once. */
  async leave(): Promise<void> {
    const memberId = this.#memberId;
    if (memberId === '') return;
    const connection = await this.#coordinator();
    await connection.call('LeaveGroup', { groupId: this.#group, memberId }, this.#timeouts.session.ms);
  }

  /** Drops the cached coordinator and the connection after a failure. */
  reset(): void {
    this.#cluster.forgetCoordinator('group', this.#group);
    this.close();
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #coordinator(): Promise<BrokerConnection> {
    if (this.#connection?.alive === true) return this.#connection;
    this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined));
    return this.#connecting;
  }

  async #connect(): Promise<BrokerConnection> {
    // Retry while the coordinator is being elected or is initialising on first use.
    return retry({ timeoutMs: this.#timeouts.session.ms }, async () => {
      this.#connection = await this.#cluster.withGroupCoordinator(this.#group, (node) => this.#cluster.dedicated(node));
      return this.#connection;
    });
  }
}

/** The group is rebalancing, but the member still belongs to it. */
export function isRebalance(error: unknown): boolean {
  return error instanceof BrokerError && error.type === 'REBALANCE_IN_PROGRESS';
}

/** The member is not part of the current generation, so its partitions may have new owners. */
export function isEvicted(error: unknown): boolean {
  return error instanceof BrokerError && (error.type === 'UNKNOWN_MEMBER_ID' || error.type === 'ILLEGAL_GENERATION');
}
