import { clusterIdOf } from '@tandem/records';
import type { TargetRuns } from '@tandem/remote-write';

import { arrivalMs } from '../log-time.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { RecordFilter } from '../output/record-filter.ts';
import type { Source } from '../output/sources.ts';
import type { Transaction } from '../output/transaction.ts';
import { NOTHING_HELD } from '../output/watermark.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { Decisions } from './decisions.ts';
import { ElectedGate } from './elected-gate.ts';
import { OpenTargets } from './open-targets.ts';
import { OutputView } from './output-view.ts';
import type { SampleReader } from './sample-reader.ts';
import { GRACE_MS, NEW_TARGET, reachMs, situationOf } from './situation.ts';
import type { StreamState } from './stream.ts';

export interface MergeOptions extends OutputOptions {
  readonly filter: RecordFilter;
  readonly sampleReader: SampleReader;
  /** Stores a stream whose fill has changed. */
  readonly store: (streamId: string, transaction: Transaction) => void;
}

/** A position in the partition: the merge has been given the records before `until`. */
export interface Position {
  readonly transaction: Transaction;
  /** The partition's clock, Unix ms. */
  readonly nowMs: number;
  /** The offset of the record that is being processed. */
  readonly offset: number;
  readonly until: number;
}

const FILLED = 'series that the elected replica does not send are filled from a standby';

/**
 * Merges the replicas of one stream, target by target (SPEC.md, "Merge"). The output is defined as if every target were
 * decided at every tick. A target is open only while that could change anything.
 */
export class StreamMerge {
  readonly state: StreamState;
  /** The oldest last sample among the targets that wait for a standby, Unix ms, or `Infinity`. */
  waitingFromMs = Infinity;
  /** Whether the log is being read again. */
  isReading = false;
  readonly #options: MergeOptions;
  readonly #key: string;
  /** This is absent until the recent records have been read, as after a takeover, and while there is nothing to merge. */
  #open: OpenTargets | undefined;
  /** Whether the elected replica's records may wait in the log although it is alone, as after an election. */
  #hasBacklog = false;
  #isWaiting = false;
  #surveyedAtMs = -Infinity;
  #arrivals: number;

  constructor(options: MergeOptions, state: StreamState) {
    this.#options = options;
    this.state = state;
    this.#key = keyText(state.stream.key);
    this.#arrivals = state.replicas.arrivals;
  }

  get memoryBytes(): number {
    return this.#open?.memoryBytes ?? 0;
  }

  /** Whether any records of the standbys are being decoded. */
  get readsStandbys(): boolean {
    return (this.#open?.all.size ?? 0) > 0;
  }

  /** Applies an election, or with `undefined` a vacancy. */
  follow(elected: Source | undefined, hasBacklog = false): void {
    this.state.elected = elected;
    if (elected !== undefined) this.state.replicas.expect(elected.replica);
    this.#hasBacklog = hasBacklog;
    this.reset();
  }

  /** Starts anew if a replica has arrived, because its earlier records were left out if it was over the limit. */
  noteArrivals(): void {
    const { arrivals } = this.state.replicas;
    if (arrivals > this.#arrivals) this.reset();
    this.#arrivals = arrivals;
  }

  /** Follows a clock that has been set back. */
  setBack(nowMs: number): void {
    for (const life of this.state.replicas.all) life.setBack(nowMs);
    this.state.historyMs = Math.min(this.state.historyMs, nowMs);
    this.#surveyedAtMs = -Infinity;
    this.reset();
  }

  /** Discards everything that depends on the elected replica, the other replicas or the settings. */
  reset(): void {
    this.#open = undefined;
    this.#isWaiting = false;
    this.waitingFromMs = Infinity;
  }

  /** Processes a record of the elected replica. Returns a promise only if it has to read the log. */
  accept(entry: ReplicaRecord, position: Position): Promise<void> | undefined {
    const { elected, replicas } = this.state;
    if (elected === undefined) return undefined;
    const { record, headers } = entry;
    const { filter, sampleReader } = this.#options;
    const preparing = filter.prepare(entry) ?? this.#prepare(elected, position);
    if (preparing !== undefined) return preparing.then(() => this.accept(entry, position));
    const runs = sampleReader.runsOf(entry);
    const open = this.#open;
    const sent = {
      offset: record.offset,
      replica: elected.replica,
      arrivedMs: arrivalMs(record, position.nowMs),
      receivedAtMs: headers.receivedAtMs,
      isUnordered: headers.unordered === true,
    };
    const gate = open && new ElectedGate(this.#viewAt(elected, position), open, sent, elected.epoch);
    const reachedMs = replicas.get(elected.replica)?.reachedMs;
    const seenMs = reachedMs === -Infinity ? undefined : reachedMs;
    const { transaction } = position;
    const passing = filter.pass({ record, headers, transaction, runs, epoch: elected.epoch, gate, seenMs });
    if (gate === undefined) return passing;
    const after = (): Promise<void> | undefined => this.#accepted(entry, runs, gate, position);
    return passing === undefined ? after() : passing.then(after);
  }

  #accepted(entry: ReplicaRecord, runs: TargetRuns, gate: ElectedGate, position: Position): Promise<void> | undefined {
    const { state, metrics } = this.#options;
    const { heldKeys, heldMarkers, held, samples } = gate;
    if (heldMarkers > 0)
      position.transaction.afterCommit(() => metrics.fillMarkers.inc({ verdict: 'held' }, heldMarkers));
    if (heldKeys.size > 0) state.watermark.noteHeld(this.#key, held.sampleMs, held.markerMs);
    const adding = this.#add(entry, runs, [...heldKeys], position, gate.passedAll);
    if (heldKeys.size === 0 || samples === undefined || this.#open?.isFull !== false) return adding;
    return Promise.resolve(adding).then(() => this.#open?.share(samples));
  }

  /** Processes a record of a standby. Returns a promise only if it has to read the log. */
  keep(entry: ReplicaRecord, position: Position): Promise<void> | undefined {
    const { elected } = this.state;
    this.#options.state.index.touch(this.#key, entry.record.timestampMs);
    // A merge that has yet to read the recent records will find this one too.
    if (elected === undefined || this.#open === undefined) return undefined;
    const view = this.#viewAt(elected, position);
    if (!view.situation.fills) return undefined;
    const runs = this.#options.sampleReader.runsOf(entry);
    const isNeeded = (key: number): boolean => {
      const target = view.live(key);
      return target?.source !== elected.replica || target.isGivenUp || !view.isRunning(key, target);
    };
    return this.#add(entry, runs, runs.keys.filter(isNeeded), position, false);
  }

  /** Remembers a record, and opens some of its targets. */
  #add(
    entry: ReplicaRecord,
    runs: TargetRuns,
    keys: readonly number[],
    position: Position,
    isSpent: boolean,
  ): Promise<void> | undefined {
    const { elected } = this.state;
    const open = this.#open;
    if (elected === undefined || open === undefined || runs.keys.length === 0) return undefined;
    const closed = keys.filter((key) => !open.all.has(key));
    if (closed.length === 0) {
      open.add(entry, runs, isSpent);
      this.#isWaiting ||= keys.length > 0;
      return undefined;
    }
    const view = this.#viewAt(elected, position);
    const known = closed.filter((key) => view.live(key) !== undefined);
    for (const key of closed) if (view.live(key) === undefined) open.openEmpty(key);
    open.add(entry, runs, isSpent);
    this.#isWaiting = true;
    this.#options.sampleReader.keep(entry);
    return known.length === 0 ? undefined : this.#read(open, view, known, position.offset + 1);
  }

  /** Takes the decisions that are due. Returns a promise only if there may be any. */
  tick(position: Position): Promise<void> | undefined {
    const { elected } = this.state;
    if (elected !== undefined) {
      const preparing = this.#prepare(elected, position) ?? this.#openDue(elected, position);
      if (preparing !== undefined) return preparing.then(() => this.tick(position));
      this.#survey(elected, position);
      if (this.#open !== undefined && this.#open.all.size > 0) return this.#decide(elected, this.#open, position);
    }
    this.#finish(undefined, position);
    return undefined;
  }

  /** Checks whether a decision may fall due without any further record. */
  awaitsTime(nowMs: number): boolean {
    const { elected, replicas } = this.state;
    if (elected === undefined || !(this.#merges || this.#isWaiting)) return false;
    if (this.#isWaiting || this.#open === undefined) return true;
    if (nowMs >= replicas.heardAtMs + GRACE_MS) return false;
    const view = this.#viewAt(elected, { nowMs });
    const latestMs = view.situation.clockMs + replicas.heardAtMs + GRACE_MS - nowMs;
    // A needless record would wake every reader of the log.
    return this.#overdue(view, latestMs).length > 0;
  }

  async #decide(elected: Source, open: OpenTargets, position: Position): Promise<void> {
    const [options, { stream }, { transaction, offset }] = [this.#options, this.state, position];
    const moment = { options, stream, elected, view: this.#viewAt(elected, position), transaction, offset };
    const decisions = new Decisions({ ...moment, reader: options.sampleReader }, open);
    await decisions.run();
    this.#finish(decisions, position);
  }

  #finish(decisions: Decisions | undefined, position: Position): void {
    this.#isWaiting = decisions?.isWaiting ?? false;
    this.waitingFromMs = decisions?.waitingFromMs ?? Infinity;
    this.#options.state.watermark.setHeld(this.#key, decisions?.held ?? NOTHING_HELD);
    this.#reportFill(decisions?.filled ?? [], position);
    this.#open?.sweep(position.nowMs);
    this.#hasBacklog = false;
    if (!this.#merges && !this.#isWaiting) this.#open = undefined;
  }

  /** A window of 0 turns the merge off. */
  get #merges(): boolean {
    const { present } = this.state.replicas;
    const mayFillHoles = present.length > 1 || present[0]?.isUnordered === true;
    return mayFillHoles && this.#options.state.activeSettings.current.seamWindowMs > 0;
  }

  /** Makes the series table cover the live targets and what is open. Returns a promise only if it has to read the log. */
  #prepare(elected: Source, position: Position): Promise<void> | undefined {
    const { state, filter } = this.#options;
    state.index.touch(this.#key, position.nowMs);
    const sinceMs = Math.min(this.state.historyMs, this.#open?.oldestMs ?? Infinity);
    if (this.#open !== undefined) this.#open.oldestMs = Infinity;
    if (state.index.floorMs(this.#key) >= sinceMs) return filter.lookBack(this.#key, sinceMs);
    return this.#open === undefined && (this.#merges || this.#hasBacklog)
      ? this.#rebuild(elected, position)
      : undefined;
  }

  /** Opens every recent target, because any of them may have samples that wait. */
  async #rebuild(elected: Source, position: Position): Promise<void> {
    const { sampleReader, state } = this.#options;
    const view = this.#viewAt(elected, position);
    const open = new OpenTargets(this.#options, this.state.stream, sampleReader, view.situation.fillsUp);
    const keys = new Set([...view.targets.all.keys()].filter((key) => view.live(key) !== undefined));
    this.isReading = true;
    for (const sent of await open.listedFrom(reachMs(NEW_TARGET, view.situation), position.until)) {
      for (const key of sent.runs.keys) keys.add(key);
    }
    await this.#read(open, view, keys, position.until);
    this.#open = open;
    // Until the next decisions, any of these records may have samples that wait.
    if (open.oldestMs !== Infinity) state.watermark.noteHeld(this.#key, open.oldestMs);
  }

  /** Opens the targets that have become overdue, and gives each open one the records within its reach. */
  #openDue(elected: Source, position: Position): Promise<void> | undefined {
    const open = this.#open;
    if (open === undefined) return undefined;
    const view = this.#viewAt(elected, position);
    const { situation } = view;
    const keys = this.#overdue(view, situation.clockMs).filter((key) => !open.all.has(key));
    for (const target of open.all.values()) {
      const fromMs = reachMs(view.describe(target.key), situation);
      if (fromMs < target.fromMs) keys.push(target.key);
      else target.trim(fromMs);
    }
    return keys.length === 0 ? undefined : this.#read(open, view, keys, position.until);
  }

  #overdue(view: OutputView, clockMs: number): number[] {
    const keys: number[] = [];
    if (!view.situation.fills) return keys;
    for (const [key, target] of view.targets.all) {
      const isWatched = target.hasData && !target.isGivenUp && target.seenMs > view.situation.liveSinceMs;
      if (isWatched && view.isOverdue(target, clockMs)) keys.push(key);
    }
    return keys;
  }

  async #read(open: OpenTargets, view: OutputView, keys: Iterable<number>, until: number): Promise<void> {
    this.isReading = true;
    await open.open(new Map(Array.from(keys, (key) => [key, reachMs(view.describe(key), view.situation)])), until);
    this.isReading = false;
  }

  /** Notes how much of `deduped` a takeover has to read. A time that is out of date only makes it read more. */
  #survey(elected: Source, position: Position): void {
    if (position.nowMs < this.#surveyedAtMs + GRACE_MS && this.state.historyMs !== Infinity) return;
    this.#surveyedAtMs = position.nowMs;
    const { targets, situation } = this.#viewAt(elected, position);
    this.state.historyMs = targets.historyMs(situation.liveSinceMs);
  }

  #reportFill(filled: Iterable<readonly [string, number]>, { transaction, offset, nowMs }: Position): void {
    const { state } = this;
    const before = state.fill;
    const [most] = [...filled].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
    if (most === undefined) state.fill = undefined;
    else {
      const [standby, series] = most;
      const targets = state.replicas.downOnlyFor(state.elected?.replica ?? '', standby);
      state.fill = { standby, series, targets, offset: before?.offset ?? offset, sinceMs: before?.sinceMs ?? nowMs };
    }
    const { fill, stream, elected } = state;
    const isExtended = (fill?.targets.length ?? 0) > (before?.targets.length ?? 0);
    if ((before === undefined) === (fill === undefined) && !isExtended) return;
    const { store, metrics, logger } = this.#options;
    const step = before === undefined ? 'open' : fill === undefined ? 'close' : 'extend';
    const fields = { ...stream.name, elected: elected?.replica ?? '', standby: fill?.standby ?? '' };
    store(stream.id, transaction);
    transaction.afterCommit(() => {
      metrics.fills.inc({ step });
      if (fill === undefined) logger.info(fields, 'fill closed');
      else logger.info({ ...fields, series: fill.series, targets: fill.targets.length }, FILLED);
    });
  }

  #viewAt({ replica }: Source, { nowMs }: Pick<Position, 'nowMs'>): OutputView {
    const { index, activeSettings } = this.#options.state;
    const { tenant, cluster } = this.state.stream.name;
    const { enabled: fills, up } = activeSettings.rules().fill(tenant, clusterIdOf(tenant, cluster));
    const settings = { windowMs: activeSettings.current.seamWindowMs, fills, fillsUp: fills && up === 'any' };
    const situation = situationOf(this.state.replicas, replica, settings, nowMs);
    return new OutputView(index.targets(this.#key), index.sources(this.#key), situation);
  }
}
