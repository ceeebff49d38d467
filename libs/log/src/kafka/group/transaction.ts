import type { Logger } from '@tandem/runtime/telemetry';

import { partitionKey, type TopicPartition } from '../../assignment.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { BrokerConnection } from '../wire/connection.ts';
import { BrokerError, expectOk } from '../wire/errors.ts';
import { groupBy } from '../wire/group-by.ts';
import type { Producer } from '../wire/messages.ts';
import { decodeProduceResponse, type PartitionBatch, produceRequest, type ProduceResult } from '../wire/produce.ts';
import { encodeBatch, MAX_BATCH_BYTES, recordBytes } from '../wire/record-batch.ts';
import { retry } from '../wire/retry.ts';
import { offsetMetadata } from './offset-metadata.ts';

/** The group offset and the output records of one transaction. */
interface Commit {
  readonly group: string;
  readonly source: TopicPartition;
  readonly next: number;
  readonly outputs: readonly OutgoingRecord[];
  readonly progress?: string | undefined;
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

/** Commits are distributed over several connections, because a broker serves each connection sequentially. */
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

const isSafeToRetry = (error: unknown): boolean => error instanceof BrokerError && SAFE_TO_RETRY.has(error.type);

/**
 * The current producer of a transactional id. Opening it fences the previous producer and ends that producer's
 * transaction. It must not be used after a failed commit.
 */
export class TransactionalProducer {
  readonly #cluster: Cluster;
  readonly #options: TransactionOptions;
  readonly #producer: Producer;
  readonly #sequences = new Map<string, number>();
  /** The length of the shortest offset metadata that the broker has refused. */
  #refusedLength = Infinity;

  private constructor(cluster: Cluster, options: TransactionOptions, producer: Producer) {
    this.#cluster = cluster;
    this.#options = options;
    this.#producer = producer;
  }

  /** Takes over the transactional id and waits for any open transaction to end. */
  static async open(cluster: Cluster, options: TransactionOptions): Promise<TransactionalProducer> {
    const { transactionalId, transactionTimeoutMs: transactionTimeout, timeoutMs, signal } = options;
    const producer = await retry({ timeoutMs, signal }, async () => {
      await options.guard();
      return withCoordinator(cluster, transactionalId, async (coordinator) => {
        const response = await coordinator.call('InitProducerId', { transactionalId, transactionTimeout });
        expectOk(response.errorCode);
        return { producerId: response.producerId, producerEpoch: response.producerEpoch };
      });
    });
    return new TransactionalProducer(cluster, options, producer);
  }

  /** Commits the offset and outputs in one transaction. A coordinator request is retried only if it had no effect. */
  async commit(commit: Commit): Promise<void> {
    let started = false;
    try {
      if (commit.outputs.length > 0) {
        await this.#addPartitions(commit.outputs);
        started = true;
        await this.#produce(commit.outputs);
      }
      await this.#addOffsets(commit.group);
      started = true;
      await this.#commitOffset(commit);
      await this.#endTransaction(true);
    } catch (error) {
      if (started) await this.#endTransaction(false).catch(() => undefined);
      throw error;
    }
  }

  get #fields(): Producer & { readonly transactionalId: string } {
    return { ...this.#producer, transactionalId: this.#options.transactionalId };
  }

  #callCoordinator(request: (coordinator: BrokerConnection) => Promise<void>): Promise<void> {
    const { timeoutMs, transactionalId, signal } = this.#options;
    return retry({ timeoutMs, firstPauseMs: FIRST_PAUSE_MS, signal, shouldRetry: isSafeToRetry }, () =>
      withCoordinator(this.#cluster, transactionalId, request),
    );
  }

  async #addPartitions(outputs: readonly OutgoingRecord[]): Promise<void> {
    const topics = [...groupBy(outputs, (entry) => entry.topic)].map(([topic, records]) => ({
      topic,
      partitions: [...new Set(records.map(({ partition }) => partition))],
    }));
    for (const { topic, partitions } of topics) {
      for (const partition of partitions) await this.#cluster.leader(topic, partition);
    }
    await this.#callCoordinator(async (coordinator) => {
      const { errors } = await coordinator.call('AddPartitionsToTxn', { ...this.#fields, topics });
      const codes = errors.flatMap((entry) => entry.partitionErrors).map(({ errorCode }) => errorCode);
      for (const code of codes) if (code !== NOT_ATTEMPTED) expectOk(code);
      for (const code of codes) expectOk(code);
    });
  }

  async #produce(outputs: readonly OutgoingRecord[]): Promise<void> {
    const queues = [...groupBy(outputs, partitionKey).values()].map(splitBatches);
    for (let round = 0; queues.some((batches) => round < batches.length); round++) {
      await this.#produceRound(queues.flatMap((batches) => batches.slice(round, round + 1)));
    }
  }

  /**
   * Sends one batch per partition, in one request per leader. A batch is resent unchanged if it gets no response or a
   * transient error, such as a leader change or a partition that is not yet verified. The broker deduplicates by
   * sequence number.
   */
  async #produceRound(batches: readonly (readonly OutgoingRecord[])[]): Promise<void> {
    const { timeoutMs, signal } = this.#options;
    let pending = batches.map((records) => this.#encode(records));
    await retry({ timeoutMs, signal }, async () => {
      try {
        const failed = (await this.#send(pending)).filter(({ errorCode }) => errorCode !== 0);
        const keys = new Set(failed.map(partitionKey));
        pending = pending.filter((batch) => keys.has(partitionKey(batch)));
        throwWorst(failed);
      } catch (error) {
        for (const { topic } of pending) this.#cluster.forgetTopic(topic);
        throw error;
      }
    });
  }

  #encode(records: readonly OutgoingRecord[]): PartitionBatch {
    const { topic = '', partition = 0 } = records[0] ?? {};
    const baseSequence = this.#nextSequence({ topic, partition }, records.length);
    return { topic, partition, batch: encodeBatch(records, { ...this.#producer, transactional: true, baseSequence }) };
  }

  async #send(batches: readonly PartitionBatch[]): Promise<ProduceResult[]> {
    const { transactionalId, timeoutMs } = this.#options;
    const routed = await Promise.all(
      batches.map(async (batch) => ({ batch, leader: await this.#cluster.leader(batch.topic, batch.partition) })),
    );
    const results = await Promise.all(
      [...groupBy(routed, (entry) => entry.leader)].map(async ([leader, entries]) => {
        const connection = await this.#cluster.connection(leader, this.#purpose);
        const forLeader = entries.map(({ batch }) => batch);
        return decodeProduceResponse(await connection.send(produceRequest(forLeader, { transactionalId, timeoutMs })));
      }),
    );
    return results.flat();
  }

  #nextSequence(target: TopicPartition, count: number): number {
    const key = partitionKey(target);
    const sequence = this.#sequences.get(key) ?? 0;
    this.#sequences.set(key, (sequence + count) % 0x8000_0000);
    return sequence;
  }

  #addOffsets(groupId: string): Promise<void> {
    return this.#callCoordinator(async (coordinator) => {
      expectOk((await coordinator.call('AddOffsetsToTxn', { ...this.#fields, groupId })).errorCode);
    });
  }

  /** Leaves out progress that exceeds the broker's limit. The refusal does not end the transaction. */
  async #commitOffset(commit: Commit): Promise<void> {
    const metadata = offsetMetadata(commit.next, commit.progress);
    if (metadata === null || metadata.length >= this.#refusedLength) return this.#sendOffset(commit, null);
    try {
      await this.#sendOffset(commit, metadata);
    } catch (error) {
      if (!(error instanceof BrokerError && error.type === 'OFFSET_METADATA_TOO_LARGE')) throw error;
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
    const { timeoutMs, signal } = this.#options;
    const partitions = [{ partition: source.partition, offset: String(next), metadata }];
    const fields = { ...this.#fields, groupId: group, topics: [{ topic: source.topic, partitions }] };
    await retry({ timeoutMs, signal, shouldRetry: isSafeToRetry }, async () => {
      try {
        const node = await this.#cluster.coordinator('group', group);
        const coordinator = await this.#cluster.connection(node, this.#purpose);
        const { topics } = await coordinator.call('TxnOffsetCommit', fields);
        for (const { errorCode } of topics.flatMap((entry) => entry.partitions)) expectOk(errorCode);
      } catch (error) {
        this.#cluster.forgetCoordinator('group', group);
        throw error;
      }
    });
  }

  #endTransaction(transactionResult: boolean): Promise<void> {
    return this.#callCoordinator(async (coordinator) => {
      expectOk((await coordinator.call('EndTxn', { ...this.#fields, transactionResult })).errorCode);
    });
  }

  get #purpose(): string {
    return purpose(this.#options.transactionalId);
  }
}

/** Throws one of the errors, preferring a permanent one. */
function throwWorst(failed: readonly ProduceResult[]): void {
  const errors = failed.map(({ errorCode }) => new BrokerError(errorCode));
  const error = errors.find((entry) => !entry.transient) ?? errors[0];
  if (error !== undefined) throw error;
}

async function withCoordinator<T>(
  cluster: Cluster,
  transactionalId: string,
  request: (coordinator: BrokerConnection) => Promise<T>,
): Promise<T> {
  try {
    const node = await cluster.coordinator('transaction', transactionalId);
    return await request(await cluster.connection(node, purpose(transactionalId)));
  } catch (error) {
    if (!(error instanceof BrokerError && error.type === 'CONCURRENT_TRANSACTIONS')) {
      cluster.forgetCoordinator('transaction', transactionalId);
    }
    throw error;
  }
}

function purpose(transactionalId: string): string {
  let sum = 0;
  for (let i = 0; i < transactionalId.length; i++) sum += transactionalId.charCodeAt(i);
  return `transaction ${sum % CONNECTIONS}`;
}

/** Splits one partition's records into batches, in order. */
function splitBatches(records: readonly OutgoingRecord[]): OutgoingRecord[][] {
  const batches: OutgoingRecord[][] = [[]];
  let bytes = 0;
  for (const record of records) {
    const size = recordBytes(record);
    if (bytes > 0 && bytes + size > MAX_BATCH_BYTES) {
      batches.push([]);
      bytes = 0;
    }
    bytes += size;
    batches.at(-1)?.push(record);
  }
  return batches;
}
