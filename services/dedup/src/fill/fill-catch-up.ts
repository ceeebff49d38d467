import { firstRecordFrom, type LogRecord } from '@tandem/log';
import { clusterId, decodeSamplesHeaders, type DedupedHeaders } from '@tandem/records';
import type { SeriesTracker } from '@tandem/remote-write';

import { CatchUp, type CatchUpOptions, type CatchUpStep } from '../catch-up/catch-up.ts';
import { type Marking, OrphanMarker } from '../catch-up/orphan-marker.ts';
import { MarkerSchedule, type Orphan } from '../catch-up/orphans.ts';
import { readReplicas } from '../catch-up/replica-reader.ts';
import { keyText, type ReplicaRecord } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import { samplesEndMs } from '../failover/open-seam.ts';
import type { WatermarkHold } from '../filter/watermark.ts';
import { fillSettingsResolver } from '../settings/output-settings.ts';
import type { FillEnds } from './fill-markers.ts';
import type { FillStep } from './fill-plan.ts';
import type { FillSource } from './fill-series.ts';
import { FillTable } from './fill-table.ts';
import { extractSamples, PendingBodies } from './pending-bodies.ts';

/**
 * Processes a cluster while a standby fills in targets that the elected replica cannot scrape (SPEC.md, "Fills"). It
 * emits the elected replica's samples except the ones that the fill holds back, and the standby's for those targets.
 */
export class FillCatchUp extends CatchUp {
  protected readonly skipsEmptySlices = false;
  readonly #plan: FillStep[] = [];
  readonly #orphans: OrphanMarker;
  /** The standby's undecided samples. */
  readonly #pending = new PendingBodies();
  /** The elected replica's samples after a gap that the standby may still fill. */
  readonly #waiting = new PendingBodies();
  /** The index of the current step in the plan. */
  #at = -1;
  #term: FillStep | undefined;
  /** The term's look-back, which is one seam window plus the elected replica's lag. */
  #reachMs = 0;
  #table = new FillTable('leader');
  #ends = new MarkerSchedule(0);
  /** The series that had ended when the fill closed, kept while a second marker may arrive. */
  #ended: FillEnds | undefined;
  /** The last record judged. Its body is not kept, because the catch-up may stay open for hours. */
  #lastCause: Marking['cause'] | undefined;

  constructor(options: CatchUpOptions, steps: readonly FillStep[]) {
    super(options);
    this.#orphans = new OrphanMarker(options);
    for (const step of steps) this.add(step);
  }

  /** The steps that a new owner of the partition would have to repeat, oldest first. */
  get plan(): readonly FillStep[] {
    // A closed fill keeps its steps until it has reached the live position.
    if (this.isFinished || this.isOver()) return [];
    const open = this.#plan.slice(0, this.#at + 1).findLastIndex(({ kind }) => kind === 'open');
    return this.#plan.slice(Math.max(0, open));
  }

  get hasDelayedSamples(): boolean {
    return !this.#waiting.isEmpty;
  }

  add(step: FillStep): void {
    this.#plan.push(step);
    if (!this.joined || step.kind === 'close') return;
    this.restart();
  }

  isOver(): boolean {
    return this.joined && this.#isClosed && this.#ended === undefined;
  }

  hold(): WatermarkHold | undefined {
    // No epoch ends here, so the output continues from the key's newest sample.
    return this.joined ? undefined : { kind: 'reading', key: keyText(this.options.key), epoch: Infinity };
  }

  needsStandby(replica: string): boolean {
    return !this.#isClosed && replica === this.#term?.standby;
  }

  async process(entry: ReplicaRecord, transaction: Transaction): Promise<void> {
    const { record, headers } = entry;
    const next = this.#plan[this.#at + 1];
    if (next?.kind === 'close' && next.offset <= record.offset) await this.#close(next, entry, transaction);
    const term = this.#term;
    if (term === undefined) return;
    const { cluster, key } = this.options;
    this.#lastCause = { headers, record: { offset: record.offset, timestampMs: record.timestampMs, key } };
    transaction.tally.markCounted({ cluster, epoch: term.epoch, through: record.offset + 1 });
    if (headers.pair?.replica === term.elected) await this.#elected(entry, term, transaction);
    else if (!this.#isClosed) await this.#standby(entry, term, transaction);
    if (this.#isClosed) return;
    if (this.#ends.passes(record.timestampMs)) await this.#mark(this.#table.markers.takeOrphans(), entry, transaction);
    this.#count(transaction);
  }

  get #isClosed(): boolean {
    return this.#plan[this.#at]?.kind === 'close';
  }

  protected async *read(): AsyncGenerator<CatchUpStep, void> {
    for (;;) {
      const step = this.#nextBegin();
      if (step === undefined) return;
      const sinceMs = await lookBackFromMs(this.options, step);
      yield (transaction) => this.#startStep(step, sinceMs, transaction);
      await loadFillHistory(this.options, this.#table, step, this.#term?.offset ?? step.offset, sinceMs);
      const range = { from: await this.offsetAt(sinceMs, step.offset), until: step.offset };
      for await (const { records } of readReplicas(this.options, [step.standby], range))
        yield (transaction) => this.#keepAll(records, transaction);
      yield* this.follow(step.offset, (next) => readReplicas(this.options, [step.elected, step.standby], next));
    }
  }

  #nextBegin(): FillStep | undefined {
    return this.#plan.find(({ kind }, index) => index > this.#at && kind !== 'close');
  }

  protected nextChangeOffset(): number | undefined {
    return this.#nextBegin()?.offset;
  }

  async #startStep(step: FillStep, sinceMs: number, transaction: Transaction): Promise<void> {
    if (step.kind === 'open' && this.#lastCause !== undefined) {
      await this.flush(transaction);
      const ends = [...this.#table.markers.takeHeld(), ...this.#table.markers.takeAbandoned(step.targets)];
      await this.#mark(ends, this.#lastCause, transaction);
    }
    this.#at = this.#plan.indexOf(step);
    if (step.kind === 'open') {
      this.#term = step;
      this.#reachMs = 0;
      this.#table = createFillTable(this.options, step);
      this.#ends = new MarkerSchedule(step.atMs);
      this.#pending.clear();
    }
    this.#reachMs = Math.max(this.#reachMs, step.atMs - sinceMs);
    this.#table.add(step.targets, sinceMs);
  }

  #keepAll(records: readonly ReplicaRecord[], transaction: Transaction): void {
    for (const entry of records) {
      const needed = extractSamples(entry, this.options, (_high, _low, _timestampMs, item) =>
        this.#table.wantsAdded(item),
      );
      if (needed !== undefined) this.#keep(needed, transaction);
    }
  }

  protected async judgeAll(records: readonly ReplicaRecord[], transaction: Transaction): Promise<void> {
    for (const entry of records) await this.process(entry, transaction);
  }

  async #elected(entry: ReplicaRecord, term: FillStep, transaction: Transaction): Promise<void> {
    const { filter, countedThrough } = this.options;
    const { record, headers } = entry;
    const { epoch } = term;
    const counted = record.offset < countedThrough(epoch);
    if (this.#isClosed) {
      await filter.pass(record, transaction, { headers, epoch, judge: this.#ended, drop: 'fill', counted });
      if (this.#ended?.isOver(record.timestampMs) === true) this.#ended = undefined;
      return;
    }
    await this.#advance(record, term, transaction);
    if (headers.span !== undefined) {
      this.#table.down(headers.downTargets, headers.span.minTimestampMs, record.timestampMs);
      this.#table.markers.leaderReached(headers.span.maxTimestampMs);
    }
    await filter.pass(record, transaction, { headers, epoch, judge: this.#table.elected, drop: 'fill', counted });
    await this.#keepWaiting(entry, term, transaction);
    await this.#decidePending(record, term, transaction);
    await this.#decideWaiting(term, transaction);
  }

  async #standby(entry: ReplicaRecord, term: FillStep, transaction: Transaction): Promise<void> {
    const { record, headers } = entry;
    await this.#advance(record, term, transaction);
    await this.#decidePending(record, term, transaction);
    if (headers.span === undefined) return;
    this.#table.markers.standbyReached(headers.span.maxTimestampMs);
    const needed = extractSamples(entry, this.options, (_high, _low, _timestampMs, item) => this.#table.wants(item));
    if (needed !== undefined && !(await this.#fill(needed, term, transaction))) this.#keep(needed, transaction);
    await this.#decideWaiting(term, transaction);
  }

  async #advance({ timestampMs }: LogRecord, term: FillStep, transaction: Transaction): Promise<void> {
    this.#table.advance(timestampMs);
    await this.#decideWaiting(term, transaction);
  }

  /** Buffers the waiting samples of a record of the elected replica. */
  async #keepWaiting(entry: ReplicaRecord, term: FillStep, transaction: Transaction): Promise<void> {
    if (this.#table.waits.takeAdded() === 0) return;
    const needed = this.#extractWaiting(entry);
    if (needed === undefined) return;
    if (this.#waiting.fits(needed)) {
      this.#waiting.add(needed);
      return;
    }
    // The buffer is full. The elected replica's samples must not be lost, so all waits end early.
    await this.flush(transaction);
    await this.#emitDelayed(needed, term, transaction);
  }

  #extractWaiting(entry: ReplicaRecord): ReplicaRecord | undefined {
    const { waits } = this.#table;
    return extractSamples(entry, this.options, (high, low, timestampMs) => waits.has(high, low, timestampMs));
  }

  /** Emits the samples whose wait has ended. */
  async #decideWaiting(term: FillStep, transaction: Transaction): Promise<void> {
    if (!this.#table.waits.takeOver()) return;
    await this.#waiting.decide((entry) => this.#emitDelayed(entry, term, transaction));
  }

  /** Emits a body's samples whose wait has ended and returns the rest, so that none is judged twice. */
  async #emitDelayed(
    entry: ReplicaRecord,
    term: FillStep,
    transaction: Transaction,
  ): Promise<ReplicaRecord | undefined> {
    const { record, headers } = entry;
    const { waits, returned: judge } = this.#table;
    const { epoch, offset: fill } = term;
    await this.options.filter.pass(record, transaction, { headers, epoch, judge, fill, hasWaited: true });
    return waits.takeAdded() === 0 ? undefined : this.#extractWaiting(entry);
  }

  protected override async flush(transaction: Transaction): Promise<void> {
    const term = this.#term;
    if (term === undefined) return;
    this.#table.waits.endAll();
    await this.#decideWaiting(term, transaction);
  }

  #keep(entry: ReplicaRecord, transaction: Transaction): void {
    const { metrics } = this.options;
    const forgotten = this.#pending.add(entry);
    if (forgotten > 0) transaction.afterCommit(() => metrics.fillForgotten.inc(forgotten));
  }

  /** Judges the standby's pending samples again if anything has changed. */
  async #decidePending(now: LogRecord, term: FillStep, transaction: Transaction): Promise<void> {
    this.#pending.forgetBefore(now.timestampMs - this.#reachMs);
    if (!this.#table.takeChanged()) return;
    await this.#pending.decide(async (entry) => ((await this.#fill(entry, term, transaction)) ? undefined : entry));
  }

  /** Emits the needed samples of a standby's body. Returns true if none is left undecided. */
  async #fill(entry: ReplicaRecord, { epoch, offset: fill }: FillStep, transaction: Transaction): Promise<boolean> {
    const { record, headers } = entry;
    await this.options.filter.pass(record, transaction, { headers, epoch, judge: this.#table.standby, fill });
    return this.#table.takeUndecided() === 0;
  }

  /** Closes the fill, releasing held markers and ending the series that only the standby had. */
  async #close(close: FillStep, entry: ReplicaRecord, transaction: Transaction): Promise<void> {
    await this.flush(transaction);
    const ends = [...this.#table.markers.takeHeld(), ...this.#table.markers.takeAbandoned()];
    await this.#mark(ends, entry, transaction);
    this.#count(transaction);
    this.#at++;
    this.#ended = this.#table.close(close.atMs + this.windowMs(close));
    this.#pending.clear();
    this.#table = new FillTable('leader');
  }

  async #mark(orphans: readonly Orphan[], cause: Marking['cause'], transaction: Transaction): Promise<void> {
    const term = this.#term;
    if (orphans.length === 0 || term === undefined) return;
    const { epoch, offset: fill } = term;
    const sinceMs = term.atMs - this.#reachMs;
    await this.#orphans.mark({ orphans, epoch, beforeEpoch: epoch + 1, sinceMs, cause, fill }, transaction);
  }

  #count(transaction: Transaction): void {
    const { metrics } = this.options;
    const { held, suppressed } = this.#table.markers.takeCounts();
    if (held + suppressed === 0) return;
    transaction.afterCommit(() => {
      metrics.fillMarkers.inc({ verdict: 'held' }, held);
      metrics.fillMarkers.inc({ verdict: 'suppressed' }, suppressed);
    });
  }
}

/** Creates a term's table with the settings active at its offset, so that later changes do not affect it. */
function createFillTable({ state, name }: Pick<CatchUpOptions, 'state' | 'name'>, { offset }: FillStep): FillTable {
  const resolveSettings = fillSettingsResolver(state.activeSettings.at(offset));
  return new FillTable(resolveSettings(name.tenant, clusterId(name.tenant, name.cluster)).up);
}

/**
 * Returns the start of a step's look-back, Unix ms, which is one seam window before its record's oldest sample. That
 * sample may be old if the replica lags or could not write for a while. The record's span counts for one window at
 * most, so a sample far out of order does not cause a long read.
 */
async function lookBackFromMs(options: CatchUpOptions, { offset, atMs }: FillStep): Promise<number> {
  const { reader, topics, partition, signal, state } = options;
  const source = { topic: topics.samples, partition, signal };
  const record = await firstRecordFrom(reader, source, { from: offset, until: offset + 1 });
  const decoded = record && decodeSamplesHeaders(record.headers);
  const span = decoded?.ok === true ? decoded.headers.span : undefined;
  const windowMs = state.activeSettings.at(offset).seamWindowMs;
  const endMs = samplesEndMs(atMs, span?.maxTimestampMs ?? null);
  return Math.max(Math.min(endMs, span?.minTimestampMs ?? endMs), endMs - windowMs) - windowMs;
}

/**
 * Loads the samples emitted before a step into the table, for the targets that the step adds.
 *
 * @param term the offset at which the step's term began
 */
async function loadFillHistory(
  { state, unwritten, key }: Pick<CatchUpOptions, 'state' | 'unwritten' | 'key'>,
  table: FillTable,
  { offset, elected, standby }: FillStep,
  term: number,
  sinceMs: number,
): Promise<void> {
  const noting = (by: FillSource, isOfFill: boolean): SeriesTracker => {
    const load = table.historyLoader(by);
    return {
      advance: (high, low, timestampMs, item) => {
        if (timestampMs < sinceMs) return true;
        load(high, low, timestampMs, item);
        if (table.wants(item)) return true;
        // Only a fill's markers are tracked. Other markers are unbounded in number and are never duplicated.
        if (!item.stale) table.ends.admits(high, low, timestampMs, item);
        else if (isOfFill) table.ends.add(high, low, timestampMs);
        return true;
      },
    };
  };
  const sourceOf = (replica: string | undefined): FillSource =>
    replica === elected ? 'elected' : replica === standby ? 'standby' : 'other';
  // After a crash, `deduped` also holds later output, which has to be ignored.
  const wasThere = ({ sourceOffset, fill = -1 }: DedupedHeaders): boolean => sourceOffset < offset && fill < term;
  const outputs = unwritten().flatMap((transaction) => transaction.outputs);
  await state.history.feed({ key: keyText(key), sinceMs, unwritten: outputs }, (headers) =>
    wasThere(headers) ? noting(sourceOf(headers.pair?.replica), headers.fill !== undefined) : undefined,
  );
}
