import type { ReplicaRecord } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import type { OutputOptions } from '../filter/deduped-output.ts';
import type { RecordFilter } from '../filter/record-filter.ts';
import type { WatermarkHold } from '../filter/watermark.ts';
import type { OffsetRange, ReadRecord, ReplicaSlice, ReplicaSource } from './replica-reader.ts';

export interface CatchUpOptions extends OutputOptions, ReplicaSource {
  readonly filter: RecordFilter;
  /** Returns the `samples` offset below which previous owners have already counted an epoch's catch-up. */
  readonly countedThrough: (epoch: number) => number;
}

/** A unit of work that is prepared in the background and then runs between two live batches. */
export type CatchUpStep = (transaction: Transaction, liveOffset: number) => Promise<void> | void;

type SliceReader = (range: OffsetRange) => AsyncIterable<ReplicaSlice>;

/**
 * Takes one stream off the live path so that a failover or a fill can re-read it without blocking other clusters.
 * The catch-up reads slice by slice until it reaches the live position and joins it. From then on it is handed the
 * stream's records one by one. The stream keeps its order throughout, so the output depends only on the log.
 */
export abstract class CatchUp {
  protected readonly options: CatchUpOptions;
  #steps: AsyncGenerator<CatchUpStep, void> | undefined;
  #nextStep: Promise<IteratorResult<CatchUpStep, void>> | undefined;
  #isStepReady = false;
  #endOffset: number | undefined;
  #joined = false;
  #caughtUp = false;
  #finished = false;

  constructor(options: CatchUpOptions) {
    this.options = options;
  }

  /** Whether it has delayed samples that it still has to emit. */
  abstract readonly hasDelayedSamples: boolean;

  /** Checks whether the stream can return to the live path. */
  abstract isOver(): boolean;

  /** Checks whether it also needs the records of this standby. */
  abstract needsStandby(replica: string): boolean;

  /** Returns its hold on the watermark at a log time, if it has one. */
  abstract hold(nowMs: number): WatermarkHold | undefined;

  /** Processes a live record after joining. */
  abstract process(entry: ReplicaRecord, transaction: Transaction): Promise<void>;

  /** Yields the steps in order. The generator resumes only after the previous step has run. */
  protected abstract read(): AsyncGenerator<CatchUpStep, void>;

  /** Whether a slice without any of the stream's records is skipped instead of taking a turn. */
  protected abstract readonly skipsEmptySlices: boolean;

  protected abstract judgeAll(records: readonly ReadRecord[], transaction: Transaction): Promise<void>;

  /** Returns the offset of the next queued election or fill step. */
  protected abstract nextChangeOffset(): number | undefined;

  /** Emits any delayed samples after the last step. */
  protected flush?(transaction: Transaction): Promise<void>;

  /** Whether it has reached the live position. */
  get joined(): boolean {
    return this.#joined;
  }

  /** Whether it has joined and its output up to that point is committed. */
  get caughtUp(): boolean {
    return this.#caughtUp;
  }

  get hasBegun(): boolean {
    return this.#steps !== undefined;
  }

  /** Whether `step` can run without waiting. */
  get isReady(): boolean {
    return this.#isStepReady && !this.#joined;
  }

  /** Whether it has reached the offset given to `endAt`. */
  get isFinished(): boolean {
    return this.#finished;
  }

  /** Hands the stream to another catch-up from this offset on. */
  endAt(offset: number): void {
    this.#endOffset = offset;
    if (!this.#joined) return;
    // Delayed samples are flushed after the last step, so the reading loop has to run once more.
    if (this.hasDelayedSamples) this.restart();
    else this.#finished = true;
  }

  /** Starts preparing the next step and resolves when it is ready. A failure is thrown by `step`. */
  ready(): Promise<unknown> {
    if (this.#nextStep === undefined) {
      this.#steps ??= this.read();
      const next = this.#steps.next();
      this.#nextStep = next;
      const onSettled = (): void => {
        if (this.#nextStep === next) this.#isStepReady = true;
      };
      next.then(onSettled, onSettled);
    }
    return this.#nextStep.catch(() => undefined);
  }

  /** Runs the prepared step. `liveOffset` is the next offset that the partition will process. */
  async step(transaction: Transaction, liveOffset: number): Promise<void> {
    const next = this.#nextStep;
    if (next === undefined) return;
    this.#nextStep = undefined;
    this.#isStepReady = false;
    const { value: run, done } = await next;
    if (done === true) {
      await this.flush?.(transaction);
      this.#finished = true;
    } else await run(transaction, liveOffset);
  }

  /** Leaves the live position and starts `read` again. */
  protected restart(): void {
    this.#joined = false;
    this.#caughtUp = false;
    this.#steps = undefined;
    this.#nextStep = undefined;
    this.#isStepReady = false;
  }

  /** Reads from an offset up to the next change or, if there is none, chases the live position until it joins. */
  protected async *follow(
    from: number,
    readSlices: SliceReader,
    onCaughtUp?: () => void,
  ): AsyncGenerator<CatchUpStep, void> {
    let position = from;
    // The live position cannot move during a step, so a short remainder is read within one.
    const tryToJoin: CatchUpStep = async (transaction, liveOffset) => {
      if (this.#stopOffset() !== undefined || liveOffset - position > MAX_REMAINDER_OFFSETS) return;
      const rest = readSlices({ from: position, until: liveOffset });
      position = await judgeRemainder(rest, liveOffset, (records) => this.judgeAll(records, transaction));
      if (position < liveOffset) return;
      this.#joined = true;
      transaction.afterCommit(() => {
        this.#caughtUp = this.#joined;
        onCaughtUp?.();
      });
    };
    while (!this.#joined) {
      const until = this.#stopOffset() ?? this.options.unwritten().at(-1)?.next ?? 0;
      yield* this.judgeSlices(readSlices({ from: position, until }));
      position = until;
      if (this.#stopOffset() === position) return;
      yield tryToJoin;
    }
  }

  protected async *judgeSlices(slices: AsyncIterable<ReplicaSlice>): AsyncGenerator<CatchUpStep, void> {
    for await (const { records } of slices) {
      if (records.length > 0 || !this.skipsEmptySlices) yield (transaction) => this.judgeAll(records, transaction);
    }
  }

  /** Returns the first offset at or after a log time, but no more than `maxOffset`. */
  protected async offsetAt(sinceMs: number, maxOffset: number): Promise<number> {
    const { reader, topics, partition } = this.options;
    return Math.min(await reader.offsetAt(topics.samples, partition, Math.max(0, sinceMs)), maxOffset);
  }

  /** Returns the seam window that was active at an offset, so that later settings do not affect the output. */
  protected windowMs({ offset }: { readonly offset: number }): number {
    return this.options.state.activeSettings.at(offset).seamWindowMs;
  }

  #stopOffset(): number | undefined {
    return this.nextChangeOffset() ?? this.#endOffset;
  }
}

/** Within this many offsets of the live position, the rest is read in one step so that the catch-up can join. */
const MAX_REMAINDER_OFFSETS = 2000;
/** The byte limit of that step, during which the partition waits. */
const MAX_REMAINDER_BYTES = 4_194_304;

/**
 * Judges the last records before the live offset `until`, or as many as one step allows.
 *
 * @returns the first offset that was not judged
 */
export async function judgeRemainder(
  slices: AsyncIterable<ReplicaSlice>,
  until: number,
  judge: (records: readonly ReadRecord[]) => Promise<void>,
): Promise<number> {
  let readBytes = 0;
  for await (const { records, next, bytes } of slices) {
    await judge(records);
    readBytes += bytes;
    if (readBytes >= MAX_REMAINDER_BYTES) return Math.min(next, until);
  }
  return until;
}
