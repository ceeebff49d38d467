import { partitionKey } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Turn } from '../cluster/connection-pool.ts';
import { BrokerError, isTransient } from '../wire/errors.ts';
import type { Producer } from '../wire/messages.ts';
import { decodeProduceResponse, type PartitionBatch, produceRequest, type ProduceResult } from '../wire/produce.ts';
import { encodeBatch, MAX_BATCH_BYTES, recordBytes } from '../wire/record-batch.ts';
import { retry } from '../wire/retry.ts';

interface OutputOptions {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const MESSAGE_TOO_LARGE = 10;

/** A transaction has stopped waiting for a quota. None of its requests is in flight. */
export class QuotaWaitError extends Error {
  override readonly name = 'QuotaWaitError';
}

/** Writes the records of one producer epoch's transactions. */
export class TransactionOutputs {
  readonly #cluster: Cluster;
  readonly #options: OutputOptions;
  readonly #producer: Producer;
  readonly #sequences = new Map<string, number>();

  constructor(cluster: Cluster, options: OutputOptions, producer: Producer) {
    this.#cluster = cluster;
    this.#options = options;
    this.#producer = producer;
  }

  async write(outputs: readonly OutgoingRecord[], turn: Turn): Promise<void> {
    const queues = [...Map.groupBy(outputs, partitionKey).values()].map(splitBatches);
    for (let round = 0; queues.some((batches) => round < batches.length); round++) {
      const batches = queues.flatMap((queue) => queue.slice(round, round + 1));
      await this.#writeRound(batches, turn);
    }
  }

  /**
   * Sends one batch per partition, in one request per leader. A batch is resent unchanged if it gets no response or a
   * transient error, such as a leader change or a partition that is not yet verified. The broker deduplicates by
   * sequence number.
   */
  async #writeRound(batches: readonly (readonly OutgoingRecord[])[], turn: Turn): Promise<void> {
    const { timeoutMs, signal } = this.#options;
    const shouldRetry = (error: unknown): boolean => !(error instanceof QuotaWaitError) && isTransient(error);
    let pending = batches.map((records) => this.#encode(records));
    await retry({ timeoutMs, signal, shouldRetry, now: this.#cluster.throttling.unthrottledNow }, async () => {
      try {
        const failed = (await this.#send(pending, turn)).filter(({ errorCode }) => errorCode !== 0);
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
    const key = partitionKey({ topic, partition });
    const baseSequence = this.#sequences.get(key) ?? 0;
    this.#sequences.set(key, (baseSequence + records.length) % 0x8000_0000);
    return { topic, partition, batch: encodeBatch(records, { ...this.#producer, transactional: true, baseSequence }) };
  }

  async #send(batches: readonly PartitionBatch[], turn: Turn): Promise<ProduceResult[]> {
    const routed = await Promise.all(
      batches.map(async (batch) => ({ ...batch, leader: await this.#cluster.leader(batch.topic, batch.partition) })),
    );
    const requests = [...Map.groupBy(routed, (entry) => entry.leader)].map(async ([leader, entries]) => {
      const request = produceRequest(entries, this.#options);
      return decodeProduceResponse(await this.#cluster.outputs.use(leader, (broker) => broker.send(request), turn));
    });
    try {
      return (await Promise.all(requests)).flat();
    } catch (error) {
      // A batch that arrived after the abort could become part of the next transaction.
      if (error instanceof QuotaWaitError) await Promise.allSettled(requests);
      throw error;
    }
  }
}

/** Throws one of the errors, preferring a permanent one. */
function throwWorst(failed: readonly ProduceResult[]): void {
  const tooLarge = failed.find(({ errorCode }) => errorCode === MESSAGE_TOO_LARGE);
  if (tooLarge !== undefined) {
    const remedy = 'if its max.message.bytes was lowered, run "tandem topics apply"';
    throw new LogError('too-large', `cannot write to "${tooLarge.topic}": the records are too large for it; ${remedy}`);
  }
  const errors = failed.map(({ errorCode }) => new BrokerError(errorCode));
  const error = errors.find((entry) => !entry.transient) ?? errors[0];
  if (error !== undefined) throw error;
}

/** Splits one partition's records into batches, in order. */
export function splitBatches(records: readonly OutgoingRecord[]): OutgoingRecord[][] {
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
