import { setImmediate as nextTurn } from 'node:timers/promises';

import {
  type Claim,
  type LogRecord,
  lostBefore,
  type LostRange,
  type OutgoingRecord,
  type RecordBatch,
  type RecordReader,
} from '@tandem/log';
import { type Clock, sleep, withTimeout } from '@tandem/runtime/time';

import { Transaction } from '../output/transaction.ts';
import type { DedupSettings } from '../settings/settings.ts';
import type { CommitBeat } from './commit-beat.ts';

interface RunnerOptions {
  readonly reader: Pick<RecordReader, 'read'>;
  readonly claim: Claim;
  readonly settings: Pick<DedupSettings, 'commitIntervalMs' | 'commitBytes'>;
  readonly clock: Clock;
  /** Without a beat, input is always processed at once. */
  readonly beat: Pick<CommitBeat, 'count' | 'next'> | undefined;
  /** Runs before each commit and may still write to the transaction. */
  readonly onCommit: (transaction: Transaction) => void;
  /** Runs after each commit, in commit order. */
  readonly onCommitted: (transaction: Transaction, durationMs: number) => void;
  /** Reports offsets that retention removed before they were read, once the skip is committed. */
  readonly onLost: (lost: LostRange) => void;
}

/** Receives a partition's records in order. */
export interface RecordProcessor {
  /** Processes the next record. Returns a promise only if it has to access the log. */
  process(record: LogRecord, transaction: Transaction): Promise<void> | undefined;
  /** Hears that records are gone, with the one that follows them if there is one yet. */
  skipped?(next: LogRecord | undefined, transaction: Transaction): void;
}

type Batch = IteratorResult<RecordBatch, unknown>;

/** The size limit of a batch. The log decides how far it reads ahead. */
const READ_BYTES = 262_144;

/** The longest time to process records before yielding to the event loop. */
const TURN_MS = 10;

/**
 * Reads a partition from the claim's position and commits its processor's output about once per commit interval. One
 * transaction commits while the next one fills. The run ends with the claim, or rejects when a commit fails. The
 * partition's next owner repeats any uncommitted work.
 */
export class CommitLoop {
  readonly #options: RunnerOptions;
  readonly #failed = new AbortController();
  readonly #signal: AbortSignal;
  #filling: Transaction;
  #committing: Transaction | undefined;
  #commit: Promise<void> = Promise.resolve();
  #turnStartMs = 0;
  #isProcessing = false;
  /** Whether the next batch has to be waited for. One that was read ahead says nothing about the backlog now. */
  #isCaughtUp = false;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#signal = AbortSignal.any([options.claim.signal, this.#failed.signal]);
    this.#filling = new Transaction(options.claim.position, options.clock.now());
  }

  /** Transactions that are not known to be committed, oldest first. */
  get unwritten(): readonly Transaction[] {
    return this.#committing === undefined ? [this.#filling] : [this.#committing, this.#filling];
  }

  /** Whether everything that was read is committed. */
  get isIdle(): boolean {
    return !this.#isProcessing && this.#committing === undefined && this.#filling.isEmpty;
  }

  /** The offset of the first record that has not been processed. */
  get position(): number {
    return this.#filling.next;
  }

  /** Aborted when the run ends, whatever ended it. */
  get signal(): AbortSignal {
    return this.#signal;
  }

  /** Ends the run with an error, as a failed commit does. */
  fail(error: unknown): void {
    this.#failed.abort(error);
  }

  /** Commits the output so far while a record is being processed, and returns the transaction that follows. */
  async commitEarly(): Promise<Transaction> {
    await this.#startCommit();
    return this.#filling;
  }

  /** Commits what `write` adds to a transaction without input. It is not called while the loop is at work. */
  writeIfIdle(write: (transaction: Transaction) => void): void {
    if (!this.isIdle || this.#signal.aborted) return;
    write(this.#filling);
    if (this.#filling.records.length > 0) this.#commitFilling();
  }

  async run(processor: RecordProcessor): Promise<void> {
    const { reader, claim, settings } = this.#options;
    const { topic, partition, position } = claim;
    const signal = this.#signal;
    const request = {
      topic,
      partition,
      from: position,
      maxBatchBytes: Math.min(READ_BYTES, settings.commitBytes),
      signal,
    };
    const batches = reader.read(request)[Symbol.asyncIterator]();
    try {
      await this.#run(batches, processor, signal);
    } finally {
      this.#failed.abort();
      await batches.return?.();
      await this.#commit.catch(() => undefined);
    }
  }

  async #run(batches: AsyncIterator<RecordBatch>, processor: RecordProcessor, signal: AbortSignal): Promise<void> {
    let reading = batches.next();
    while (!signal.aborted) {
      const turn = await this.#nextTurn(reading);
      if (turn === 'due') {
        await this.#startCommit();
        continue;
      }
      if (turn.done === true) break;
      reading = batches.next();
      // The read is awaited in the next turn and must not count as an unhandled rejection until then.
      reading.catch(() => undefined);
      this.#isProcessing = true;
      if (this.#filling.isEmpty && !(await this.#open(turn.value))) break;
      this.#isCaughtUp = false;
      await this.#process(turn.value, processor, signal);
      this.#isProcessing = false;
    }
    this.#throwIfFailed();
  }

  /**
   * Waits for the next batch, or until a commit is due and can start. A transaction goes on filling while the one before
   * commits, so a slow log gets larger commits instead of less input.
   */
  async #nextTurn(reading: Promise<Batch>): Promise<'due' | Batch> {
    const { clock, settings } = this.#options;
    if (this.#filling.isEmpty) return reading;
    if (this.#committing !== undefined) {
      const batch = await Promise.race([this.#commit.then(() => undefined), reading]);
      this.#isCaughtUp = batch === undefined;
      if (batch !== undefined) return batch;
    }
    const remainingMs = this.#filling.openedAtMs + settings.commitIntervalMs - clock.now();
    if (remainingMs <= 0) return 'due';
    const turn = await withTimeout(reading, remainingMs, () => 'due' as const, clock);
    this.#isCaughtUp = turn === 'due';
    return turn;
  }

  async #process(batch: RecordBatch, processor: RecordProcessor, signal: AbortSignal): Promise<void> {
    const { clock, settings } = this.#options;
    this.#turnStartMs = clock.now();
    this.#reportLost(batch, processor);
    for (const record of batch.records) {
      if (record.offset < this.#filling.next) continue;
      const pending = processor.process(record, this.#filling);
      if (pending !== undefined) await pending;
      const filling = this.#filling;
      filling.pass(record);
      filling.end = batch.end;
      if (Math.max(filling.inputBytes, filling.outputBytes) >= settings.commitBytes) await this.#startCommit();
      if (clock.now() - this.#turnStartMs >= TURN_MS) await this.#yield();
      if (signal.aborted) return;
    }
    this.#filling.next = batch.nextOffset;
  }

  #reportLost(batch: RecordBatch, processor: RecordProcessor): void {
    const lost = lostBefore(batch);
    if (lost === undefined) return;
    processor.skipped?.(batch.records[0], this.#filling);
    this.#filling.afterCommit(() => this.#options.onLost(lost));
  }

  /** Opens a transaction, at the next beat unless there is a backlog. Resolves to false if the run ends first. */
  async #open({ nextOffset, end }: RecordBatch): Promise<boolean> {
    const { beat, clock } = this.#options;
    const atMs = (this.#isCaughtUp && nextOffset >= end ? beat?.next() : undefined) ?? clock.now();
    this.#filling = new Transaction(this.#filling.next, atMs);
    return atMs <= clock.now() || sleep(atMs - clock.now(), this.#signal, clock);
  }

  async #yield(): Promise<void> {
    await nextTurn();
    this.#turnStartMs = this.#options.clock.now();
  }

  /** Waits for the previous commit and starts the next one without waiting for it. */
  async #startCommit(): Promise<void> {
    await this.#commit;
    this.#throwIfFailed();
    this.#commitFilling();
  }

  #commitFilling(): void {
    const transaction = this.#filling;
    this.#options.onCommit(transaction);
    this.#options.beat?.count(transaction.inputBytes);
    this.#committing = transaction;
    this.#filling = new Transaction(transaction.next, this.#options.clock.now());
    this.#commit = this.#commitNow(transaction, transaction.records);
    this.#commit.catch((error: unknown) => this.#failed.abort(error));
  }

  async #commitNow(transaction: Transaction, records: readonly OutgoingRecord[]): Promise<void> {
    const { claim, clock, onCommitted } = this.#options;
    const startMs = clock.now();
    await claim.commit(transaction.next, records);
    this.#committing = undefined;
    onCommitted(transaction, clock.now() - startMs);
  }

  #throwIfFailed(): void {
    if (this.#failed.signal.aborted) throw this.#failed.signal.reason;
  }
}
