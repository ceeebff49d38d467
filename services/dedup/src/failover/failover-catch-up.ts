import { CatchUp, type CatchUpOptions, type CatchUpStep } from '../catch-up/catch-up.ts';
import { OrphanMarker } from '../catch-up/orphan-marker.ts';
import { MarkerSchedule } from '../catch-up/orphans.ts';
import { type OffsetRange, type ReadRecord, readReplicas, type ReplicaSlice } from '../catch-up/replica-reader.ts';
import { keyText, type ReplicaRecord } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import { isFarAhead, ON_TIME_MS } from '../election/clock-ahead.ts';
import type { SampleJudge } from '../filter/repeat-tracker.ts';
import type { WatermarkHold } from '../filter/watermark.ts';
import { isEndOfReading, type OpenSeam, previousEndMs } from './open-seam.ts';
import { SeamTable, SEND_SKEW_MS } from './seam-table.ts';

/** The watermark waits this long, one slow scrape, for a seam's last record and its stale markers. */
const LAST_RECORD_MS = 70_000;

/**
 * Processes a cluster while a seam is open. It loads where the previous replica left each series, re-reads the
 * successor's records from before the election, and continues each series from there (SPEC.md, "Seams").
 */
export class FailoverCatchUp extends CatchUp {
  protected readonly skipsEmptySlices = true;
  readonly #seams: OpenSeam[];
  readonly #orphans: OrphanMarker;
  /** The table of the current seam. */
  #table = new SeamTable();
  #leadMs = 0;
  #ends = new MarkerSchedule(0);
  #current = -1;
  /** Whether the seam has judged its last record. */
  #isSeamClosed = false;
  /** The partition's clock after everything read since the election, Unix ms. */
  #clockMs = 0;
  readonly hasDelayedSamples = false;

  constructor(options: CatchUpOptions, seams: readonly OpenSeam[]) {
    super(options);
    this.#seams = [...seams];
    this.#orphans = new OrphanMarker(options);
  }

  /** The seams that a new owner of the partition would have to repeat, oldest first. */
  get seams(): readonly OpenSeam[] {
    if (this.isAtEnd) return [];
    return this.#seams.slice(Math.max(0, this.#current));
  }

  /** Whether it has reached the offset at which the cluster became vacant. */
  get isAtEnd(): boolean {
    const last = this.#seams.at(-1);
    return this.joined && last !== undefined && isEndOfReading(last);
  }

  hold(nowMs: number): WatermarkHold | undefined {
    const key = keyText(this.options.key);
    if (!this.joined) return { kind: 'reading', key, epoch: this.seams[0]?.epoch ?? 0 };
    const seam = this.#seams.at(-1);
    const isWaitedFor = seam !== undefined && !this.isOver() && !this.#isClosed(seam, nowMs - LAST_RECORD_MS);
    const fromMs = isWaitedFor ? this.#table.orphansFromMs : Infinity;
    return fromMs === Infinity ? undefined : { kind: 'ending', key, fromMs };
  }

  /** Queues the seam of another election after the open one. */
  add(seam: OpenSeam): void {
    this.#seams.push(seam);
    if (!this.joined) return;
    // The earlier seams are complete, and their output is in this transaction or an earlier one.
    this.#seams.splice(0, this.#seams.length - 1);
    this.#current = -1;
    this.restart();
  }

  needsStandby(): boolean {
    return false;
  }

  isOver(): boolean {
    return this.joined && this.#isSeamClosed;
  }

  /** Checks whether all seams are closed at a log time, Unix ms, however far the catch-up has read. */
  isPast(timestampMs: number): boolean {
    const last = this.#seams.at(-1);
    if (last === undefined) return true;
    return last.forerunnerHeardAtMs === null || this.#isClosed(last, timestampMs);
  }

  async process(entry: ReplicaRecord, transaction: Transaction): Promise<void> {
    const { elections } = this.options.state;
    await this.#judge({ clockMs: Math.max(this.#clockMs, elections.nowMs), ...entry }, transaction);
  }

  async #judge(entry: ReadRecord, transaction: Transaction): Promise<void> {
    const { filter, cluster, countedThrough } = this.options;
    const { record, headers, clockMs } = entry;
    const seam = this.#seams[this.#current];
    if (seam === undefined) return;
    const { epoch } = seam;
    const counted = record.offset < countedThrough(epoch);
    transaction.tally.markCounted({ cluster, epoch, through: record.offset + 1 });
    const readAgain = record.offset < seam.offset;
    if (this.#isSeamClosed) {
      await filter.pass(record, transaction, { headers, epoch, readAgain, counted });
      return;
    }
    const sinceEndMs = record.timestampMs - (seam.forerunnerHeardAtMs ?? 0);
    if (sinceEndMs > SEND_SKEW_MS) this.#table.markPreviousStopped();
    const judge = createJudge(this.#table, this.#leadMs, headers.receivedAtMs, sinceEndMs < 0);
    await filter.pass(record, transaction, { headers, epoch, judge, readAgain, counted });
    // Orphans are not marked while re-reading, because a series that is late there may still continue.
    this.#isSeamClosed = this.#isClosed(seam, clockMs);
    const isTime = !readAgain && (this.#ends.passes(record.timestampMs) || this.#isSeamClosed);
    const orphans = isTime ? this.#table.takeOrphans(this.#isSeamClosed) : [];
    if (orphans.length > 0) {
      await this.#orphans.mark(
        { orphans, epoch, beforeEpoch: epoch, sinceMs: this.#sinceMs(seam), cause: entry },
        transaction,
      );
    }
  }

  protected async *read(): AsyncGenerator<CatchUpStep, void> {
    while (this.#current < this.#seams.length - 1) {
      const seam = this.#seams[this.#current + 1];
      if (seam === undefined) return;
      const table = await this.#loadHistory(seam);
      this.#table = table;
      this.#ends = new MarkerSchedule(seam.electedAtMs);
      this.#clockMs = seam.electedAtMs;
      this.#isSeamClosed = seam.forerunnerHeardAtMs === null;
      this.#current++;
      const from =
        seam.forerunnerHeardAtMs === null ? seam.fromOffset : await this.offsetAt(this.#sinceMs(seam), seam.offset);
      if (from !== null && from !== undefined)
        yield* this.judgeSlices(this.#slices(seam, { from, until: seam.offset }));
      yield* this.follow(
        seam.offset,
        (range) => this.#slices(seam, range),
        () => this.#reportCaughtUp(seam),
      );
    }
  }

  #reportCaughtUp(seam: OpenSeam): void {
    if (isEndOfReading(seam)) return;
    const { metrics, logger, name } = this.options;
    const { replica, epoch, offset } = seam;
    metrics.seams.inc();
    logger.info({ ...name, replica, epoch, offset }, 'caught up with the newly elected replica');
  }

  protected nextChangeOffset(): number | undefined {
    return this.#seams[this.#current + 1]?.offset;
  }

  async *#slices(seam: OpenSeam, range: OffsetRange): AsyncGenerator<ReplicaSlice, void> {
    for await (const slice of readReplicas(this.options, [seam.replica], { ...range, clockMs: this.#clockMs })) {
      this.#clockMs = slice.clockMs;
      yield slice;
    }
  }

  protected async judgeAll(records: readonly ReadRecord[], transaction: Transaction): Promise<void> {
    for (const entry of records) await this.#judge(entry, transaction);
  }

  /** Loads the samples that earlier epochs emitted in the window before the previous replica's last record. */
  async #loadHistory(seam: OpenSeam): Promise<SeamTable> {
    const { state, unwritten, key } = this.options;
    const table = new SeamTable();
    if (seam.forerunnerHeardAtMs === null) return table;
    const sinceMs = this.#sinceMs(seam);
    const range = { from: await this.offsetAt(this.#sinceMs(seam), seam.offset), until: seam.offset + 1 };
    const leadMs = await steadyLeadMs(readReplicas(this.options, [seam.replica], range));
    this.#leadMs = leadMs;
    const emitted = { key: keyText(key), sinceMs, unwritten: unwritten().flatMap(({ outputs }) => outputs) };
    await state.history.feed(emitted, ({ epoch = 0, fill, receivedAtMs }) => {
      if (epoch >= seam.epoch) return undefined;
      table.setSource(epoch, fill !== undefined);
      return {
        advance: (high, low, timestampMs, item) => {
          const counts = !isFarAhead(timestampMs, receivedAtMs + leadMs);
          if (counts && timestampMs >= sinceMs) table.recordEmitted(high, low, timestampMs, item);
          return true;
        },
      };
    });
    return table;
  }

  /** This depends only on the record's log time, so the speed of the catch-up cannot affect it. */
  #isClosed(seam: OpenSeam, clockMs: number): boolean {
    return clockMs >= seam.electedAtMs + this.windowMs(seam);
  }

  #sinceMs(seam: OpenSeam): number {
    return previousEndMs(seam) - this.windowMs(seam);
  }
}

/**
 * Returns the lead of a replica's clock if it is ahead in all these records, or else 0. It uses each record's oldest
 * timestamp, because single targets may set their own. It usually returns at the first record.
 */
async function steadyLeadMs(slices: AsyncIterable<ReplicaSlice>): Promise<number> {
  let maxMs = 0;
  for await (const { records } of slices) {
    for (const { headers } of records) {
      if (headers.span === undefined) continue;
      const leadMs = headers.span.minTimestampMs - headers.receivedAtMs;
      if (leadMs <= ON_TIME_MS) return 0;
      maxMs = Math.max(maxMs, leadMs);
    }
  }
  return maxMs;
}

/**
 * Keeps timestamps from a clock jump out of the seam table, where they would block all later samples. They are emitted
 * unless the previous replica covered that time.
 *
 * @param leadMs the steady lead of the successor's clock, which does not count as a jump
 * @param isCovered whether the previous replica was still sending when the record arrived
 */
function createJudge(table: SeamTable, leadMs: number, receivedAtMs: number, isCovered: boolean): SampleJudge {
  return {
    admits: (high, low, timestampMs, item) => {
      const isSetBack = timestampMs <= receivedAtMs && isFarAhead(table.successorHighMs, receivedAtMs);
      const hasJumped = (leadMs > 0 && isSetBack) || isFarAhead(timestampMs, receivedAtMs + leadMs);
      return hasJumped ? !isCovered : table.admits(high, low, timestampMs, item);
    },
    takeFindings: () => table.takeFindings(),
  };
}
