// Kafka numbers records itself. To give each record the offset that it had, the gaps between them are filled with the
// records of a transaction that is aborted. No reader of committed records sees those, whatever format it knows.
import type { Logger } from '@tandem/runtime/telemetry';

import type { TopicPartition } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import type { LogRecord, OutgoingRecord } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { splitBatches } from '../group/transaction-outputs.ts';
import { PATIENT_TIMEOUT_MS, TransactionalProducer } from '../group/transaction.ts';
import type { Offsets } from '../read/offsets.ts';
import { notYetApplied } from '../topics/topic-config.ts';
import { expectOk } from '../wire/errors.ts';
import { decodeProduceResponse, produceRequest } from '../wire/produce.ts';
import { encodeBatch } from '../wire/record-batch.ts';
import { retry } from '../wire/retry.ts';
import { stretchesOf } from './stretches.ts';

export interface FillContext {
  readonly cluster: Cluster;
  readonly offsets: Offsets;
  readonly logger: Logger;
  readonly timeoutMs: number;
  readonly closing: AbortSignal;
}

/** What an empty partition is to hold. Its topic must have been created with `isBeingFilled`. */
export interface PartitionFill extends TopicPartition {
  /** In the order of their offsets, none of which is below `start`. */
  readonly records: AsyncIterable<readonly LogRecord[]>;
  /** The caller may delete the offsets below this one afterwards. */
  readonly start: number;
  /** The partition ends here or later. */
  readonly end: number;
}

/** A record of padding takes at most ten bytes, so that this many fit a batch. */
const PADDING_PER_BATCH = 80_000;
/** A compacted topic refuses records without a key. */
const PADDING_KEY = Uint8Array.of(0);
const NO_PRODUCER = { producerId: '-1', producerEpoch: -1, baseSequence: -1, transactional: false };
const MAX_SEQUENCE = 0x8000_0000;
/** The brokers would abort a transaction at its timeout, and their marker would take the offset of a record. */
const OPEN_SHARE = 1 / 3;

/** Takes over a partition's transactional id, which aborts the transaction of a filler that was killed. */
export function openPadder(context: FillContext, { topic, partition }: TopicPartition): Promise<TransactionalProducer> {
  const { cluster, timeoutMs, logger, closing } = context;
  return TransactionalProducer.open(cluster, {
    transactionalId: `${topic}.${partition}.fill`,
    transactionTimeoutMs: PATIENT_TIMEOUT_MS,
    timeoutMs,
    guard: () => Promise.resolve(),
    signal: closing,
    logger,
  });
}

/** Writes records to an empty partition with their offsets and append times. */
export class PartitionFiller {
  readonly #context: FillContext;
  readonly #fill: PartitionFill;
  #padder: TransactionalProducer | undefined;
  /** When the open transaction began, in monotonic ms. */
  #openedAt: number | undefined;
  #sequence = 0;
  #next = 0;

  constructor(context: FillContext, fill: PartitionFill) {
    this.#context = context;
    this.#fill = fill;
  }

  async run(): Promise<void> {
    const { topic, partition, records: batches, start, end } = this.#fill;
    // Kafka refuses a record from the future, which a clock that was ahead may have left.
    const nowMs = Date.now();
    let timeMs = nowMs;
    for await (const { offset, records, isCut } of stretchesOf(batches)) {
      const copies = records.map(({ key, value, headers, timestampMs }): OutgoingRecord => {
        return { topic, partition, key, value, headers, appendedMs: Math.min(timestampMs, nowMs) };
      });
      timeMs = copies[0]?.appendedMs ?? nowMs;
      await this.#padTo(start, timeMs, true);
      // A marker has the present time, which makes look-ups by time dearer, so one transaction spans many gaps.
      await this.#padTo(offset, timeMs, isCut);
      for (const batch of splitBatches(copies)) await this.#send(encodeBatch(batch, NO_PRODUCER), batch.length, null);
    }
    await this.#padTo(end, timeMs, true);
    if (this.#openedAt !== undefined) await this.#abort();
  }

  /** @param aborts whether the transaction ends in this gap, whose last offset then goes to its marker */
  async #padTo(offset: number, timeMs: number, aborts: boolean): Promise<void> {
    const { topic, partition } = this.#fill;
    const padding: OutgoingRecord = { topic, partition, key: PADDING_KEY, value: null, appendedMs: timeMs };
    while (this.#next < offset) {
      const padder = (this.#padder ??= await openPadder(this.#context, this.#fill));
      if (this.#openedAt === undefined) {
        this.#openedAt = performance.now();
        await padder.begin(this.#fill);
      }
      const isOld = performance.now() - this.#openedAt > OPEN_SHARE * padder.transactionTimeoutMs;
      const count = Math.min(PADDING_PER_BATCH, offset - this.#next - Number(aborts));
      if (isOld || count === 0) {
        await this.#abort();
        continue;
      }
      const origin = { ...padder.fields, baseSequence: this.#sequence, transactional: true };
      const batch = encodeBatch(new Array<OutgoingRecord>(count).fill(padding), origin);
      await this.#send(batch, count, origin.transactionalId);
      this.#sequence = (this.#sequence + count) % MAX_SEQUENCE;
    }
  }

  /** The coordinator answers before the partition has the marker, which must come before the next record. */
  async #abort(): Promise<void> {
    const { offsets, timeoutMs } = this.#context;
    await this.#padder?.abort();
    this.#openedAt = undefined;
    this.#next++;
    await retry({ timeoutMs, firstPauseMs: 2 }, async () => {
      if ((await offsets.bounds(this.#fill.topic, this.#fill.partition)).end < this.#next) throw notYetApplied();
    });
  }

  async #send(batch: Buffer, count: number, transactionalId: string | null): Promise<void> {
    const { cluster, timeoutMs } = this.#context;
    const { topic, partition } = this.#fill;
    const request = produceRequest([{ topic, partition, batch }], { transactionalId, timeoutMs });
    const offset = await retry({ timeoutMs, now: cluster.throttling.unthrottledNow }, async () => {
      try {
        const leader = await cluster.connection(await cluster.leader(topic, partition), `fill ${partition % 4}`);
        const [result] = decodeProduceResponse(await leader.send(request));
        if (result === undefined) throw notYetApplied();
        expectOk(result.errorCode);
        return result.baseOffset;
      } catch (error) {
        cluster.forgetTopic(topic);
        throw error;
      }
    });
    if (offset !== this.#next) {
      const cause = 'something else writes to it, or a request was repeated';
      throw new LogError('misconfigured', `cannot fill "${topic}": offset ${this.#next} is taken; ${cause}`);
    }
    this.#next += count;
  }
}
