import { Backoff } from '@tandem/runtime/time';

import { LogError } from '../../log-error.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { BatchCompression } from '../wire/codecs.ts';
import { BrokerError } from '../wire/errors.ts';
import type { Producer } from '../wire/messages.ts';
import { encodeBatch, MAX_BATCH_BYTES } from '../wire/record-batch.ts';
import { FIRST_BACKOFF_MS } from '../wire/retry.ts';
import type { PendingAppend } from './pending-append.ts';

interface QueuedRecord {
  readonly record: OutgoingRecord;
  /** An upper bound on the encoded size. */
  readonly bytes: number;
  readonly pending: PendingAppend;
  /** The record's index in the `append` call. */
  readonly index: number;
}

/** What became of one attempt to send a batch. */
export type BatchAnswer =
  | { readonly kind: 'written'; readonly baseOffset: number }
  | { readonly kind: 'failed'; readonly error: unknown };

/** Records that have got their sequence numbers. Every attempt sends the same bytes. */
export interface Batch {
  readonly records: readonly QueuedRecord[];
  readonly bytes: Buffer;
  readonly baseSequence: number;
  state: BatchAnswer | { readonly kind: 'due' | 'in-flight' };
  /** Whether an attempt has ended with anything but a refusal that rules it out. */
  mayBeWritten: boolean;
}

/** Brokers recognise a repeat among the last five batches of a producer in a partition. */
export const MAX_IN_FLIGHT = 5;
const MAX_BACKOFF_MS = 500;
/** A request ends within this time of its deadline, unless it waits behind one that a quota holds back. */
const OVERDUE_MS = 400;
const TOO_LARGE = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']);
const NOT_WRITTEN = new Set([...TOO_LARGE, 'OUT_OF_ORDER_SEQUENCE_NUMBER']);
const MAX_SEQUENCE = 0x7fff_ffff;

/**
 * Holds one partition's records, in order, and its producer sequence. Several batches can be in flight. If one fails,
 * the broker refuses those behind it for the gap in the sequence, and all are sent again.
 */
export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  /** True during a leader lookup. */
  findingLeader = false;
  /** The error of the last attempt, if it failed. */
  lastError: unknown;
  readonly #compression: BatchCompression;
  #waiting: QueuedRecord[] = [];
  #waitingBytes = 0;
  /** The batches that are not acknowledged, oldest first. */
  #batches: Batch[] = [];
  #sequence: { readonly producer: Producer; next: number } | undefined;
  #lastProducer: Producer | undefined;
  /**
   * The broker that acknowledged the last batch, unless something has failed since. Only that one gets several at
   * once: a broker that does not know the producer yet takes any sequence number, so a batch could overtake there.
   */
  #provenLeader: number | undefined;
  #leader: number | undefined;
  #maxBatchBytes = MAX_BATCH_BYTES;
  #notBefore = 0;
  readonly #backoff = new Backoff({ firstMs: FIRST_BACKOFF_MS, maxMs: MAX_BACKOFF_MS });

  constructor(topic: string, partition: number, compression: BatchCompression = 'none') {
    this.topic = topic;
    this.partition = partition;
    this.#compression = compression;
  }

  push(record: QueuedRecord): void {
    this.#waiting.push(record);
    this.#waitingBytes += record.bytes;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0 && this.#waiting.length === 0;
  }

  get isInFlight(): boolean {
    return this.#batches.some(({ state }) => state.kind === 'in-flight');
  }

  /** Whether the next batch may be sent to that broker now. */
  sendable(now: number, leader: number | undefined): boolean {
    const hasNext = this.#due !== undefined || (this.#waiting.length > 0 && this.#batches.length < MAX_IN_FLIGHT);
    if (!hasNext || this.findingLeader || now < this.#notBefore) return false;
    return !this.isInFlight || (leader !== undefined && leader === this.#provenLeader);
  }

  get #due(): Batch | undefined {
    return this.#batches.find(({ state }) => state.kind === 'due');
  }

  /** An upper bound on the size of the records that are in no batch yet. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** An upper bound on the size of the next batch. */
  get nextBytes(): number {
    const first = this.#waiting[0]?.bytes ?? 0;
    return this.#due?.bytes.length ?? Math.max(first, Math.min(this.#maxBatchBytes, this.#waitingBytes));
  }

  /** Whether a producer is needed before {@link takeBatch}. */
  get needsProducer(): boolean {
    return this.#sequence === undefined;
  }

  /** Starts a new sequence at 0, unless one is running or the last one had that producer. */
  startSequence(producer: Producer): void {
    if (this.#sequence !== undefined || producer === this.#lastProducer) return;
    this.#lastProducer = producer;
    this.#sequence = { producer, next: 0 };
  }

  /** The deadline of the oldest record, in monotonic ms. */
  get deadline(): number {
    return (this.#batches[0]?.records ?? this.#waiting)[0]?.pending.deadline ?? Infinity;
  }

  /** Returns the oldest batch that has to be sent again, or else a new one. It is in flight until it is answered. */
  takeBatch(leader: number): Batch {
    const batch = this.#due ?? this.#encode();
    batch.state = { kind: 'in-flight' };
    if (leader !== this.#provenLeader) this.#provenLeader = undefined;
    this.#leader = leader;
    return batch;
  }

  #encode(): Batch {
    const sequence = this.#sequence;
    if (sequence === undefined) throw new Error('a batch needs a producer');
    const records = this.#waiting.slice(0, this.#batchLength());
    const baseSequence = sequence.next;
    const bytes = encodeBatch(
      records.map(({ record }) => record),
      { baseSequence, transactional: false, ...sequence.producer },
      this.#compression,
    );
    this.#dequeue(records.length);
    sequence.next = (baseSequence + records.length) % (MAX_SEQUENCE + 1);
    const batch: Batch = { records, bytes, baseSequence, state: { kind: 'due' }, mayBeWritten: false };
    this.#batches.push(batch);
    return batch;
  }

  #dequeue(count: number): QueuedRecord[] {
    const records = this.#waiting.splice(0, count);
    this.#waitingBytes -= bytesOf(records);
    return records;
  }

  #requeue(batches: readonly Batch[]): void {
    this.#waiting = [...batches.flatMap(({ records }) => records), ...this.#waiting];
    this.#waitingBytes = bytesOf(this.#waiting);
  }

  #batchLength(): number {
    let bytes = 0;
    const end = this.#waiting.findIndex((record, i) => {
      bytes += record.bytes;
      return i > 0 && bytes > this.#maxBatchBytes;
    });
    return end < 0 ? this.#waiting.length : end;
  }

  /**
   * Notes the answer to a batch, and acknowledges the written ones in order. If the oldest has failed, this returns its
   * failure once nothing is in flight. All batches are then due again.
   */
  answer(batch: Batch, answer: BatchAnswer): { readonly error: unknown } | undefined {
    // It has been rejected meanwhile.
    if (!this.#batches.includes(batch)) return undefined;
    batch.state = answer;
    batch.mayBeWritten ||= answer.kind === 'written' || !hasType(answer.error, NOT_WRITTEN);
    for (let head = this.#batches[0]; head?.state.kind === 'written'; head = this.#batches[0]) {
      this.#batches.shift();
      this.#acknowledge(head, head.state.baseOffset);
    }
    if (this.#batches.some(({ state }) => state.kind === 'failed')) this.#provenLeader = undefined;
    const failure = this.#batches[0]?.state;
    if (failure?.kind !== 'failed' || this.isInFlight) return undefined;
    for (const each of this.#batches) each.state = { kind: 'due' };
    return failure;
  }

  #acknowledge({ records }: Batch, baseOffset: number): void {
    this.#provenLeader = this.#leader;
    this.#resetBackoff();
    let offset = baseOffset;
    for (const { pending, index } of records) pending.acknowledge(index, offset++);
  }

  #resetBackoff(): void {
    this.#notBefore = 0;
    this.lastError = undefined;
    this.#backoff.reset();
  }

  /** Keeps the batches for a retry and returns the backoff in ms. */
  retryLater(now: number, error: unknown): number {
    const waitMs = this.#backoff.next();
    this.lastError = error;
    this.#notBefore = now + waitMs;
    return waitMs;
  }

  /**
   * Splits a multi-record batch that the broker rejected as too large. Neither it nor those behind it were written, so
   * their sequence numbers can be reused.
   */
  split(error: unknown): boolean {
    const [head, ...behind] = this.#batches;
    if (head === undefined || this.#sequence === undefined || head.records.length < 2) return false;
    if (!hasType(error, TOO_LARGE) || behind.some(({ mayBeWritten }) => mayBeWritten)) return false;
    this.#maxBatchBytes = Math.ceil(Math.min(bytesOf(head.records), this.#maxBatchBytes) / 2);
    this.#sequence.next = head.baseSequence;
    this.#requeue(this.#batches.splice(0));
    this.#resetBackoff();
    return true;
  }

  /**
   * Rejects the oldest batch, or the next one if none is encoded yet, and ends the sequence. A batch behind it is
   * rejected too if it may be written, because a broker would not recognise it under another producer id. So is the
   * rest of each failed append, which would otherwise overtake its beginning.
   */
  rejectBatch(error: LogError): void {
    const [head, ...behind] = this.#batches.splice(0);
    const isDoubtful = ({ mayBeWritten, state }: Batch): boolean => mayBeWritten || state.kind === 'in-flight';
    const records = head?.records ?? this.#dequeue(this.#batchLength());
    const doubtful = behind.filter(isDoubtful).flatMap((batch) => batch.records);
    const failed = new Set([...records, ...doubtful].map(({ pending }) => pending));
    const rest = [...behind.flatMap((batch) => (isDoubtful(batch) ? [] : batch.records)), ...this.#waiting];
    this.#waiting = rest.filter(({ pending }) => !failed.has(pending));
    this.#waitingBytes = bytesOf(this.#waiting);
    this.#sequence = undefined;
    this.#provenLeader = undefined;
    this.#resetBackoff();
    const afterwards = new LogError('unavailable', `an earlier append has failed: ${error.message}`);
    for (const { pending } of records) pending.reject(error);
    for (const { pending } of doubtful) pending.reject(afterwards);
    for (const { pending } of rest) if (failed.has(pending)) pending.reject(afterwards);
  }

  /** Rejects a batch that has timed out. One in flight is left to its request's own timeout. Returns whether it did. */
  expireBatch(now: number, error: LogError): boolean {
    if (this.#batches.length === 0 || this.deadline + (this.isInFlight ? OVERDUE_MS : 0) > now) return false;
    this.rejectBatch(error);
    return true;
  }

  /** Rejects records that timed out before they were sent. */
  expireWaiting(now: number, error: LogError): void {
    const fresh = this.#waiting.findIndex(({ pending }) => pending.deadline > now);
    const expired = fresh < 0 ? this.#waiting.length : fresh;
    for (const { pending } of this.#dequeue(expired)) pending.reject(error);
  }
}

function bytesOf(records: readonly QueuedRecord[]): number {
  return records.reduce((sum, { bytes }) => sum + bytes, 0);
}

function hasType(error: unknown, types: ReadonlySet<string>): boolean {
  return error instanceof BrokerError && types.has(error.type);
}
