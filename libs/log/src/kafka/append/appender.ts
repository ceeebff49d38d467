import { withTimeout } from '@tandem/runtime/time';

import { partitionKey } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import type { RecordAppender } from '../../log.ts';
import type { OutgoingRecord, Position } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { QUOTAS } from '../cluster/throttling.ts';
import type { BatchCompression } from '../wire/codecs.ts';
import { type BrokerConnection, ConnectionLostError } from '../wire/connection.ts';
import { asLogError, BrokerError, isTransient } from '../wire/errors.ts';
import { decodeProduceResponse, produceRequest } from '../wire/produce.ts';
import { MAX_BATCH_BYTES, recordSizes } from '../wire/record-batch.ts';
import { type Batch, type BatchAnswer, MAX_IN_FLIGHT, PartitionQueue } from './partition-queue.ts';
import { PendingAppend } from './pending-append.ts';
import { ProducerIds } from './producer-ids.ts';

interface AppenderOptions {
  /** The time after which an append fails. */
  readonly timeoutMs: number;
  /** Appends are rejected once this many bytes are queued or in flight. */
  readonly maxQueuedBytes: number;
  /** Names the shared connection to use. */
  readonly purpose: string;
  /** Default `none`. */
  readonly compression?: BatchCompression;
}

interface BrokerState {
  /** Whether a request is waiting for its connection or its producer id. */
  isConnecting: boolean;
  /** The number of requests in flight. */
  requests: number;
  /** The time until which it has asked for no more requests, in monotonic ms. */
  throttledUntil: number;
}

interface SentBatch {
  readonly queue: PartitionQueue;
  readonly batch: Batch;
}

/** This is well below the broker's 100 MiB limit, yet large enough for all partitions of a busy broker. */
const MAX_REQUEST_BYTES = 8 * 1_048_576;
const SWEEP_MS = 200;
const REQUEST_TIMED_OUT = 7;
/** Gives the broker time to report its own timeout. */
const GRACE_MS = 200;
const MIN_TIMEOUT_MS = 100;

/**
 * Batches appends. Records that are queued while a request is in flight go into the next one, which waits for the answer
 * unless they fill a batch. A batch is retried unchanged until the broker responds or the batch times out. After a
 * failure the partition switches to a new producer id. A sequence number is therefore never used for two different
 * batches, which would make the broker acknowledge the second and drop it.
 */
export class Appender implements RecordAppender {
  readonly #cluster: Cluster;
  readonly #options: AppenderOptions;
  readonly #producers: ProducerIds;
  readonly #queues = new Map<string, PartitionQueue>();
  /** Queues with something to send, longest waiting first. */
  readonly #ready = new Set<PartitionQueue>();
  readonly #brokers = new Map<number, BrokerState>();
  readonly #inFlight = new Set<Promise<unknown>>();
  #queuedBytes = 0;
  #scheduled = false;
  #closed = false;
  #sweeper: NodeJS.Timeout | undefined;

  constructor(cluster: Cluster, options: AppenderOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#producers = new ProducerIds(cluster, options.timeoutMs);
  }

  async append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    if (this.#closed) throw new LogError('closed', 'cannot append: the log was closed');
    if (records.length === 0) return [];
    const sizes = recordSizes(records);
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    this.#checkCapacity(bytes);
    this.#queuedBytes += bytes;
    const pending = new PendingAppend(records, performance.now() + this.#options.timeoutMs);
    let queue: PartitionQueue | undefined;
    for (const [index, record] of records.entries()) {
      if (queue?.partition !== record.partition || queue.topic !== record.topic) {
        queue = this.#queue(record.topic, record.partition);
        this.#ready.add(queue);
      }
      queue.push({ record, bytes: sizes[index] ?? 0, pending, index });
    }
    this.#schedule();
    this.#inFlight.add(pending.settled);
    try {
      return await pending.settled;
    } finally {
      this.#queuedBytes -= bytes;
      this.#inFlight.delete(pending.settled);
    }
  }

  #checkCapacity(bytes: number): void {
    // An append larger than the limit is accepted if the queue is empty.
    if (this.#queuedBytes === 0 || this.#queuedBytes + bytes <= this.#options.maxQueuedBytes) return;
    throw new LogError(
      'unavailable',
      `cannot append: ${this.#queuedBytes} bytes are waiting for the brokers${this.#quota}`,
    );
  }

  /** Ends the message of an append that may have failed because of a quota. */
  get #quota(): string {
    const since = performance.now() - this.#options.timeoutMs;
    const isRecent = [...this.#brokers.values()].some(({ throttledUntil }) => throttledUntil > since);
    return isRecent ? `, because they throttle this client (quota ${QUOTAS.produce})` : '';
  }

  #queue(topic: string, partition: number): PartitionQueue {
    const key = `${partition} ${topic}`;
    let queue = this.#queues.get(key);
    if (queue === undefined) {
      queue = new PartitionQueue(topic, partition, this.#options.compression);
      this.#queues.set(key, queue);
    }
    return queue;
  }

  /** Dispatches after the current event loop turn, so that all appends in the turn are batched. */
  #schedule(): void {
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS);
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#dispatch();
    });
  }

  #dispatch(): void {
    for (const [leader, queues] of this.#sendable()) {
      if (leader === undefined) for (const queue of queues) void this.#findLeader(queue);
      else if (this.#takesRequest(leader, queues)) void this.#send(leader, queues);
    }
  }

  /** Returns the queues that can send a batch now, by their leaders. */
  #sendable(): ReadonlyMap<number | undefined, readonly PartitionQueue[]> {
    const now = performance.now();
    const leaderOf = ({ topic, partition }: PartitionQueue): number | undefined =>
      this.#cluster.knownLeader(topic, partition);
    return Map.groupBy(
      [...this.#ready].filter((queue) => queue.sendable(now, leaderOf(queue))),
      leaderOf,
    );
  }

  /** A further request waits until it is worth its cost. Under a quota it would only wait in the socket. */
  #takesRequest(leader: number, queues: readonly PartitionQueue[]): boolean {
    const { isConnecting, requests, throttledUntil } = this.#broker(leader);
    const now = performance.now();
    if (isConnecting || now < throttledUntil) return false;
    if (requests === 0) return true;
    if (requests >= MAX_IN_FLIGHT || now < throttledUntil + this.#options.timeoutMs) return false;
    return queues.reduce((sum, queue) => sum + queue.waitingBytes, 0) >= MAX_BATCH_BYTES;
  }

  #broker(nodeId: number): BrokerState {
    const broker = this.#brokers.get(nodeId) ?? { isConnecting: false, requests: 0, throttledUntil: -Infinity };
    this.#brokers.set(nodeId, broker);
    return broker;
  }

  async #findLeader(queue: PartitionQueue): Promise<void> {
    queue.findingLeader = true;
    try {
      await this.#cluster.leader(queue.topic, queue.partition);
    } catch (error) {
      this.#onSendError(queue, error);
    }
    queue.findingLeader = false;
    this.#release(queue);
  }

  async #send(leader: number, queues: readonly PartitionQueue[]): Promise<void> {
    const broker = this.#broker(leader);
    broker.isConnecting = true;
    const connection = await this.#connect(leader, queues);
    broker.isConnecting = false;
    // Batches are taken and written in one step, so that they reach the broker in the order of their sequence.
    const sent = connection === undefined ? [] : this.#takeBatches(leader);
    this.#schedule();
    if (connection === undefined || sent.length === 0) return;
    broker.requests++;
    const deadline = Math.min(...sent.map(({ batch }) => batch.records[0]?.pending.deadline ?? Infinity));
    const answerOf = await produce(connection, sent, timeUntil(deadline));
    broker.requests--;
    const { throttledMs } = connection;
    if (throttledMs > 0) {
      // Records wait here and not in the socket, so that those whose append times out are never written.
      broker.throttledUntil = performance.now() + throttledMs;
      setTimeout(() => this.#dispatch(), throttledMs + 1).unref();
    }
    for (const { queue, batch } of sent) {
      const failure = queue.answer(batch, answerOf(queue));
      if (failure !== undefined) this.#onSendError(queue, failure.error);
      this.#release(queue);
    }
  }

  /** Gets the connection, and gives each queue a producer. A failure goes to the queues. */
  async #connect(leader: number, queues: readonly PartitionQueue[]): Promise<BrokerConnection | undefined> {
    const deadline = Math.min(...queues.map((queue) => queue.deadline));
    try {
      const connection = await ready(timeUntil(deadline), this.#cluster.connection(leader, this.#options.purpose));
      const beginners = queues.filter((queue) => queue.needsProducer);
      if (beginners.length === 0) return connection;
      const producer = await ready(timeUntil(deadline), this.#producers.get());
      for (const queue of beginners) queue.startSequence(producer);
      return connection;
    } catch (error) {
      for (const queue of queues) this.#onSendError(queue, error);
      return undefined;
    }
  }

  #takeBatches(leader: number): SentBatch[] {
    const sent: SentBatch[] = [];
    let bytes = 0;
    for (const queue of this.#sendable().get(leader) ?? []) {
      if (queue.needsProducer) continue;
      if (sent.length > 0 && bytes + queue.nextBytes > MAX_REQUEST_BYTES) break;
      bytes += queue.nextBytes;
      try {
        sent.push({ queue, batch: queue.takeBatch(leader) });
      } catch (error) {
        this.#onSendError(queue, error);
      }
      // This moves the queue to the back of the line.
      this.#ready.delete(queue);
      this.#ready.add(queue);
    }
    return sent;
  }

  /** Retries the batch after a transient error, splits it if it was too large, and rejects it otherwise. */
  #onSendError(queue: PartitionQueue, error: unknown): void {
    // Batches in flight get their own answer.
    if (isTransient(error) || queue.isInFlight) {
      this.#cluster.forgetTopic(queue.topic);
      const waitMs = queue.retryLater(performance.now(), error);
      // Timers may fire a little early.
      setTimeout(() => this.#dispatch(), waitMs + 1);
    } else if (!queue.split(error)) {
      this.#reject(queue, error);
    }
  }

  #reject(queue: PartitionQueue, error: unknown): void {
    this.#producers.renew();
    queue.rejectBatch(asLogError(error, `append to "${queue.topic}" partition ${queue.partition}`));
  }

  #release(queue: PartitionQueue): void {
    if (queue.isEmpty) this.#ready.delete(queue);
    else this.#ready.add(queue);
    if (this.#ready.size > 0) this.#schedule();
  }

  /** Rejects timed-out records and dispatches retries that are due. */
  #sweep(): void {
    const now = performance.now();
    for (const queue of [...this.#queues.values()].filter(({ isEmpty }) => !isEmpty)) {
      const error =
        queue.lastError ?? new LogError('unavailable', `cannot append: the brokers are too slow${this.#quota}`);
      if (queue.expireBatch(now, asLogError(error, `append to "${queue.topic}"`))) this.#producers.renew();
      queue.expireWaiting(now, asLogError(error, `append to "${queue.topic}"`));
      if (queue.isEmpty) this.#ready.delete(queue);
    }
    if (this.#inFlight.size === 0) this.#stopSweeping();
    else this.#dispatch();
  }

  #stopSweeping(): void {
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }

  /** Rejects new appends and waits for those in flight. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.allSettled(this.#inFlight);
    this.#stopSweeping();
  }
}

/** Sends batches in one request, which is written before this returns. Never rejects. */
async function produce(
  connection: BrokerConnection,
  sent: readonly SentBatch[],
  timeoutMs: number,
): Promise<(queue: PartitionQueue) => BatchAnswer> {
  const batches = sent.map(({ queue: { topic, partition }, batch }) => ({ topic, partition, batch: batch.bytes }));
  try {
    const request = produceRequest(batches, { transactionalId: null, timeoutMs });
    const results = decodeProduceResponse(await connection.send(request, timeoutMs + GRACE_MS));
    const byPartition = new Map(results.map((result) => [partitionKey(result), result]));
    return (queue) => {
      const { errorCode = REQUEST_TIMED_OUT, baseOffset = -1 } = byPartition.get(partitionKey(queue)) ?? {};
      return errorCode === 0 ? { kind: 'written', baseOffset } : { kind: 'failed', error: new BrokerError(errorCode) };
    };
  } catch (error) {
    return () => ({ kind: 'failed', error });
  }
}

/** Returns the time until a deadline in monotonic ms, but enough for one attempt. */
function timeUntil(deadline: number): number {
  return Math.max(MIN_TIMEOUT_MS, Math.ceil(deadline - performance.now()));
}

/** Stops waiting after `ms`. The work continues, so the next attempt can use its result. */
function ready<T>(ms: number, work: Promise<T>): Promise<T> {
  return withTimeout(work, ms, () => Promise.reject(new ConnectionLostError(`not ready within ${ms} ms`)));
}
