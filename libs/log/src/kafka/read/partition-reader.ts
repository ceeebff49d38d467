import type { Logger } from '@tandem/runtime/telemetry';
import { Backoff, sleep, unlessAborted } from '@tandem/runtime/time';

import { LogError } from '../../log-error.ts';
import type { ReadRequest } from '../../log.ts';
import { endOfRead } from '../../read.ts';
import type { LogRecord, RecordBatch } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { TopicLife } from '../cluster/topic-lives.ts';
import { asLogError, BrokerError, expectOk, isTransient } from '../wire/errors.ts';
import { type BatchDamage, decodeBatches } from '../wire/record-batch.ts';
import { FIRST_BACKOFF_MS } from '../wire/retry.ts';
import type { Fetch, Fetcher } from './fetcher.ts';
import type { Offsets } from './offsets.ts';
import { ReadAhead } from './read-ahead.ts';
import { ReplicaChoice } from './replica-choice.ts';

/** The dependencies shared by all readers. */
export interface ReadContext {
  readonly cluster: Pick<Cluster, 'leadership' | 'forgetTopic' | 'lives'>;
  readonly fetcher: Pick<Fetcher, 'fetch'>;
  /** Returns the rack from which a topic is best read, or nothing if only its leaders are. */
  readonly rackFor: (topic: string) => string;
  readonly offsets: Pick<Offsets, 'bounds'>;
  /** Called for each fetch failure that needs operator action. If it throws, the read ends. */
  readonly onLastingError: (error: LogError) => void;
  /** Called for each damaged batch that a reader skips. */
  readonly onDamage: () => void;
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
  readonly isCompacted: boolean;
}

const DEFAULT_BATCH_BYTES = 4 * 1_048_576;
/** A compressed response is inflated to this multiple of the fetch's size, and the rest is fetched again. */
const MAX_INFLATION = 8;
const MAX_BACKOFF_MS = 1000;
const REFETCH_MS = 100;

/** Implements `RecordReader.read`, prefetching one response ahead of the consumer. */
export async function* readPartition(context: ReadContext, request: ReadRequest): AsyncGenerator<RecordBatch> {
  const reader = new PartitionReader(context, request);
  try {
    for (let prefetch = reader.next(request.from); ;) {
      const waitingSinceMs = performance.now();
      const fetched = await prefetch;
      if (fetched === undefined) break;
      reader.ahead.handOver(performance.now() - waitingSinceMs);
      prefetch = reader.next(fetched.nextOffset);
      // A consumer that stops early never awaits this promise.
      prefetch.catch(() => undefined);
      for (const batch of toBatches(fetched, { ...request, until: reader.until })) {
        if (reader.ended) break;
        yield batch;
      }
      reader.ahead.consumed();
    }
    reader.expectOpen();
  } finally {
    reader.stop();
  }
}

/** Trims a response to the requested range and splits it into batches. */
function* toBatches({ lostFrom, isCompacted, ...fetched }: Fetched, request: ReadRequest): Generator<RecordBatch> {
  const { topic, partition, until = Infinity, maxBatchBytes = DEFAULT_BATCH_BYTES } = request;
  const records = fetched.records.filter((record) => record.offset < until);
  let lost = lostFrom === undefined ? {} : { lostFrom };
  const compacted = isCompacted ? { isCompacted } : {};
  const hasNews = isCompacted || lostFrom !== undefined;
  for (const chunk of hasNews && records.length === 0 ? [[]] : chunkBySize(records, maxBatchBytes)) {
    const last = chunk.at(-1);
    const isLast = last === records.at(-1);
    const nextOffset = isLast ? Math.min(fetched.nextOffset, until) : (last?.offset ?? 0) + 1;
    yield { topic, partition, records: chunk, nextOffset, end: fetched.end, ...lost, ...compacted };
    lost = {};
  }
}

class PartitionReader {
  /** The offset at which the read ends. With `catchUp`, it follows the end of the partition. */
  until: number;
  readonly ahead: ReadAhead;
  readonly #context: ReadContext;
  readonly #request: ReadRequest;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #backoff = new Backoff({ firstMs: FIRST_BACKOFF_MS, maxMs: MAX_BACKOFF_MS });
  readonly #replicas: ReplicaChoice;
  #expects: Fetch['expects'] = 'unknown';
  #lost: Pick<Fetched, 'lostFrom'> = {};
  /** The topic that the read began in. */
  #life: TopicLife | undefined;

  constructor(context: ReadContext, request: ReadRequest) {
    this.#context = context;
    this.#request = request;
    this.until = request.until ?? Infinity;
    // Only the leader knows the end that such a read has to catch up with.
    this.#replicas = new ReplicaChoice(request.catchUp === true ? '' : context.rackFor(request.topic));
    const { signal } = request;
    this.#signal = AbortSignal.any([this.#stop.signal, context.closing, ...(signal === undefined ? [] : [signal])]);
    this.ahead = new ReadAhead(request.maxBatchBytes ?? DEFAULT_BATCH_BYTES);
    // A consumer that aborts may never return to the iteration.
    if (!this.ended) this.#signal.addEventListener('abort', () => this.ahead.close(), { once: true });
  }

  get ended(): boolean {
    return this.#signal.aborted;
  }

  stop(): void {
    this.#stop.abort();
  }

  /** Throws if the read ended because the log was closed. */
  expectOpen(): void {
    const { signal } = this.#request;
    if (this.#context.closing.aborted && signal?.aborted !== true) {
      throw new LogError('closed', `cannot read "${this.#request.topic}": the log was closed`);
    }
  }

  /** Returns the next visible records, retrying on failure, or `undefined` once the read has ended. */
  async next(from: number): Promise<Fetched | undefined> {
    this.#lost = {};
    for (let offset = from; offset < this.until && !this.ended;) {
      try {
        const fetched = await this.#unlessEnded(this.#fetch(offset));
        if (fetched === undefined) return undefined;
        this.#backoff.reset();
        const hasNews = fetched.records.length > 0 || fetched.isCompacted || fetched.lostFrom !== undefined;
        if (hasNews) return { ...fetched, ...this.#lost };
        offset = fetched.nextOffset;
      } catch (error) {
        this.ahead.failed();
        offset = await this.#recover(error, offset);
      }
    }
    return undefined;
  }

  /** Returns as soon as the read is aborted. The connection is released when the response arrives. */
  async #unlessEnded<T>(work: Promise<T>): Promise<T | undefined> {
    work.catch(() => undefined);
    if (this.ended) return undefined;
    return unlessAborted(work, this.#signal).catch((error: unknown) => {
      if (!this.ended) throw error;
      return undefined;
    });
  }

  async #fetch(offset: number): Promise<Fetched> {
    const { cluster, fetcher } = this.#context;
    const { topic, partition, reportsCompaction = false } = this.#request;
    const leadership = await cluster.leadership(topic, partition);
    this.#life ??= cluster.lives.of(topic);
    this.#life?.signal.throwIfAborted();
    const { leader, epoch: leaderEpoch } = leadership;
    const maxBytes = this.ahead.reserve();
    const fetch = { topic, partition, leaderEpoch, offset, maxBytes, expects: this.#expects, signal: this.#signal };
    const response = await fetcher.fetch({ ...fetch, ...this.#replicas.next(leader) });
    const { errorCode, highWatermark, lastStableOffset, batches, aborted } = response;
    expectOk(errorCode);
    this.#life?.signal.throwIfAborted();
    this.#replicas.answered(offset, response);
    this.until = Math.max(this.until, endOfRead(this.#request, lastStableOffset));
    const {
      records,
      nextOffset = offset,
      isCompacted,
      damage,
    } = decodeBatches(
      batches,
      offset,
      aborted,
      MAX_INFLATION * maxBytes,
      highWatermark > offset ? highWatermark : Infinity,
    );
    this.ahead.answered(batches.length, nextOffset - offset, Math.min(this.until, lastStableOffset) - nextOffset);
    this.#expects = lastStableOffset > nextOffset ? 'records' : 'nothing';
    const end = Math.max(highWatermark, nextOffset);
    const fetched = { records, nextOffset, end, isCompacted: reportsCompaction && isCompacted };
    if (nextOffset > offset) this.#replicas.passed();
    else if (damage !== undefined) {
      if (!this.#replicas.damaged(leadership)) return { ...fetched, ...this.#skip(offset, damage) };
      await sleep(REFETCH_MS, this.#signal);
    }
    return fetched;
  }

  #skip(from: number, { to, cause }: BatchDamage): Pick<Fetched, 'lostFrom' | 'nextOffset'> {
    const { topic, partition } = this.#request;
    const fields = { topic, partition, from, to, cause, remedy: 'check the disks of the brokers' };
    this.#context.logger.error(fields, 'cannot read a part of the log: a batch is damaged, and is skipped');
    this.#context.onDamage();
    this.#replicas.passed();
    return { lostFrom: from, nextOffset: to };
  }

  /** Backs off and returns the offset to resume from, which is never lower than `offset`. */
  async #recover(error: unknown, offset: number): Promise<number> {
    if (this.#replicas.failed()) return offset;
    if (error instanceof BrokerError && error.type === 'OFFSET_OUT_OF_RANGE') {
      const next = await this.#skipRemoved(offset);
      if (next > offset) return next;
    } else this.#onFetchError(error);
    await sleep(this.#backoff.next(), this.#signal);
    return offset;
  }

  #onFetchError(error: unknown): void {
    const { topic, partition } = this.#request;
    const failure = asLogError(error, `read "${topic}" partition ${partition}`);
    if (error === failure && !failure.retryable) throw failure;
    if (error instanceof RangeError) {
      throw new LogError('misconfigured', failure.message, { cause: error });
    }
    this.#context.cluster.forgetTopic(topic);
    if (failure.reason === 'misconfigured' || !isTransient(error)) this.#context.onLastingError(failure);
    else this.#context.logger.debug({ topic, partition, cause: failure.message }, 'Fetch failed, retrying');
  }

  /** A stale leader also reports "out of range", so this checks the bounds of the confirmed leader. */
  async #skipRemoved(offset: number): Promise<number> {
    const { cluster, offsets, logger, onLastingError } = this.#context;
    const { topic, partition, failsPastEnd = false } = this.#request;
    // Only new metadata shows whether it is still the same topic.
    cluster.forgetTopic(topic);
    const bounds = await this.#unlessEnded(offsets.bounds(topic, partition)).catch(() => undefined);
    this.#life?.signal.throwIfAborted();
    if (bounds === undefined) return offset;
    const { start, end } = bounds;
    // Records appended later between the end and our offset will never be read either.
    if (offset < start || offset > end) this.#lost = { lostFrom: Math.min(offset, end), ...this.#lost };
    if (offset < start)
      logger.warn(
        { topic, partition, offset, start },
        'Retention has removed the requested offset; resuming from the oldest record',
      );
    if (offset > end) {
      const cause = 'the partition ends before that offset, so the brokers lost records or the topic was recreated';
      const message = `cannot read "${topic}" partition ${partition} from offset ${offset}: ${cause}`;
      if (failsPastEnd) throw new LogError('unknown-topic', message);
      onLastingError(new LogError('misconfigured', message));
    }
    return Math.max(offset, start);
  }
}

/** Splits records into chunks with at most `maxBytes` of keys and values. A larger record gets its own chunk. */
export function chunkBySize(records: readonly LogRecord[], maxBytes: number): readonly (readonly LogRecord[])[] {
  const chunks: LogRecord[][] = [];
  let chunk: LogRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    const size = (record.key?.length ?? 0) + (record.value?.length ?? 0);
    if (chunk.length > 0 && bytes + size > maxBytes) {
      chunks.push(chunk);
      chunk = [];
      bytes = 0;
    }
    chunk.push(record);
    bytes += size;
  }
  if (chunk.length > 0) chunks.push(chunk);
  return chunks;
}
