import { endOfRead } from '../../view.ts';
import { LogError } from '../../log-error.ts';
import { type LogRecord, type RecordBatch } from '../../record.ts';
import { type ReadRequest } from '../../log.ts';
import { type Logger } from '@tandem/runtime/telemetry';
import { type Cluster } from '../cluster/cluster.ts';
import { type BrokerConnection } from '../wire/connection.ts';
import { decodeBatches, UnreadableBatchError } from '../wire/decode-batch.ts';
import { asLogError, BrokerError, expectOk, isTransient } from '../wire/errors.ts';
import { decodeFetchAnswer, fetchRequest } from '../wire/fetch.ts';
import { Backoff, pause } from '../wire/retry.ts';
import { chunkBySize } from './chunk.ts';
import { type FetchConnections } from './fetch-connections.ts';
import { type Offsets } from './offsets.ts';

/** Lends connections for fetches: see `FetchConnections`. */
export interface FetchLender extends Pick<FetchConnections, 'isCrowded'> {
  use(nodeId: number, request: (connection: Pick<BrokerConnection, 'send'>) => Promise<Buffer>): Promise<Buffer>;
}

/** What readers share. */
export interface ReadContext {
  readonly cluster: Pick<Cluster, 'leadership' | 'forgetTopic'>;
  readonly connections: FetchLender;
  readonly offsets: Pick<Offsets, 'bounds'>;
  /** Called each time a fetch fails for a reason that does not pass by itself. If it throws, the read ends. */
  readonly onLastingError: (error: LogError) => void;
  readonly logger: Logger;
  /** Aborted when the log is closed. */
  readonly closing: AbortSignal;
}

interface Fetched {
  readonly records: readonly LogRecord[];
  readonly nextOffset: number;
  readonly end: number;
  /** See `RecordBatch`. */
  readonly lostFrom?: number;
}

const DEFAULT_BATCH_BYTES = 4 * 1_048_576;
/** How long a broker holds a fetch when there is nothing new. */
const LONG_POLL_MS = 1000;
/** The same, when there are more readers than connections. */
const CROWDED_POLL_MS = 50;
const FETCH_GRACE_MS = 10_000;
const MAX_BACKOFF_MS = 1000;

/** Reads a partition from an offset on; see `RecordReader.read`. Fetches one answer ahead of its consumer. */
export async function* readPartition(context: ReadContext, request: ReadRequest): AsyncGenerator<RecordBatch> {
  const reader = new PartitionReader(context, request);
  try {
    for (let ahead = reader.next(request.from); ;) {
      const fetched = await ahead;
      if (fetched === undefined) break;
      ahead = reader.next(fetched.nextOffset);
      // Whoever stops consuming never awaits it.
      ahead.catch(() => undefined);
      for (const batch of batchesOf(fetched, { ...request, until: reader.until })) {
        if (reader.ended) break;
        yield batch;
      }
    }
    reader.expectOpen();
  } finally {
    reader.stop();
  }
}

/** An answer, cut to what was asked for. */
function* batchesOf({ lostFrom, ...fetched }: Fetched, request: ReadRequest): Generator<RecordBatch> {
  const { topic, partition, until = Infinity, maxBatchBytes = DEFAULT_BATCH_BYTES } = request;
  const records = fetched.records.filter((record) => record.offset < until);
  let lost = lostFrom === undefined ? {} : { lostFrom };
  for (const chunk of chunkBySize(records, maxBatchBytes)) {
    const last = chunk.at(-1);
    const isLast = last === records.at(-1);
    const nextOffset = isLast ? Math.min(fetched.nextOffset, until) : (last?.offset ?? 0) + 1;
    yield { topic, partition, records: chunk, nextOffset, end: fetched.end, ...lost };
    lost = {};
  }
}

class PartitionReader {
  /** Where the read ends. It moves on with the partition if the request says `catchUp`. */
  until: number;
  readonly #context: ReadContext;
  readonly #request: ReadRequest;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #backoff = new Backoff(MAX_BACKOFF_MS);
  #lost: Pick<Fetched, 'lostFrom'> = {};

  constructor(context: ReadContext, request: ReadRequest) {
    this.#context = context;
    this.#request = request;
    this.until = request.until ?? Infinity;
    const { signal } = request;
    this.#signal = AbortSignal.any([this.#stop.signal, context.closing, ...(signal === undefined ? [] : [signal])]);
  }

  get ended(): boolean {
    return this.#signal.aborted;
  }

  stop(): void {
    this.#stop.abort();
  }

  /** After the end of a read: was it the log's end? */
  expectOpen(): void {
    const { signal } = this.#request;
    if (this.#context.closing.aborted && signal?.aborted !== true) {
      throw new LogError('closed', `cannot read "${this.#request.topic}": the log was closed`);
    }
  }

  /** The next visible records from an offset on; `undefined` when reading is over. Waits out failures. */
  async next(from: number): Promise<Fetched | undefined> {
    this.#lost = {};
    for (let offset = from; offset < this.until && !this.ended;) {
      try {
        const fetched = await this.#unlessEnded(this.#fetch(offset));
        if (fetched === undefined) return undefined;
        this.#backoff.reset();
        if (fetched.records.length > 0) return { ...fetched, ...this.#lost };
        offset = fetched.nextOffset;
      } catch (error) {
        offset = await this.#recover(error, offset);
      }
    }
    return undefined;
  }

  /** An abort does not wait for the broker's answer; the connection becomes free when it comes. */
  async #unlessEnded<T>(work: Promise<T>): Promise<T | undefined> {
    work.catch(() => undefined);
    if (this.ended) return undefined;
    let onAbort = (): void => undefined;
    const aborted = new Promise<undefined>((resolve) => {
      onAbort = () => resolve(undefined);
      this.#signal.addEventListener('abort', onAbort, { once: true });
    });
    try {
      return await Promise.race([work, aborted]);
    } finally {
      this.#signal.removeEventListener('abort', onAbort);
    }
  }

  async #fetch(offset: number): Promise<Fetched> {
    const { cluster, connections } = this.#context;
    const { topic, partition, maxBatchBytes: maxBytes = DEFAULT_BATCH_BYTES } = this.#request;
    const { leader, epoch: leaderEpoch } = await cluster.leadership(topic, partition);
    const maxWaitMs = connections.isCrowded(leader) ? CROWDED_POLL_MS : LONG_POLL_MS;
    const payload = await connections.use(leader, (connection) => {
      const request = fetchRequest({ topic, partition, leaderEpoch, offset, maxBytes, maxWaitMs });
      return connection.send(request, maxWaitMs + FETCH_GRACE_MS);
    });
    const answer = decodeFetchAnswer(payload);
    expectOk(answer.errorCode);
    this.until = Math.max(this.until, endOfRead(this.#request, answer.lastStableOffset));
    const { records, nextOffset = offset } = decodeBatches(answer.batches, offset, answer.aborted);
    return { records, nextOffset, end: Math.max(answer.highWatermark, nextOffset) };
  }

  /** Waits before the next try, and returns the offset to go on from. That is never a lower one. */
  async #recover(error: unknown, offset: number): Promise<number> {
    if (error instanceof BrokerError && error.type === 'OFFSET_OUT_OF_RANGE') {
      const next = await this.#skipRemoved(offset);
      if (next > offset) return next;
    } else this.#failed(error);
    await pause(this.#backoff.next(), this.#signal);
    return offset;
  }

  #failed(error: unknown): void {
    const { topic, partition } = this.#request;
    const failure = asLogError(error, `read "${topic}" partition ${partition}`);
    if (error === failure && !failure.retryable) throw failure;
    if (error instanceof UnreadableBatchError || error instanceof RangeError) {
      throw new LogError('misconfigured', failure.message, { cause: error });
    }
    this.#context.cluster.forgetTopic(topic);
    if (failure.reason === 'misconfigured' || !isTransient(error)) this.#context.onLastingError(failure);
    else this.#context.logger.debug({ topic, partition, cause: failure.message }, 'Fetching failed, trying again');
  }

  /** A former leader also says "out of range", so only the bounds of the present one decide. */
  async #skipRemoved(offset: number): Promise<number> {
    const { offsets, logger, onLastingError } = this.#context;
    const { topic, partition } = this.#request;
    const bounds = await this.#unlessEnded(offsets.bounds(topic, partition)).catch(() => undefined);
    if (bounds === undefined) return offset;
    const { start, end } = bounds;
    // What is appended between the end and the position is never read either.
    if (offset < start || offset > end) this.#lost = { lostFrom: Math.min(offset, end), ...this.#lost };
    if (offset < start)
      logger.warn(
        { topic, partition, offset, start },
        'Retention has removed the position; reading from the oldest record',
      );
    if (offset > end) {
      const cause = 'it ends before that, so the brokers have lost records or the topic was created anew';
      onLastingError(
        new LogError('misconfigured', `cannot read "${topic}" partition ${partition} from offset ${offset}: ${cause}`),
      );
    }
    return Math.max(offset, start);
  }
}
