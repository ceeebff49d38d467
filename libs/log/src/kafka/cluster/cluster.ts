import { LogError } from '../../log-error.ts';
import { type Address, type BrokerConnection, type ConnectionSettings } from '../wire/connection.ts';
import { asLogError, BrokerError, expectOk } from '../wire/errors.ts';
import { type Exchanges } from '../wire/messages.ts';
import { askMetadata, type Leadership, type Metadata } from '../wire/metadata.ts';
import { firstAnswers, persist } from '../wire/retry.ts';
import { Brokers, PATIENCE_MS, type Question } from './brokers.ts';

/** Which broker leads each partition of a topic, by partition; -1 where none does at the moment. */
export interface TopicLayout {
  readonly leaders: readonly number[];
}

/** What a coordinator looks after. */
export type CoordinatorKind = 'group' | 'transaction';

const UNKNOWN_TOPIC = 3;
const LEADER_NOT_AVAILABLE = 5;
const NOT_COORDINATOR = 16;
/** How long a topic may be unknown to the brokers asked before it counts as missing: they learn of a new one in turn. */
const TOPIC_GRACE_MS = 600;
/** A broker that hangs, or is cut off from its controller, sends no error. Only asking the others shows that it is out. */
const REFRESH_MS = 2000;

/** Knows which broker leads a partition, and which one coordinates a group or a transaction. */
export class Cluster {
  readonly #brokers: Brokers;
  readonly #topics = new Map<string, readonly Leadership[]>();
  readonly #asked = new Map<string, Promise<readonly Leadership[]>>();
  readonly #coordinators = new Map<string, number>();
  readonly #refresher = setInterval(() => this.#refresh(), REFRESH_MS).unref();
  #refreshes = 0;

  constructor(seeds: readonly Address[], settings: ConnectionSettings) {
    this.#brokers = new Brokers(seeds, settings);
  }

  /** See {@link Brokers.connection}. */
  connection(nodeId: number, purpose: string): Promise<BrokerConnection> {
    return this.#brokers.connection(nodeId, purpose);
  }

  /** See {@link Brokers.dedicated}. */
  dedicated(nodeId: number): Promise<BrokerConnection> {
    return this.#brokers.dedicated(nodeId);
  }

  /** See {@link Brokers.askAny}. */
  askAny<T>(question: Question<T>): Promise<T> {
    return this.#brokers.askAny(question);
  }

  /**
   * How a topic is laid out, from memory where it is known.
   *
   * @throws {LogError} `unknown-topic`
   */
  async topic(name: string): Promise<TopicLayout> {
    return { leaders: (await this.#partitions(name)).map(({ leader }) => leader) };
  }

  /** Who leads a partition, if that is known without asking. */
  knownLeader(topic: string, partition: number): number | undefined {
    const leader = this.#topics.get(topic)?.[partition]?.leader;
    return leader === undefined || leader < 0 ? undefined : leader;
  }

  /** The node id of {@link leadership}. */
  async leader(topic: string, partition: number): Promise<number> {
    return (await this.leadership(topic, partition)).leader;
  }

  /**
   * Who leads a partition, and in which epoch.
   *
   * @throws {LogError} `unknown-topic`
   */
  async leadership(topic: string, partition: number): Promise<Leadership> {
    const partitions = await this.#partitions(topic);
    const found = partitions[partition];
    if (found === undefined) {
      throw new LogError('unknown-topic', `topic "${topic}" has no partition ${partition}, only ${partitions.length}`);
    }
    if (found.leader >= 0) return found;
    this.forgetTopic(topic);
    throw new BrokerError(LEADER_NOT_AVAILABLE);
  }

  /**
   * Resolves if no successor of this leader can have acknowledged a record before the call.
   *
   * The epoch in a request does not show that: a leader that stood still has the same old epoch as its client. But a
   * successor acknowledges only with two replicas that know its epoch, or with one if there are two in all. So one of
   * those is among all other replicas but one. If too few answer, those that the leader holds to be in sync will do.
   *
   * @throws {LogError} `unavailable` if there is a successor, who is known from then on
   */
  async confirmLeader(topic: string, partition: number, { leader, epoch, replicas }: Leadership): Promise<void> {
    const others = replicas.filter((nodeId) => nodeId !== leader);
    if (others.length === 0) return;
    const ask = async (nodeIds: readonly number[], needed: number): Promise<(Leadership | undefined)[]> => {
      const answers = await this.#brokers.askAmong(nodeIds, needed, metadataOf([topic]));
      return answers.map((metadata) => this.#learn(metadata).topics[0]?.partitions[partition]);
    };
    const askLeader = async (): Promise<(Leadership | undefined)[]> => {
      const [own] = await ask([leader], 1);
      const followers = own?.inSync.filter((nodeId) => nodeId !== leader) ?? others;
      return followers.length === 0 ? [own] : ask(followers, followers.length);
    };
    const ways = [() => ask(others, Math.max(1, others.length - 1)), askLeader];
    const [views] = await firstAnswers(ways, { needed: 1, patienceMs: 2 * PATIENCE_MS });
    if (views.some((view) => view !== undefined && view.epoch > epoch)) {
      throw new LogError('unavailable', `"${topic}" partition ${partition} has just got another leader`);
    }
  }

  /** The layout is asked for again when it is needed next. Its epochs go too: a topic that is created anew begins at 0. */
  forgetTopic(name: string): void {
    this.#topics.delete(name);
  }

  async #partitions(name: string): Promise<readonly Leadership[]> {
    const known = this.#topics.get(name) ?? this.#asked.get(name);
    if (known !== undefined) return known;
    const asked = this.#describe(name).finally(() => this.#asked.delete(name));
    this.#asked.set(name, asked);
    return asked;
  }

  async #describe(name: string): Promise<readonly Leadership[]> {
    const unknown = (error: unknown): boolean => error instanceof BrokerError && error.code === UNKNOWN_TOPIC;
    try {
      return await persist({ timeoutMs: TOPIC_GRACE_MS, again: unknown }, async () => {
        const { topics } = this.#learn(await this.askAny(metadataOf([name])));
        for (const { errorCode } of topics) expectOk(errorCode);
        return this.#topics.get(name) ?? [];
      });
    } catch (error) {
      throw unknown(error) ? new LogError('unknown-topic', `there is no topic "${name}"`, { cause: error }) : error;
    }
  }

  /** Takes what is new in an answer. A broker that names an old epoch is behind, so its list of brokers is ignored. */
  #learn(metadata: Metadata): Metadata {
    let isBehind = false;
    for (const { name, partitions } of metadata.topics.filter(({ errorCode }) => errorCode === 0)) {
      const known = this.#topics.get(name) ?? [];
      const newest = partitions.map((told, partition) => {
        const before = known[partition];
        return before !== undefined && before.epoch > told.epoch ? before : told;
      });
      isBehind ||= newest.some((one, partition) => one !== partitions[partition]);
      this.#topics.set(name, newest);
    }
    if (!isBehind) this.#brokers.replace(metadata.brokers);
    return metadata;
  }

  /** Asks each broker in turn. A failure needs no report, because the requests that matter make their own. */
  #refresh(): void {
    const { nodeIds } = this.#brokers;
    if (nodeIds.length < 2) return;
    const turn = this.#refreshes++ % nodeIds.length;
    this.#brokers
      .askAmong(nodeIds.toSorted((a, b) => a - b).slice(turn, turn + 1), 1, metadataOf([...this.#topics.keys()]))
      .then(([metadata]) => this.#learn(metadata))
      .catch(() => undefined);
  }

  /** The broker that takes requests which change topics. */
  async controller(): Promise<BrokerConnection> {
    const { controllerId } = this.#learn(await this.askAny(metadataOf([])));
    return this.connection(controllerId, 'control');
  }

  /** The broker that coordinates a group or a transactional id. */
  async coordinator(kind: CoordinatorKind, id: string): Promise<number> {
    const key = `${kind} ${id}`;
    const known = this.#coordinators.get(key);
    if (known !== undefined) return known;
    const answer = await this.askAny(coordinatorOf(kind, id));
    expectOk(answer.errorCode);
    const { nodeId, host, port } = answer.coordinator;
    this.#brokers.add(nodeId, { host, port });
    this.#coordinators.set(key, nodeId);
    return nodeId;
  }

  /** Rejects if another broker names another coordinator: one that stood still answers with old positions. */
  async confirmCoordinator(group: string, nodeId: number): Promise<void> {
    const others = this.#brokers.nodeIds.filter((other) => other !== nodeId);
    if (others.length === 0) return;
    const [{ errorCode, coordinator }] = await this.#brokers.askAmong(others, 1, coordinatorOf('group', group));
    expectOk(errorCode);
    if (coordinator.nodeId !== nodeId) throw new BrokerError(NOT_COORDINATOR);
  }

  /** The coordinator is asked for again when it is needed next. */
  forgetCoordinator(kind: CoordinatorKind, id: string): void {
    this.#coordinators.delete(`${kind} ${id}`);
  }

  /** Rejects when no broker answers. */
  async ping(): Promise<void> {
    await this.askAny(metadataOf([]));
  }

  /** Closes every connection; requests under way fail. Idempotent. */
  close(): void {
    clearInterval(this.#refresher);
    this.#brokers.close();
  }
}

function metadataOf(topics: readonly string[]): Question<Metadata> {
  return (broker) => askMetadata(broker, topics);
}

function coordinatorOf(kind: CoordinatorKind, id: string): Question<Exchanges['GroupCoordinator']['answer']> {
  return (broker) => broker.call('GroupCoordinator', { groupId: id, coordinatorType: kind === 'group' ? 0 : 1 });
}

/** Tries for a while, and makes an error of the port of the last failure. */
export async function insist<T>(timeoutMs: number, doing: string, attempt: () => Promise<T>): Promise<T> {
  try {
    return await persist({ timeoutMs }, attempt);
  } catch (error) {
    throw asLogError(error, doing);
  }
}
