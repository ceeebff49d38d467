import { NO_LOGGER, throttleLogger } from '@tandem/runtime/telemetry';

import type { TopicPartition } from '../assignment.ts';
import { LogError } from '../log-error.ts';
import type {
  CommittedProgress,
  JoinRequest,
  Log,
  Membership,
  PartitionBounds,
  ReadRequest,
  SealProbe,
  TopicDifference,
  TopicMismatch,
  TopicOutcome,
} from '../log.ts';
import { offsetPastLeap } from './read/past-leap.ts';
import type { OutgoingRecord, Position, RecordBatch } from '../record.ts';
import type { TopicSettings } from '../topics.ts';
import { Appender } from './append/appender.ts';
import { type Cluster, retryOrFail } from './cluster/cluster.ts';
import { type KafkaClientOptions, openCluster } from './cluster/open-cluster.ts';
import type { GroupContext } from './group/claim-runner.ts';
import { GroupMembership } from './group/group-membership.ts';
import { storedPosition } from './group/kept-position.ts';
import { listReaderships, type Readership } from './group/list-groups.ts';
import { progressAt } from './group/offset-metadata.ts';
import { SessionTimeout } from './group/session-timeout.ts';
import { KafkaMaintenance } from './maintenance/maintenance.ts';
import { Fetcher } from './read/fetcher.ts';
import { Offsets } from './read/offsets.ts';
import { type ReadContext, readPartition } from './read/partition-reader.ts';
import { APPEND_TIME, type Replication, TIMESTAMP_TYPE } from './topics/configuration.ts';
import { Seals } from './topics/seal.ts';
import { type Alteration, KafkaTopicAdmin } from './topics/topic-admin.ts';
import type { KafkaSasl, SocketFactory } from './wire/connection.ts';
import { deleteRecordsBefore } from './wire/delete-records.ts';
import { asLogError } from './wire/errors.ts';
import { type BrokerDisk, describeDisks } from './wire/log-dirs.ts';

const DEFAULT_TIMEOUT_MS = 10_000;
const DEFAULT_QUEUED_BYTES = 64 * 1_048_576;
const DEFAULT_SESSION_MS = 6000;
const DEFAULT_TRANSACTION_MS = 15_000;
const DEFAULT_HANDOVER_MS = 120_000;
/** A start opens many connections for its reads, of which few are needed afterwards. */
const SPARE_FETCH_MS = 7000;
const REMINDER_MS = 30_000;
const EMPTY_RECORD: SealProbe = { key: null, value: null };

/** `group` covers joining, claiming and committing. `describe` covers offset and partition lookups. */
type KafkaOperation = 'append' | 'read' | 'group' | 'describe';

export interface KafkaLogOptions extends KafkaClientOptions {
  /** Called for each failure that needs operator action, such as a missing ACL. */
  readonly onLastingError?: (operation: KafkaOperation, error: LogError) => void;
  /** Called when a claim resumes from the copy of a position that the brokers have deleted. */
  readonly onPositionExpired?: (group: string) => void;
  /** Called when a topic that this client has used turns out to have been deleted and created again. */
  readonly onTopicReplaced?: (topic: string) => void;
  /** Called for each damaged batch that a reader skips. */
  readonly onDamage?: () => void;
  /** Makes such a failure end a read, which suits CLI commands. By default the read waits until it is fixed. */
  readonly failReads?: boolean;
  /** The time after which an append, commit or lookup fails with `unavailable`. Default 10 000. */
  readonly timeoutMs?: number;
  /** Appends fail with `unavailable` once this many bytes are queued. Default 64 MiB. */
  readonly maxQueuedBytes?: number;
  /** Sends appends over the connection for lookups, which suits a client that writes little. */
  readonly isLight?: boolean;
  /** Reads of the topics whose names start with one of `topics` may use a follower in the rack `id`. */
  readonly rack?: { readonly id: string; readonly topics: readonly string[] };
  /**
   * A member loses its claims after this long without a heartbeat. Default 6000, the brokers' default minimum. If the
   * brokers refuse it, another is used.
   */
  readonly sessionTimeoutMs?: number;
  /** The longest that `Membership.handOver` waits. Default 120 000. */
  readonly handoverTimeoutMs?: number;
  /** Brokers abort a transaction that stays open this long, and readers are blocked until then. Default 15 000. */
  readonly transactionTimeoutMs?: number;
}

/**
 * Opens the log on Kafka, even if the brokers are unreachable. Until they are reachable, reads and memberships wait
 * and other calls fail with `unavailable`.
 *
 * @throws {LogError} `misconfigured` for an invalid address, certificate or login
 */
export async function openKafkaLog(options: KafkaLogOptions): Promise<KafkaLog> {
  const log = new KafkaLog(options);
  try {
    await log.ping();
  } catch (error) {
    if (error instanceof LogError && error.reason === 'misconfigured') {
      await log.close();
      throw error;
    }
    // This warning leaves the cause out, because the caller's first read or write fails with it. A service logs that
    // error at once, and a command prints it when it stops retrying.
    if (options.failReads === true)
      options.logger?.warn({ brokers: options.brokers.join(',') }, 'Kafka cannot be reached yet');
  }
  return log;
}

export class KafkaLog implements Log {
  readonly maintenance: KafkaMaintenance;
  readonly #cluster: Cluster;
  readonly #appender: Appender;
  readonly #offsets: Offsets;
  readonly #topics: KafkaTopicAdmin;
  readonly #seals: Seals;
  readonly #readContext: ReadContext;
  readonly #groupContext: GroupContext;
  readonly #timeoutMs: number;
  readonly #closing = new AbortController();
  readonly #memberships = new Set<GroupMembership>();
  readonly #report: (operation: KafkaOperation, error: LogError) => void;
  readonly #sasl: KafkaSasl | undefined;
  #closed: Promise<void> | undefined;

  /** Connects on first use. `openKafkaLog` also checks the settings with a broker. */
  constructor(options: KafkaLogOptions, sockets?: SocketFactory) {
    const logger = options.logger ?? NO_LOGGER;
    const timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    if (options.brokers.length === 0) throw new LogError('misconfigured', 'cannot open the log: no brokers given');
    this.#timeoutMs = timeoutMs;
    this.#sasl = options.sasl;
    this.#report = persistentErrorReporter(options);
    this.#cluster = openCluster(options, timeoutMs, sockets);
    const cluster = this.#cluster;
    cluster.lives.onReplaced = (topic) => {
      logger.error({ topic }, 'The topic was deleted and created again, so all that it held is lost');
      options.onTopicReplaced?.(topic);
    };
    const maxQueuedBytes = options.maxQueuedBytes ?? DEFAULT_QUEUED_BYTES;
    const purpose = options.isLight === true ? 'control' : 'produce';
    this.#appender = new Appender(cluster, { timeoutMs, maxQueuedBytes, purpose });
    this.#offsets = new Offsets(cluster);
    this.#topics = new KafkaTopicAdmin(cluster, timeoutMs);
    this.#seals = new Seals(cluster, timeoutMs);
    const offsets = this.#offsets;
    const { rack, onPositionExpired: onExpired = (): void => undefined } = options;
    this.#readContext = {
      cluster,
      fetcher: new Fetcher((nodeId) => cluster.dedicated(nodeId, SPARE_FETCH_MS)),
      rackFor: (topic) => (rack?.topics.some((name) => topic.startsWith(name)) === true ? rack.id : ''),
      offsets,
      logger,
      closing: this.#closing.signal,
      onDamage: () => options.onDamage?.(),
      onLastingError: (error) => {
        if (options.failReads === true) throw error;
        this.#report('read', error);
      },
    };
    const session = new SessionTimeout(options.sessionTimeoutMs ?? DEFAULT_SESSION_MS, logger);
    const transactionTimeoutMs = options.transactionTimeoutMs ?? DEFAULT_TRANSACTION_MS;
    const { handoverTimeoutMs = DEFAULT_HANDOVER_MS } = options;
    const timeouts = { timeoutMs, session, transactionTimeoutMs, handoverTimeoutMs };
    this.#groupContext = { cluster, offsets, logger, onExpired, ...timeouts };
    this.maintenance = new KafkaMaintenance({ cluster, offsets, logger, timeoutMs, closing: this.#closing.signal });
  }

  async append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    try {
      return await this.#appender.append(records);
    } catch (error) {
      this.#reportIfPersistent('append', error);
      const isSealed =
        error instanceof LogError && error.reason === 'too-large' && !(await this.#seals.areTooLarge(records));
      if (isSealed)
        throw new LogError('unavailable', 'cannot append: the topic is sealed while the log is being repartitioned');
      throw error;
    }
  }

  read(request: ReadRequest): AsyncIterable<RecordBatch> {
    return readPartition(this.#readContext, request);
  }

  bounds(topic: string, partition: number): Promise<PartitionBounds> {
    return this.#query(`read the bounds of "${topic}"`, () => this.#offsets.bounds(topic, partition));
  }

  async offsetAt(topic: string, partition: number, timeMs: number): Promise<number> {
    const { found, end } = await this.#query(`look up an offset by time in "${topic}"`, () =>
      this.#offsets.atTime(topic, partition, timeMs),
    );
    return found === undefined ? end : offsetPastLeap(this, { topic, partition }, { found, timeMs, end });
  }

  partitions(topic: string): Promise<number> {
    return this.#query(`count the partitions of "${topic}"`, async () => {
      const { leaders } = await this.#cluster.topic(topic);
      return leaders.length;
    });
  }

  async join(request: JoinRequest): Promise<Membership> {
    for (const topic of request.topics) await this.#expectTopic(topic);
    this.#expectOpen();
    const membership = new GroupMembership(this.#groupContext, {
      ...request,
      onError: (error) => {
        this.#reportIfPersistent('group', error);
        request.onError?.(error);
      },
    });
    this.#memberships.add(membership);
    return {
      assignment: () => membership.assignment(),
      isSettled: () => membership.isSettled(),
      handOver: () => membership.handOver(),
      leave: async () => {
        await membership.leave();
        this.#memberships.delete(membership);
      },
    };
  }

  /** Fails immediately for a missing topic. Unreachable brokers are left to the membership's retries. */
  async #expectTopic(topic: string): Promise<void> {
    this.#expectOpen();
    try {
      await this.#cluster.topic(topic);
    } catch (error) {
      if (error instanceof LogError && !error.retryable) throw error;
    }
  }

  committed(group: string, topic: string, partition: number): Promise<number | undefined> {
    const action = `read the position of group "${group}"`;
    return this.#query(action, async () => (await storedPosition(this.#cluster, { group, topic, partition }))?.offset);
  }

  async committedProgress(group: string, topic: string, partition: number): Promise<CommittedProgress | undefined> {
    const action = `read the progress of group "${group}"`;
    const committed = await this.#query(action, () => storedPosition(this.#cluster, { group, topic, partition }));
    if (committed === undefined) return undefined;
    const progress = progressAt(committed.offset, committed.metadata);
    return progress === undefined ? undefined : { position: committed.offset, progress };
  }

  /** Lists the topics that each group with this prefix reads or has read. */
  readerships(prefix: string): Promise<readonly Readership[]> {
    return this.#query('list the groups', () => listReaderships(this.#cluster, prefix));
  }

  /** @throws {LogError} `misconfigured` without the right `Delete` on the topic, or if the brokers cannot do it */
  deleteBefore(position: Position): Promise<void> {
    const { topic, partition } = position;
    return this.#query(`delete delivered records of "${topic}"`, async () => {
      try {
        const leader = await this.#cluster.leader(topic, partition);
        await deleteRecordsBefore(await this.#cluster.connection(leader, 'control'), position);
      } catch (error) {
        this.#cluster.forgetTopic(topic);
        throw error;
      }
    });
  }

  /** Returns what these partitions take and what is free on each disk, as far as the brokers tell. */
  disks(partitions: readonly TopicPartition[]): Promise<readonly BrokerDisk[]> {
    return this.#query('describe the brokers’ disks', async () => {
      const nodeIds = await this.#cluster.liveBrokers();
      const describe = async (nodeId: number): Promise<readonly BrokerDisk[]> =>
        describeDisks(await this.#cluster.connection(nodeId, 'control'), partitions);
      return (await Promise.all(nodeIds.map(describe))).flat();
    });
  }

  async createTopics(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    this.#expectOpen();
    return this.#topics.createTopics(topics);
  }

  async checkTopics(
    topics: readonly TopicSettings[],
    onDifference?: (difference: TopicDifference) => void,
  ): Promise<readonly TopicMismatch[]> {
    this.#expectOpen();
    return this.#topics.checkTopics(topics, onDifference);
  }

  /** Sets one of a topic's settings, by Kafka's name. @throws {LogError} `misconfigured` without the right */
  async alterTopic(topic: string, setting: string, value: string): Promise<Alteration> {
    this.#expectOpen();
    return this.#topics.alterTopic(topic, setting, value);
  }

  /** Lets the brokers set the append times of a topic that was created with `isBeingFilled`. */
  async finishFilling(topic: string): Promise<void> {
    const result = await this.alterTopic(topic, TIMESTAMP_TYPE, APPEND_TIME);
    if (result.outcome === 'fixed') throw new LogError('misconfigured', result.message);
  }

  async seal(topics: readonly TopicSettings[], isSealed: boolean, probe = EMPTY_RECORD): Promise<void> {
    this.#expectOpen();
    for (const topic of topics) await (isSealed ? this.#seals.seal(topic, probe) : this.#seals.unseal(topic));
  }

  async isSealed(topic: string): Promise<boolean> {
    this.#expectOpen();
    return this.#seals.isSealed(topic);
  }

  async ping(withinMs?: number): Promise<void> {
    this.#expectOpen();
    try {
      await this.#cluster.ping(withinMs);
    } catch (error) {
      throw asLogError(error, 'reach Kafka');
    }
  }

  /**
   * Returns the cause for each broker that Kafka takes for healthy but this client cannot use, by address. Kafka moves
   * no partition away from such a broker, so what it leads or coordinates waits.
   */
  unreachableBrokers(timeoutMs: number): Promise<ReadonlyMap<string, string>> {
    return this.#query('reach Kafka', () => this.#cluster.unreachableBrokers(timeoutMs));
  }

  /** Returns the fewest replicas that a partition of a topic has, and the number of live brokers. */
  replication(topic: string): Promise<Replication> {
    this.#expectOpen();
    return retryOrFail(this.#timeoutMs, `count the replicas of "${topic}"`, () => this.#cluster.replication(topic));
  }

  /** Returns the `broker.rack` of the live brokers that have one. */
  racks(): Promise<ReadonlySet<string>> {
    return this.#query('reach Kafka', () => this.#cluster.racks());
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([...this.#memberships].map((membership) => membership.leave()));
    await this.#appender.close();
    this.#cluster.close();
    if (this.#sasl?.mechanism === 'OAUTHBEARER') await this.#sasl.tokens.close?.();
  }

  async #query<T>(action: string, attempt: () => Promise<T>): Promise<T> {
    this.#expectOpen();
    return retryOrFail(this.#timeoutMs, action, attempt).catch((error: unknown) => {
      this.#reportIfPersistent('describe', error);
      throw error;
    });
  }

  #reportIfPersistent(operation: KafkaOperation, error: unknown): void {
    if (!(error instanceof LogError)) return;
    // Asking about a topic is also how a caller finds out whether it exists.
    const isMissing = error.reason === 'unknown-topic' && operation !== 'describe';
    // A claim has nobody to hand its output back to, so it stalls until the topic takes it.
    const isStalled = error.reason === 'too-large' && operation === 'group';
    if (isMissing || isStalled || error.reason === 'misconfigured') this.#report(operation, error);
  }

  #expectOpen(): void {
    if (this.#closing.signal.aborted) throw new LogError('closed', 'the log was closed');
  }
}

function persistentErrorReporter({
  logger = NO_LOGGER,
  onLastingError,
}: KafkaLogOptions): (operation: KafkaOperation, error: LogError) => void {
  const throttled = throttleLogger(logger, { intervalMs: REMINDER_MS });
  return (operation, error) => {
    throttled.warn({ cause: error.message }, `Kafka is rejecting ${operation} requests; operator action is required`);
    onLastingError?.(operation, error);
  };
}
