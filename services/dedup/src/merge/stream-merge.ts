import { clusterIdOf } from '@tandem/records';

import { replicaStateOf } from '../election/cluster-state.ts';
import type { RecordFilter } from '../output/record-filter.ts';
import type { Source } from '../output/sources.ts';
import type { Transaction } from '../output/transaction.ts';
import { NOTHING_HELD } from '../output/watermark.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import type { FillSettingsOf } from '../settings/output-settings.ts';
import { Decisions } from './decisions.ts';
import { ElectedGate } from './elected-gate.ts';
import type { Moment } from './moment.ts';
import { SeriesView, type Survey } from './series-view.ts';
import { adoptionReachMs, GRACE_MS, type Situation, startReachMs } from './series.ts';
import { type SpareReader, spareRecordOf } from './spare-reader.ts';
import { offsetAt, readStream, type StreamOptions, type StreamState } from './stream.ts';

export interface MergeOptions extends StreamOptions {
  readonly filter: RecordFilter;
  readonly spareReader: SpareReader;
  readonly fillSettingsOf: FillSettingsOf;
  /** Reports a fill that has opened, changed or closed. */
  readonly onFill: (state: StreamState, step: 'open' | 'extend' | 'close', transaction: Transaction) => void;
}

/** A position in the partition: the spares hold the records before `until`. */
export interface Position {
  readonly transaction: Transaction;
  /** The partition's clock, Unix ms. */
  readonly nowMs: number;
  /** The offset of the record that is being processed. */
  readonly offset: number;
  readonly until: number;
}

/** The standbys are no longer decoded once no series has needed them for as long as starting again would read back. */
const READING_MS = 180_000;

/**
 * Merges the replicas of one stream, series by series (SPEC.md, "Merge"). The output is defined as if every record were
 * decoded. Most of the time no series needs the standbys, so their records are skipped, and read again once one does.
 */
export class StreamMerge {
  readonly state: StreamState;
  readonly #options: MergeOptions;
  readonly #key: string;
  /** This is absent if the spares have to be rebuilt, as after a takeover. */
  #view: SeriesView | undefined;
  #generation = 0;
  /** The spares are complete from this log time on, Unix ms. While it is `Infinity`, the standbys are not read. */
  #coveredFromMs = Infinity;
  #neededAtMs = -Infinity;
  #surveyed: Pick<Survey, 'dueMs' | 'reachMs'> = { dueMs: -Infinity, reachMs: Infinity };
  /** Whether records may wait in the log although the elected replica is alone, as after a shard's first barrier. */
  #hasBacklog = false;
  #isWaiting = false;
  /** The oldest last sample among the series that wait for a standby, Unix ms, or `Infinity`. */
  waitingFromMs = Infinity;
  /** Whether the log is being read again. */
  isReading = false;

  constructor(options: MergeOptions, state: StreamState) {
    this.#options = options;
    this.state = state;
    this.#key = keyText(state.stream.key);
  }

  get memoryBytes(): number {
    return this.#view?.spares.memoryBytes ?? 0;
  }

  /** Whether the standbys' records are being decoded. */
  get readsStandbys(): boolean {
    return this.#coveredFromMs !== Infinity;
  }

  /** Applies an election, or with `undefined` a vacancy. */
  follow(elected: Source | undefined, hasBacklog = false): void {
    this.state.elected = elected;
    if (elected !== undefined) this.state.watch.expect(elected.replica);
    this.#hasBacklog = hasBacklog;
    if (elected === undefined || hasBacklog || !this.#hasAllSpares(elected)) this.reset();
    else {
      this.#view?.follow(elected);
      this.#expectSurvey(-Infinity);
    }
  }

  /** Checks whether the spares already hold what an election would read again, as they do while series come and go. */
  #hasAllSpares(elected: Source): boolean {
    const situation = this.#situationAt(elected, this.#options.state.elections.nowMs);
    return this.#isCurrent && situation.fills && this.#coveredFromMs <= startReachMs(situation);
  }

  /** Discards everything that depends on the elected replica, the other replicas or the settings. */
  reset(): void {
    this.#view = undefined;
    this.#coveredFromMs = Infinity;
    this.#isWaiting = false;
    this.waitingFromMs = Infinity;
  }

  /** Processes a record of the elected replica. Returns a promise only if it has to read the log. */
  accept(entry: ReplicaRecord, position: Position): Promise<void> | undefined {
    const { elected, watch } = this.state;
    if (elected === undefined) return undefined;
    const { record, headers } = entry;
    const { filter } = this.#options;
    const preparing = filter.prepare(record, headers) ?? this.#prepare(elected, position);
    if (preparing !== undefined) return preparing.then(() => this.accept(entry, position));
    const moment = this.#momentAt(elected, position);
    const gate = this.#merges
      ? new ElectedGate(moment, entry, (fromMs) => this.#cover(moment, fromMs, position))
      : undefined;
    const seenMs = watch.reachedMs(elected.replica);
    const context = { headers, epoch: elected.epoch, gate, ...(seenMs === -Infinity ? {} : { seenMs }) };
    const passing = filter.pass(record, position.transaction, context);
    if (passing !== undefined) return passing.then(() => this.#accepted(gate, seenMs, position));
    this.#accepted(gate, seenMs, position);
    return undefined;
  }

  #accepted(gate: ElectedGate | undefined, seenMs: number, { transaction }: Position): void {
    if (gate === undefined) return;
    const { hasHeld, hasSwitched, heldMarkers } = gate;
    this.#isWaiting ||= hasHeld;
    this.#expectSurvey(hasSwitched ? -Infinity : seenMs + GRACE_MS);
    if (heldMarkers > 0)
      transaction.afterCommit(() => this.#options.metrics.fillMarkers.inc({ verdict: 'held' }, heldMarkers));
  }

  /** Processes a record of a standby. Returns a promise only if it has to read the log. */
  keep(entry: ReplicaRecord, position: Position): Promise<void> | undefined {
    const { elected } = this.state;
    this.#options.state.index.touch(this.#key, entry.record.timestampMs);
    // Spares that are about to be rebuilt will have this record too.
    if (elected === undefined || !this.#isCurrent || !this.#merges || entry.headers.samples === 0) return undefined;
    if (!this.readsStandbys && !spareRecordOf(entry).isSpotChecked) return undefined;
    const { view, situation } = this.#momentAt(elected, position);
    if (!situation.fills) return undefined;
    const unknownMs = this.#options.spareReader.collect(entry, view, situation, !this.readsStandbys);
    this.#isWaiting ||= view.open.size > 0;
    return unknownMs === Infinity ? undefined : this.#options.filter.lookBack(this.#key, unknownMs);
  }

  /** Takes the decisions that are due. Returns a promise only if there may be any. */
  tick(position: Position, marksOrphans: boolean): Promise<void> | undefined {
    const { elected } = this.state;
    if (elected === undefined) {
      this.#reportFill(undefined, position);
      this.#options.state.watermark.setHeld(this.#key, NOTHING_HELD);
      return undefined;
    }
    const preparing = this.#prepare(elected, position);
    if (preparing !== undefined) return preparing.then(() => this.tick(position, marksOrphans));
    const moment = this.#momentAt(elected, position);
    const { view, situation } = moment;
    if (situation.clockMs > this.#surveyed.dueMs) this.#survey(moment, position, false);
    const covering = this.#merges ? this.#cover(moment, this.#neededFromMs(moment), position) : undefined;
    if (covering !== undefined) return covering.then(() => this.tick(position, marksOrphans));
    if (this.readsStandbys && position.nowMs > this.#neededAtMs + READING_MS) this.#stopReading(view);
    this.#isWaiting = false;
    this.waitingFromMs = Infinity;
    if (view.open.size > 0) return this.#decide(moment, position, marksOrphans);
    this.#options.state.watermark.setHeld(this.#key, NOTHING_HELD);
    return undefined;
  }

  /** Checks whether a decision may fall due without any further record. */
  awaitsTime(nowMs: number): boolean {
    const { elected, watch } = this.state;
    if (elected === undefined || !this.#merges) return false;
    if (this.#isWaiting || !this.#isCurrent) return true;
    if (nowMs >= watch.heardAtMs + GRACE_MS) return false;
    const situation = this.#situationAt(elected, nowMs);
    const latestMs = situation.clockMs + watch.heardAtMs + GRACE_MS - nowMs;
    if (this.#surveyed.dueMs >= latestMs) return false;
    // The stored time is only a lower bound, and a needless record would wake every reader of the log.
    const { dueMs, reachMs } = this.#view?.survey(situation, false) ?? this.#surveyed;
    this.#surveyed = { dueMs, reachMs };
    return dueMs < latestMs;
  }

  async #decide(moment: Moment, position: Position, marksOrphans: boolean): Promise<void> {
    const decisions = new Decisions(moment);
    await decisions.run(marksOrphans);
    this.#isWaiting = decisions.isWaiting;
    this.waitingFromMs = decisions.waitingFromMs;
    this.#options.state.watermark.setHeld(this.#key, decisions.held);
    if (decisions.hasSwitched) this.#survey(moment, position, false);
    else this.#expectSurvey(decisions.seenFromMs + GRACE_MS);
  }

  /** A window of 0 turns the merge off. */
  get #merges(): boolean {
    return this.state.watch.mayFillHoles && this.#options.state.activeSettings.current.seamWindowMs > 0;
  }

  /** Rows are renumbered when the series index prunes or replaces a table. */
  get #isCurrent(): boolean {
    return this.#view !== undefined && this.#generation === this.#options.state.index.generation(this.#key);
  }

  #prepare(elected: Source, position: Position): Promise<void> | undefined {
    if (this.#isCurrent) return undefined;
    const { index } = this.#options.state;
    index.touch(this.#key, position.nowMs);
    if (index.floorMs(this.#key) >= this.state.historyMs)
      return this.#options.filter.lookBack(this.#key, this.state.historyMs);
    this.reset();
    this.#view = new SeriesView(index.table(this.#key), index.sources(this.#key), elected);
    this.#generation = index.generation(this.#key);
    const moment = this.#momentAt(elected, position);
    const reachMs = this.#survey(moment, position, this.#merges);
    return this.#merges || this.#hasBacklog ? this.#rebuild(moment, reachMs, position) : undefined;
  }

  /** Reads the spares of every live series, because any of them may have samples that wait. */
  async #rebuild(moment: Moment, reachMs: number, { until }: Position): Promise<void> {
    const { situation } = moment;
    const fromMs = Math.min(reachMs, startReachMs(situation));
    const unknownMs = await this.#read(moment, Math.min(fromMs, adoptionReachMs(situation)), fromMs, until);
    this.#coveredFromMs = fromMs;
    this.#surveyed = { dueMs: -Infinity, reachMs: Infinity };
    if (unknownMs !== Infinity) await this.#options.filter.lookBack(this.#key, unknownMs);
    else this.#hasBacklog = false;
    // Until the next decisions, any of these records may have samples that wait.
    if (moment.view.open.size > 0) this.#options.state.watermark.noteHeld(this.#key, Math.floor(fromMs));
  }

  /** Makes the spares complete from a log time on. Returns a promise only if it has to read the log. */
  #cover(moment: Moment, fromMs: number, { until, nowMs }: Position): Promise<void> | undefined {
    if (fromMs === Infinity) return undefined;
    this.#neededAtMs = nowMs;
    return fromMs >= this.#coveredFromMs ? undefined : this.#extend(moment, fromMs - GRACE_MS, until);
  }

  async #extend(moment: Moment, fromMs: number, until: number): Promise<void> {
    const covered = this.readsStandbys ? await offsetAt(this.#options, this.#coveredFromMs) : until;
    await this.#read(moment, fromMs, fromMs, Math.min(covered, until));
    this.#coveredFromMs = fromMs;
  }

  /** Reads records from one log time on, and only spot-checks them before another. Returns what `collect` does. */
  async #read(
    { view, situation, stream }: Moment,
    checkedFromMs: number,
    fromMs: number,
    until: number,
  ): Promise<number> {
    const { spareReader } = this.#options;
    const usable = new Set([situation.elected, ...situation.replicas.map(({ replica }) => replica)]);
    let unknownMs = Infinity;
    this.isReading = true;
    const from = await offsetAt(this.#options, checkedFromMs);
    for await (const entries of readStream(this.#options, stream, { from, until })) {
      for (const entry of entries) {
        const { replica, arrivedMs, isSpotChecked } = spareRecordOf(entry);
        const onlyNew = arrivedMs < fromMs;
        if (!usable.has(replica) || (onlyNew && (!isSpotChecked || replica === situation.elected))) continue;
        unknownMs = Math.min(unknownMs, spareReader.collect(entry, view, situation, onlyNew));
      }
    }
    this.isReading = false;
    return unknownMs;
  }

  #neededFromMs({ view, situation }: Moment): number {
    let fromMs = this.#surveyed.reachMs;
    if (situation.replicas.some(({ replica }) => replica !== situation.elected && situation.adoptsFrom(replica))) {
      fromMs = Math.min(fromMs, adoptionReachMs(situation));
    }
    for (const row of view.open) fromMs = Math.min(fromMs, view.neededFromMs(row, situation));
    return fromMs;
  }

  /** Frees the spares, except those of new series, which a spot check may have found. */
  #stopReading(view: SeriesView): void {
    this.#coveredFromMs = Infinity;
    view.keepOnlyOpen();
  }

  /** Returns the reach that the survey found. */
  #survey(moment: Moment, position: Position, reachesAll: boolean): number {
    const { dueMs, reachMs, historyMs, filled } = moment.view.survey(moment.situation, reachesAll);
    this.#surveyed = { dueMs, reachMs };
    this.state.historyMs = historyMs;
    this.#reportFill(filled, position);
    return reachMs;
  }

  #expectSurvey(dueMs: number): void {
    if (dueMs < this.#surveyed.dueMs) this.#surveyed = { ...this.#surveyed, dueMs };
  }

  #reportFill(filled: Survey['filled'] | undefined, { transaction, offset, nowMs }: Position): void {
    const { state } = this;
    const before = state.fill;
    const [most] = [...(filled ?? [])].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
    if (most === undefined) state.fill = undefined;
    else {
      const [standby, series] = most;
      const targets = state.watch.downOnlyFor(state.elected?.replica ?? '', standby);
      state.fill = { standby, series, targets, offset: before?.offset ?? offset, sinceMs: before?.sinceMs ?? nowMs };
    }
    if (before === undefined ? state.fill !== undefined : state.fill === undefined) {
      this.#options.onFill(state, before === undefined ? 'open' : 'close', transaction);
    } else if ((state.fill?.targets.length ?? 0) > (before?.targets.length ?? 0)) {
      this.#options.onFill(state, 'extend', transaction);
    }
  }

  #momentAt(elected: Source, { transaction, offset, nowMs }: Position): Moment {
    const options = this.#options;
    const view = this.#view;
    if (view === undefined) throw new Error('cannot merge a stream before it is prepared');
    const situation = this.#situationAt(elected, nowMs);
    return {
      options,
      stream: this.state.stream,
      elected,
      situation,
      view,
      reader: options.spareReader,
      transaction,
      offset,
    };
  }

  #situationAt({ replica: elected }: Source, nowMs: number): Situation {
    const { watch, stream } = this.state;
    const { tenant, cluster } = stream.name;
    const { enabled: fills, up } = this.#options.fillSettingsOf(tenant, clusterIdOf(tenant, cluster));
    const windowMs = this.#options.state.activeSettings.current.seamWindowMs;
    const replicas = watch.progress().filter(({ replica }) => fills || replica === elected);
    let fastestMs = -Infinity;
    let slowestMs = Infinity;
    for (const { reachedMs, silentMs } of replicas) {
      fastestMs = Math.max(fastestMs, reachedMs);
      if (silentMs <= windowMs) slowestMs = Math.min(slowestMs, reachedMs);
    }
    const adopted = new Map<string, boolean>();
    const adoptsFrom = (replica: string): boolean => {
      let adopts = adopted.get(replica);
      adopts ??= watch.reachedMs(elected) < fastestMs - GRACE_MS || watch.downOnlyFor(elected, replica).length > 0;
      adopted.set(replica, adopts);
      return adopts;
    };
    return {
      nowMs,
      elected,
      replicas,
      clockMs: fastestMs + Math.min(GRACE_MS, Math.max(0, nowMs - watch.heardAtMs)),
      slowestMs: Math.min(slowestMs, fastestMs),
      windowMs,
      fills,
      fillsUp: fills && up === 'any',
      adoptsFrom,
      sendsItsShare: (replica) => {
        const clusterState = this.#options.state.elections.get(stream.id);
        return (
          clusterState?.kind !== 'elected' || (replicaStateOf(clusterState, replica)?.pulse.witnessDebt ?? 0) === 0
        );
      },
    };
  }
}
