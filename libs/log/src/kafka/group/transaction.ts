import type { Logger } from '@tandem/runtime/telemetry';

import type { TopicPartition } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Turn } from '../cluster/connection-pool.ts';
import { QUOTAS } from '../cluster/throttling.ts';
import { type BrokerConnection, NotSentError } from '../wire/connection.ts';
import { BrokerError, expectOk, isFailedLogin } from '../wire/errors.ts';
import { initProducer } from '../wire/init-producer.ts';
import type { Producer } from '../wire/messages.ts';
import { retry } from '../wire/retry.ts';
import { offsetMetadata } from './offset-metadata.ts';
import { QuotaWaitError, TransactionOutputs } from './transaction-outputs.ts';

/** The group offset and the output records of one transaction. */
interface Commit {
  readonly group: string;
  readonly source: TopicPartition;
  readonly next: number;
  readonly outputs: readonly OutgoingRecord[];
  readonly progress?: string | undefined;
  readonly stamp?: number | undefined;
}

interface TransactionOptions {
  readonly transactionalId: string;
  /** The broker aborts a transaction that stays open this long. Readers are blocked until then. */
  readonly transactionTimeoutMs: number;
  readonly timeoutMs: number;
  /** Runs before each attempt to initialise the producer, and throws if that is no longer allowed. */
  readonly guard: () => Promise<void>;
  readonly signal: AbortSignal;
  readonly logger: Logger;
}

/** One epoch of a transactional id. */
interface Epoch {
  readonly producer: Producer;
  readonly outputs: TransactionOutputs;
  readonly transactionTimeoutMs: number;
  /** Whether it has the long timeout that a transaction needs under a quota. */
  readonly isPatient: boolean;
}

/** The default of the brokers' `transaction.max.timeout.ms`. A timeout that they refuse is halved. */
export const PATIENT_TIMEOUT_MS = 15 * 60_000;
const MIN_TIMEOUT_MS = 1000;
/** The share of its timeout for which a transaction waits for a quota. The rest is left for ending it. */
const WAITING_SHARE = 2 / 3;

/** Requests to coordinators are distributed over several connections, because a broker serves each connection sequentially. */
const CONNECTIONS = 4;
/** These errors mean that the coordinator is not ready and the request had no effect, so a retry is safe. */
const SAFE_TO_RETRY = new Set([
  'CONCURRENT_TRANSACTIONS',
  'GROUP_LOAD_IN_PROGRESS',
  'GROUP_COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR_FOR_GROUP',
]);

/** When one partition of a request is refused, the others get this code, which hides the cause. */
const NOT_ATTEMPTED = 55;

/** The previous transaction usually completes within milliseconds of its commit. */
const FIRST_PAUSE_MS = 3;

function isSafeToRetry(error: unknown): boolean {
  if (error instanceof BrokerError) return SAFE_TO_RETRY.has(error.type);
  return error instanceof NotSentError || isFailedLogin(error);
}

/**
 * The current producer of a transactional id. Opening it fences the previous producer and ends that producer's
 * transaction. It must not be used after a failed commit.
 */
export class TransactionalProducer {
  readonly #cluster: Cluster;
  readonly #options: TransactionOptions;
  #epoch: Epoch;
  #isInTransaction = false;
  #last: Pick<Commit, 'next' | 'progress' | 'stamp'> | undefined;
  /** The length of the shortest offset metadata that the broker has refused. */
  #refusedLength = Infinity;

  private constructor(cluster: Cluster, options: TransactionOptions, epoch: Epoch) {
    this.#cluster = cluster;
    this.#options = options;
    this.#epoch = epoch;
  }

  /** Takes over the transactional id and waits for any open transaction to end. */
  static async open(cluster: Cluster, options: TransactionOptions): Promise<TransactionalProducer> {
    return new TransactionalProducer(cluster, options, await startEpoch(cluster, options, options.guard));
  }

  /**
   * Commits the offset and outputs in one transaction. It is repeated in a new epoch if the brokers have forgotten the
   * idle transactional id, or if a quota makes it too slow for its timeout. Either way nothing was committed.
   */
  async commit(commit: Commit): Promise<void> {
    if (this.#epoch.isPatient !== this.#cluster.throttling.slowsCommits) await this.#renew();
    for (let hasExpired = false; ;) {
      try {
        await this.#transact(commit);
        return;
      } catch (error) {
        if (this.#isInTransaction) throw error;
        if (error instanceof QuotaWaitError && !this.#epoch.isPatient) await this.#renew();
        else if (isType(error, 'INVALID_PRODUCER_ID_MAPPING') && !hasExpired) {
          hasExpired = true;
          await this.#renew(this.#options.guard);
        } else throw error;
      }
    }
  }

  /** Begins a transaction whose records the caller sends itself, with `fields`. Only `abort` ends it. */
  begin(output: TopicPartition): Promise<void> {
    return this.#addPartitions([output]);
  }

  abort(): Promise<void> {
    return this.#endTransaction(false);
  }

  /** The timeout that the brokers have accepted. */
  get transactionTimeoutMs(): number {
    return this.#epoch.transactionTimeoutMs;
  }

  /**
   * The coordinator refuses the new epoch if another member has taken the id. If it has forgotten the id it cannot
   * know that, and returns a new producer. Then the group is asked instead.
   */
  async #renew(before?: () => Promise<void>): Promise<void> {
    const { producer } = this.#epoch;
    const { timeoutMs, signal, guard } = this.#options;
    this.#epoch = await startEpoch(this.#cluster, this.#options, before, producer);
    if (this.#epoch.producer.producerId === producer.producerId) return;
    await retry({ timeoutMs, signal }, guard);
    if (signal.aborted) throw new LogError('fenced', 'cannot commit: the partition has moved to another member');
  }

  /** A coordinator request is retried only if it had no effect. */
  async #transact(commit: Commit): Promise<void> {
    const turn = this.#turn();
    try {
      const { next, progress, stamp, outputs } = commit;
      await (outputs.length > 0 ? this.#writeWithOffset(commit, turn) : this.#writeOffset(commit));
      await this.#endTransaction(true);
      this.#last = { next, progress, stamp };
    } catch (error) {
      if (this.#isInTransaction) await this.#endTransaction(false).catch(() => undefined);
      throw error;
    }
  }

  /** The offset travels beside the records, which saves up to two round trips. */
  async #writeWithOffset(commit: Commit, turn: Turn): Promise<void> {
    await this.#addPartitions(commit.outputs);
    this.#isInTransaction = true;
    const writing = this.#epoch.outputs.write(commit.outputs, turn);
    // Records alone are fenced as well, so an offset that has not changed needs no requests.
    const last = this.#last;
    if (commit.next === last?.next && commit.progress === last.progress && commit.stamp === last.stamp) return writing;
    // Nobody can look up an offset that is part of an open transaction, and a quota may keep it open for minutes.
    if (this.#epoch.isPatient) await writing;
    // Both must have ended before an abort, or a late request could become part of the next transaction.
    for (const result of await Promise.allSettled([writing, this.#writeOffset(commit)]))
      if (result.status === 'rejected') throw result.reason;
  }

  async #writeOffset(commit: Commit): Promise<void> {
    await this.#addOffsets(commit.group);
    this.#isInTransaction = true;
    await this.#commitOffset(commit);
  }

  /** Under a quota the oldest transaction goes first, because readers wait for it. */
  #turn(): Turn {
    const startedAt = performance.now();
    const limitMs = Math.round(WAITING_SHARE * this.#epoch.transactionTimeoutMs);
    const giveUp = (): Error | undefined => {
      if (this.#options.signal.aborted) return new LogError('fenced', 'cannot commit: the claim has ended');
      if (performance.now() - startedAt < limitMs) return undefined;
      return new QuotaWaitError(`the brokers have throttled it for ${limitMs} ms (quota ${QUOTAS.produce})`);
    };
    return { rank: startedAt, giveUp };
  }

  get fields(): Producer & { readonly transactionalId: string } {
    return { ...this.#epoch.producer, transactionalId: this.#options.transactionalId };
  }

  #callCoordinator(request: (coordinator: BrokerConnection) => Promise<void>): Promise<void> {
    const { timeoutMs, transactionalId, signal } = this.#options;
    return retry({ timeoutMs, firstPauseMs: FIRST_PAUSE_MS, signal, shouldRetry: isSafeToRetry }, () =>
      withCoordinator(this.#cluster, transactionalId, request),
    );
  }

  async #addPartitions(outputs: readonly TopicPartition[]): Promise<void> {
    const topics = [...Map.groupBy(outputs, (entry) => entry.topic)].map(([topic, records]) => ({
      topic,
      partitions: [...new Set(records.map(({ partition }) => partition))],
    }));
    for (const { topic, partitions } of topics) {
      for (const partition of partitions) await this.#cluster.leader(topic, partition);
    }
    await this.#callCoordinator(async (coordinator) => {
      const { errors } = await coordinator.call('AddPartitionsToTxn', { ...this.fields, topics });
      const codes = errors.flatMap((entry) => entry.partitionErrors).map(({ errorCode }) => errorCode);
      for (const code of codes) if (code !== NOT_ATTEMPTED) expectOk(code);
      for (const code of codes) expectOk(code);
    });
  }

  #addOffsets(groupId: string): Promise<void> {
    return this.#callCoordinator(async (coordinator) => {
      expectOk((await coordinator.call('AddOffsetsToTxn', { ...this.fields, groupId })).errorCode);
    });
  }

  /** Leaves out progress that exceeds the broker's limit. The refusal does not end the transaction. */
  async #commitOffset(commit: Commit): Promise<void> {
    const metadata = offsetMetadata(commit.next, commit.progress, commit.stamp);
    if (metadata === null || metadata.length >= this.#refusedLength) return this.#sendOffset(commit, null);
    try {
      await this.#sendOffset(commit, metadata);
    } catch (error) {
      if (!isType(error, 'OFFSET_METADATA_TOO_LARGE')) throw error;
      if (this.#refusedLength === Infinity)
        this.#options.logger.warn(
          { group: commit.group, bytes: metadata.length },
          "The broker's offset.metadata.max.bytes is too low to store progress, so a crash repeats more work",
        );
      this.#refusedLength = metadata.length;
      await this.#sendOffset(commit, null);
    }
  }

  async #sendOffset({ group, source, next }: Commit, metadata: string | null): Promise<void> {
    const { timeoutMs, signal, transactionalId } = this.#options;
    const partitions = [{ partition: source.partition, offset: String(next), metadata }];
    const fields = { ...this.fields, groupId: group, topics: [{ topic: source.topic, partitions }] };
    await retry({ timeoutMs, signal, shouldRetry: isSafeToRetry }, () =>
      this.#cluster.withGroupCoordinator(group, async (node) => {
        const coordinator = await this.#cluster.connection(node, commitPurpose(transactionalId));
        const { topics } = await coordinator.call('TxnOffsetCommit', fields);
        for (const { errorCode } of topics.flatMap((entry) => entry.partitions)) expectOk(errorCode);
      }),
    );
  }

  #endTransaction(transactionResult: boolean): Promise<void> {
    return this.#callCoordinator(async (coordinator) => {
      expectOk((await coordinator.call('EndTxn', { ...this.fields, transactionResult })).errorCode);
      this.#isInTransaction = false;
    });
  }
}

/** @param before runs before each attempt */
function startEpoch(
  cluster: Cluster,
  options: TransactionOptions,
  before: (() => Promise<void>) | undefined,
  current?: Producer,
): Promise<Epoch> {
  const { transactionalId, timeoutMs, signal } = options;
  const isPatient = cluster.throttling.slowsCommits;
  let transactionTimeout = Math.max(options.transactionTimeoutMs, isPatient ? PATIENT_TIMEOUT_MS : 0);
  const init = async (coordinator: BrokerConnection): Promise<Producer> => {
    try {
      return await initProducer(coordinator, { transactionalId, transactionTimeout }, current);
    } catch (error) {
      if (!isType(error, 'INVALID_TRANSACTION_TIMEOUT') || transactionTimeout < 2 * MIN_TIMEOUT_MS) throw error;
      transactionTimeout = Math.floor(transactionTimeout / 2);
      return init(coordinator);
    }
  };
  return retry({ timeoutMs, signal }, async () => {
    await before?.();
    const producer = await withCoordinator(cluster, transactionalId, init);
    const outputs = new TransactionOutputs(cluster, options, producer);
    return { producer, outputs, transactionTimeoutMs: transactionTimeout, isPatient };
  });
}

function isType(error: unknown, type: string): boolean {
  return error instanceof BrokerError && error.type === type;
}

async function withCoordinator<T>(
  cluster: Cluster,
  transactionalId: string,
  request: (coordinator: BrokerConnection) => Promise<T>,
): Promise<T> {
  try {
    const node = await cluster.coordinator('transaction', transactionalId);
    return await request(await cluster.connection(node, commitPurpose(transactionalId)));
  } catch (error) {
    if (!isType(error, 'CONCURRENT_TRANSACTIONS')) {
      cluster.forgetCoordinator('transaction', transactionalId);
    }
    throw error;
  }
}

export function transactionalIdOf(group: string, { topic, partition }: TopicPartition): string {
  return `${group}.${topic}.${partition}`;
}

/** Names the connection that a claim's commits take. */
export function commitPurpose(transactionalId: string): string {
  let sum = 0;
  for (let i = 0; i < transactionalId.length; i++) sum += transactionalId.charCodeAt(i);
  return `transaction ${sum % CONNECTIONS}`;
}
