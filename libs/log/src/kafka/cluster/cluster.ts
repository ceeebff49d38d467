import { LogError } from '../../log-error.ts';
import { Batcher } from '../wire/batcher.ts';
import type { Address, BrokerConnection, ConnectionSettings } from '../wire/connection.ts';
import { asLogError, BrokerError, expectOk } from '../wire/errors.ts';
import type { Exchanges } from '../wire/messages.ts';
import { fetchMetadata, type Leadership, type Metadata } from '../wire/metadata.ts';
import type { CommittedOffsets, OffsetFetchFields } from '../wire/offset-requests.ts';
import { hedge, retry } from '../wire/retry.ts';
import { type BrokerQuery, Brokers, HEDGE_DELAY_MS } from './brokers.ts';
import { ConnectionPool } from './connection-pool.ts';
import { type ThrottleListener, Throttling } from './throttling.ts';
import { TopicLives } from './topic-lives.ts';

/** The leader's node id for each partition of a topic, or -1 if a partition has no leader. */
interface TopicLeaders {
  readonly leaders: readonly number[];
}

type CoordinatorKind = 'group' | 'transaction';

const UNKNOWN_TOPIC = 3;
const LEADER_NOT_AVAILABLE = 5;
const NOT_COORDINATOR = 16;
/** New topics take time to reach all brokers, so a topic counts as missing only after this long. */
const TOPIC_GRACE_MS = 600;
/**
 * A broker that hangs or loses its controller sends no error. Only the other brokers' metadata reveals the failure.
 */
const REFRESH_MS = 2000;

/** Knows which broker leads a partition, and which one coordinates a group or a transaction. */
export class Cluster {
  readonly throttling: Throttling;
  readonly lives = new TopicLives();
  /**
   * Carries the records of transactions, so that no request to a coordinator waits behind a throttled one. Under a
   * quota they go one by one, which keeps the waits short for everything else that this client writes.
   */
  readonly outputs = new ConnectionPool((nodeId) => this.dedicated(nodeId), { connections: 4, whileThrottled: 1 });
  readonly offsetFetches = new Batcher<OffsetFetchFields, CommittedOffsets>();
  readonly #brokers: Brokers;
  readonly #topics = new Map<string, readonly Leadership[]>();
  readonly #pendingLookups = new Map<string, Promise<readonly Leadership[]>>();
  readonly #confirmations = new Batcher<string, readonly Metadata[]>();
  readonly #coordinators = new Map<string, number>();
  readonly #refresher = setInterval(() => this.#refresh(), REFRESH_MS).unref();
  #refreshes = 0;

  constructor(seeds: readonly Address[], settings: ConnectionSettings, onThrottled?: ThrottleListener) {
    this.throttling = new Throttling(settings, onThrottled);
    this.#brokers = new Brokers(seeds, { ...settings, onThrottled: this.throttling.note });
  }

  /** See {@link Brokers.connection}. */
  connection(nodeId: number, purpose: string): Promise<BrokerConnection> {
    return this.#brokers.connection(nodeId, purpose);
  }

  /** See {@link Brokers.dedicated}. */
  dedicated(nodeId: number, maxIdleMs?: number): Promise<BrokerConnection> {
    return this.#brokers.dedicated(nodeId, maxIdleMs);
  }

  /** See {@link Brokers.askAny}. */
  askAny<T>(query: BrokerQuery<T>): Promise<T> {
    return this.#brokers.askAny(query);
  }

  /**
   * Returns a topic's partition leaders, from the cache if possible.
   *
   * @throws {LogError} `unknown-topic`
   */
  async topic(name: string): Promise<TopicLeaders> {
    return { leaders: (await this.#partitions(name)).map(({ leader }) => leader) };
  }

  /** Returns a partition's cached leader, if any. */
  knownLeader(topic: string, partition: number): number | undefined {
    const leader = this.#topics.get(topic)?.[partition]?.leader;
    return leader === undefined || leader < 0 ? undefined : leader;
  }

  /** Returns the lowest number of replicas that a partition of a topic has, and the number of live brokers. */
  async replication(topic: string): Promise<{ readonly factor: number; readonly brokers: number }> {
    const factor = Math.min(...(await this.#partitions(topic)).map(({ replicas }) => replicas.length));
    return { factor, brokers: this.#brokers.nodeIds.length };
  }

  async leader(topic: string, partition: number): Promise<number> {
    return (await this.leadership(topic, partition)).leader;
  }

  /**
   * Returns a partition's leader, leader epoch and replicas.
   *
   * @throws {LogError} `unknown-topic`
   */
  async leadership(topic: string, partition: number): Promise<Leadership> {
    const partitions = await this.#partitions(topic);
    const leadership = partitions[partition];
    if (leadership === undefined) {
      throw new LogError('unknown-topic', `topic "${topic}" has no partition ${partition}, only ${partitions.length}`);
    }
    if (leadership.leader >= 0) return leadership;
    this.forgetTopic(topic);
    throw new BrokerError(LEADER_NOT_AVAILABLE);
  }

  /**
   * Verifies that no newer leader can have acknowledged a record before this call.
   *
   * The epoch in a request cannot prove this, because a paused leader has the same stale epoch as its client. However,
   * a new leader acknowledges only once two replicas know its epoch (one, if there are only two replicas). Asking all
   * but one of the other replicas therefore reaches at least one that knows. If too few respond, the leader's in-sync
   * followers are asked instead.
   *
   * @throws {LogError} `unavailable` if there is a newer leader, which is then cached
   */
  async confirmLeader(topic: string, partition: number, { leader, epoch, replicas }: Leadership): Promise<void> {
    const others = replicas.filter((nodeId) => nodeId !== leader);
    if (others.length === 0) return;
    const fetchViews = async (nodeIds: readonly number[], needed: number): Promise<(Leadership | undefined)[]> => {
      const key = `${needed} of ${nodeIds.toSorted((a, b) => a - b).join()}`;
      const responses = await this.#confirmations.ask(key, topic, async (topics) => {
        const all = await this.#brokers.askAmong(nodeIds, needed, metadataQuery([...new Set(topics)]));
        return all.map((metadata) => this.#updateMetadata(metadata));
      });
      return responses.map(({ topics }) => topics.find(({ name }) => name === topic)?.partitions[partition]);
    };
    const fetchInSyncViews = async (): Promise<(Leadership | undefined)[]> => {
      const [leaderView] = await fetchViews([leader], 1);
      const followers = leaderView?.inSync.filter((nodeId) => nodeId !== leader) ?? others;
      return followers.length === 0 ? [leaderView] : fetchViews(followers, followers.length);
    };
    const strategies = [() => fetchViews(others, Math.max(1, others.length - 1)), fetchInSyncViews];
    const [views] = await hedge(strategies, { needed: 1, delayMs: 2 * HEDGE_DELAY_MS });
    if (views.some((view) => view !== undefined && view.epoch > epoch)) {
      throw new LogError('unavailable', `"${topic}" partition ${partition} has a new leader`);
    }
  }

  /** Drops a topic's cached metadata. This includes its leader epochs, because a recreated topic restarts at 0. */
  forgetTopic(name: string): void {
    this.#topics.delete(name);
  }

  async #partitions(name: string): Promise<readonly Leadership[]> {
    const cached = this.#topics.get(name) ?? this.#pendingLookups.get(name);
    if (cached !== undefined) return cached;
    const lookup = this.#describe(name).finally(() => this.#pendingLookups.delete(name));
    this.#pendingLookups.set(name, lookup);
    return lookup;
  }

  async #describe(name: string): Promise<readonly Leadership[]> {
    const isUnknownTopic = (error: unknown): boolean => error instanceof BrokerError && error.code === UNKNOWN_TOPIC;
    try {
      return await retry({ timeoutMs: TOPIC_GRACE_MS, shouldRetry: isUnknownTopic }, async () => {
        const { topics } = this.#updateMetadata(await this.askAny(metadataQuery([name])));
        for (const { errorCode } of topics) expectOk(errorCode);
        const partitions = this.#topics.get(name);
        if (partitions === undefined) throw new BrokerError(LEADER_NOT_AVAILABLE);
        return partitions;
      });
    } catch (error) {
      throw isUnknownTopic(error)
        ? new LogError('unknown-topic', `there is no topic "${name}"`, { cause: error })
        : error;
    }
  }

  /** Merges metadata into the cache. A broker that reports an old epoch is stale, so its broker list is ignored. */
  #updateMetadata(metadata: Metadata): Metadata {
    let isStale = false;
    for (const { name, id, partitions } of metadata.topics.filter(({ errorCode }) => errorCode === 0)) {
      const life = this.lives.note(name, id);
      isStale ||= life === 'former';
      if (life === 'former') continue;
      const cached = life === 'new' ? [] : (this.#topics.get(name) ?? []);
      const newest = partitions.map((reported, partition) => {
        const before = cached[partition];
        return before !== undefined && before.epoch > reported.epoch ? before : reported;
      });
      isStale ||= newest.some((leadership, partition) => leadership !== partitions[partition]);
      this.#topics.set(name, newest);
    }
    if (!isStale) this.#brokers.replace(metadata.brokers);
    return metadata;
  }

  /** Refreshes metadata from the brokers round-robin. Failures are ignored, because real requests report their own. */
  #refresh(): void {
    this.#brokers.closeUnused();
    const { nodeIds } = this.#brokers;
    if (nodeIds.length < 2) return;
    const turn = this.#refreshes++ % nodeIds.length;
    this.#brokers
      .askAmong(nodeIds.toSorted((a, b) => a - b).slice(turn, turn + 1), 1, metadataQuery([...this.#topics.keys()]))
      .then(([metadata]) => this.#updateMetadata(metadata))
      .catch(() => undefined);
  }

  /** Returns a connection to the broker that handles topic changes. */
  async controller(): Promise<BrokerConnection> {
    const { controllerId } = this.#updateMetadata(await this.askAny(metadataQuery([])));
    return this.connection(controllerId, 'control');
  }

  /** Returns the node id of the coordinator for a group or transactional id. */
  async coordinator(kind: CoordinatorKind, id: string): Promise<number> {
    const key = `${kind} ${id}`;
    const cached = this.#coordinators.get(key);
    if (cached !== undefined) return cached;
    // Every claim has a transactional id of its own, so many of these come at once.
    const response = await this.#brokers.askAny(coordinatorQuery(kind, id), kind === 'group' ? 'control' : 'burst');
    expectOk(response.errorCode);
    const { nodeId, host, port } = response.coordinator;
    this.#brokers.add(nodeId, { host, port });
    this.#coordinators.set(key, nodeId);
    return nodeId;
  }

  /** Runs a request with the node id of a group's coordinator. After a failure, the next one looks it up again. */
  async withGroupCoordinator<T>(group: string, request: (nodeId: number) => Promise<T>): Promise<T> {
    try {
      return await request(await this.coordinator('group', group));
    } catch (error) {
      this.forgetCoordinator('group', group);
      throw error;
    }
  }

  /** Rejects if another broker names a different coordinator. A coordinator that was paused returns stale offsets. */
  async confirmCoordinator(group: string, nodeId: number): Promise<void> {
    const others = this.#brokers.nodeIds.filter((other) => other !== nodeId);
    if (others.length === 0) return;
    const [{ errorCode, coordinator }] = await this.#brokers.askAmong(others, 1, coordinatorQuery('group', group));
    expectOk(errorCode);
    if (coordinator.nodeId !== nodeId) throw new BrokerError(NOT_COORDINATOR);
  }

  forgetCoordinator(kind: CoordinatorKind, id: string): void {
    this.#coordinators.delete(`${kind} ${id}`);
  }

  /** Rejects when no broker answers. An answer of the last `withinMs` counts, if its connection is still open. */
  async ping(withinMs = 0): Promise<void> {
    if (!this.#brokers.hasAnsweredSince(performance.now() - withinMs)) await this.askAny(metadataQuery([]));
  }

  /** See {@link Brokers.unreachable}. */
  async unreachableBrokers(timeoutMs: number): Promise<ReadonlyMap<string, string>> {
    this.#updateMetadata(await this.askAny(metadataQuery([])));
    return this.#brokers.unreachable(metadataQuery([]), timeoutMs);
  }

  /** Returns the node ids of the brokers that are up now. */
  async liveBrokers(): Promise<readonly number[]> {
    return [...this.#updateMetadata(await this.askAny(metadataQuery([]))).brokers.keys()];
  }

  async racks(): Promise<ReadonlySet<string>> {
    return (await this.askAny(metadataQuery([]))).racks;
  }

  /** Closes every connection, failing any requests in flight. Idempotent. */
  close(): void {
    clearInterval(this.#refresher);
    this.#brokers.close();
  }
}

function metadataQuery(topics: readonly string[]): BrokerQuery<Metadata> {
  return (broker) => fetchMetadata(broker, topics);
}

function coordinatorQuery(kind: CoordinatorKind, id: string): BrokerQuery<Exchanges['GroupCoordinator']['response']> {
  return (broker) => broker.call('GroupCoordinator', { groupId: id, coordinatorType: kind === 'group' ? 0 : 1 });
}

/** Retries transient errors until the timeout, and throws the last error as a LogError. */
export async function retryOrFail<T>(timeoutMs: number, action: string, attempt: () => Promise<T>): Promise<T> {
  try {
    return await retry({ timeoutMs }, attempt);
  } catch (error) {
    throw asLogError(error, action);
  }
}
