import { clusterIdOf } from '@tandem/records';

import { mayOvertake } from '../election/catch-up.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import { unpairedTimesOf } from '../output/unpaired-successor.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { isWindowChosen } from '../settings/settings.ts';
import { type Decided, decideOn, NOTHING_WAITS, tickSamples } from './decide/decisions.ts';
import { dueTargets } from './decide/due-targets.ts';
import { ElectedGate } from './decide/elected-gate.ts';
import { unsettledTargets } from './decide/unsettled-targets.ts';
import { isElectedAway } from './evidence/absence.ts';
import { Evidence } from './evidence/evidence.ts';
import { hasOpenHole } from './evidence/open-holes.ts';
import { mayFollowWrongClock } from './guard.ts';
import type { Moment } from './moment.ts';
import { OutputView } from './output-view.ts';
import { readAhead } from './relay/read-ahead.ts';
import { finishRelay, relayDue, withoutRelayed } from './relay/relayed-targets.ts';
import type { OpenTarget } from './sent/open-target.ts';
import { type OpenOptions, OpenTargets } from './sent/open-targets.ts';
import type { PartitionRecords } from './sent/partition-records.ts';
import {
  clockOf,
  electedHeldFromMs,
  type Followed,
  heldFromMs,
  isBacklog,
  type Situation,
  situationOf,
} from './situation.ts';
import type { Position, StreamState } from './stream.ts';
import { RECENT_MS, SILENCE_MS } from './waits.ts';
import { type FillOptions, reportFill } from './write/fill-report.ts';
import { emitAllWaiting, emitPlainTargets, giveUpOnOverdue } from './write/plain-way.ts';

export interface MergeOptions extends OpenOptions, FillOptions {
  readonly records: PartitionRecords;
}

/**
 * What the merge of a stream is doing.
 *
 * - `closed`: it has nothing to merge, or has yet to find the unsettled targets, as after a takeover or an election.
 * - `watching`: only another record or a replica's silence makes a decision due.
 * - `waiting`: a decision falls due as time passes, even without a record.
 */
type MergePhase = 'closed' | 'watching' | 'waiting';

/** The series are searched this often for the history that they need. */
const SURVEY_EVERY_MS = 30_000;

const LEFT_OUT =
  'targets that only a standby has are left out, because dedup.fill_new_targets is off, or the elected replica has removed them or may have them under other labels';

/** Merges the replicas of one stream (SPEC.md, "Merge"). A target is open only while a decision on it may be due. */
export class StreamMerge {
  readonly state: StreamState;
  readonly open: OpenTargets;
  /** The oldest last sample among the series that wait for a standby, Unix ms, or `Infinity`. */
  waitingFromMs = Infinity;
  /** The number of the elected replica's samples that wait, as of the last tick. */
  heldSamples = 0;
  /** Whether the log is being read again. */
  isReading = false;
  /** The number of scrape targets that only a standby has, and that it may not add. */
  leftOut = 0;
  readonly #options: MergeOptions;
  readonly #key: string;
  /** A shard has none, because its agent's series may be in any partition. */
  readonly #unpairedMsOf: ((row: number) => number) | undefined;
  #phase: MergePhase = 'closed';
  /** Whether a replica has been elected since the last tick, and whether its records have waited for that. */
  #election: 'none' | 'plain' | 'with-backlog' = 'none';
  /** How far the replica that was elected until the last tick had come, if it was in a backlog. Unix ms. */
  #leftOffMs: number | undefined;
  /** The replica that was elected until the current record, of which samples may still wait. */
  #replaced: { readonly elected: SupplyingReplica; readonly state: Followed } | undefined;
  #surveyedAtMs: number | undefined;
  #arrivals: number;

  constructor(options: MergeOptions, state: StreamState) {
    this.#options = options;
    this.state = state;
    this.open = new OpenTargets(options, state.stream, options.records.of(state.stream.id));
    this.#key = keyText(state.stream.key);
    const { name, shard } = state.stream;
    this.#unpairedMsOf = shard === undefined ? unpairedTimesOf(options.state.index, name) : undefined;
    this.#arrivals = state.replicas.arrivals;
  }

  /** Whether it needs the partition's recent records. */
  get isActive(): boolean {
    return this.#phase !== 'closed' || this.#mayFill || this.#election === 'with-backlog';
  }

  /** Applies an election, or with `undefined` a vacancy. */
  follow(elected: SupplyingReplica | undefined, hasBacklog = false): void {
    const { state } = this;
    const { nowMs } = this.#options.state.elections;
    if (state.elected !== undefined && elected !== undefined && this.isActive)
      this.#replaced = { elected: state.elected, state: { ...state } };
    const previous = state.elected && state.replicas.get(state.elected.replica);
    // Strays can arrive under the name of a dead replica, but they are no sign of life.
    const aliveMs = previous?.isLapsed === true ? previous.lastRecordMs : previous?.heardAtMs;
    state.electedFromMs = elected === undefined ? -Infinity : (aliveMs ?? -Infinity);
    const reachedMs = previous?.reachedMs ?? Infinity;
    this.#leftOffMs = isBacklog(reachedMs, state.electedFromMs) ? reachedMs : undefined;
    // A plain stream has compared no counters, so it takes nothing that the new replica has sent as a standby.
    // If the log's clock stands still, records before and after the election have the same time, and so can those around
    // a shard's barrier. Dedup therefore dates the election and all later records one millisecond later.
    const isPlain = previous !== undefined && elected !== undefined && nowMs < state.plainUntilMs;
    const atMs = isPlain || state.stream.shard !== undefined ? clockOf(state, nowMs) + 1 : nowMs;
    if (isPlain) {
      state.electedFromMs = atMs;
      this.#leftOffMs = undefined;
    }
    state.elected = elected;
    // The records that have waited for a shard's first election were never a standby's.
    state.electedAtMs = hasBacklog ? -Infinity : atMs;
    if (elected !== undefined) state.replicas.expect(elected.replica);
    this.#election = elected === undefined ? 'none' : hasBacklog ? 'with-backlog' : 'plain';
    this.reset();
  }

  /** Lets the next tick decide on all that waits, as after an election, although the window may now be 0. */
  drain(): void {
    if (this.state.elected !== undefined) this.#election = 'with-backlog';
    this.reset();
  }

  /** Starts anew if a replica has arrived, because no target has its earlier records if it was over the limit. */
  noteArrivals(): void {
    const { arrivals } = this.state.replicas;
    if (arrivals > this.#arrivals) this.reset();
    this.#arrivals = arrivals;
  }

  /** Emits all samples of the elected replica that wait. */
  async release(position: Position): Promise<void> {
    const { state } = this;
    if (state.elected !== undefined && this.isActive) await this.#emitAllWaiting(state.elected, state, position);
  }

  /** Emits all that waits, and forwards only the elected replica until a log time. */
  async goPlain(position: Position, untilMs: number): Promise<void> {
    await this.release(position);
    this.state.plainUntilMs = untilMs;
    this.reset();
    this.#finish(NOTHING_WAITS, position);
  }

  /** Forgets all that it has learnt of the replicas, because it bears the times of a clock that was ahead of `nowMs`. */
  restart(nowMs: number): void {
    const { state } = this;
    state.replicas.clear();
    state.historyMs = Math.min(state.historyMs, nowMs);
    state.electedFromMs = state.electedAtMs = -Infinity;
    this.#surveyedAtMs = undefined;
    this.reset();
    this.open.free();
  }

  /** Discards everything that depends on the elected replica, the other replicas or the settings. */
  reset(): void {
    this.#phase = 'closed';
    this.open.closeAll();
    this.waitingFromMs = Infinity;
  }

  /** Processes a record of the elected replica. Returns a promise only if it has to read the log. */
  accept(entry: ReplicaRecord, position: Position): Promise<void> | undefined {
    const { stream, elected, replicas } = this.state;
    if (elected === undefined) return undefined;
    const { record, headers } = entry;
    const { filter, sampleReader, records } = this.#options;
    const preparing = filter.prepare(entry) ?? this.#prepare(elected, position);
    if (preparing !== undefined) return preparing.then(() => this.accept(entry, position));
    const runs = sampleReader.runsOf(entry);
    const { reachedMs, catchUp } = replicas.get(elected.replica) ?? {};
    const passage = {
      record,
      headers,
      transaction: position.transaction,
      runs,
      epoch: elected.epoch,
      seenMs: reachedMs === -Infinity ? undefined : reachedMs,
      mayFollowWrongClock: mayFollowWrongClock(catchUp, headers),
    };
    const { open } = this;
    const clockMs = clockOf(this.state, position.nowMs);
    const sent = runs.keys.length === 0 ? undefined : records.add(stream.id, entry, clockMs, runs);
    if (sent !== undefined) sent.hasPassed = true;
    if (sent === undefined || this.#phase === 'closed') return filter.pass(passage);
    const gate = new ElectedGate(this.#viewAt(elected, position), open, sent, elected.epoch);
    const passing = filter.pass({ ...passage, gate });
    const after = (): Promise<void> | undefined => {
      if (open.add(sent, entry, gate.heldKeys, passing === undefined ? gate.samples : undefined))
        this.#phase = 'waiting';
      if (gate.heldKeys.size === 0) return undefined;
      sent.hasPassed = false;
      open.noteHeld(gate.heldKeys.keys(), sent.replica, sent.arrivedMs);
      sampleReader.keep(entry);
      return this.#hold(gate, this.#momentAt(elected, { ...position, until: position.offset + 1 }));
    };
    return passing === undefined ? after() : passing.then(after);
  }

  /** Opens the targets of which samples were held, and decides at once on those that may have no need to wait. */
  async #hold({ heldKeys, heldMarkers, held }: ElectedGate, arrival: Moment): Promise<void> {
    const { state, metrics } = this.#options;
    const { open, transaction } = arrival;
    if (heldMarkers > 0) transaction.afterCommit(() => metrics.fillMarkers.inc({ verdict: 'held' }, heldMarkers));
    // No tick comes while the log's clock stands still, so a plain stream decides on everything at once.
    const { isPlain } = arrival.view.situation;
    const moment = await this.#read(arrival, isPlain ? heldKeys.keys() : withoutRelayed(arrival, [], heldKeys.keys()));
    const targets = [...heldKeys.keys()].flatMap((key) => open.all.get(key) ?? []);
    for (const target of targets) target.isUnsettled = true;
    const due = targets.filter(({ key }) => isPlain || heldKeys.get(key) === true);
    const decided = await decideOn(due, moment, tickSamples(moment));
    this.waitingFromMs = Math.min(this.waitingFromMs, decided.waitingFromMs);
    if (!targets.some(({ isUnsettled }) => isUnsettled)) return;
    state.watermark.noteHeld(this.#key, held.sampleMs, held.markerMs);
    this.#phase = 'waiting';
  }

  /** Processes a record of a standby. */
  keep(entry: ReplicaRecord): void {
    const { state, records } = this.#options;
    state.index.touch(this.#key, entry.record.timestampMs);
    const sent = records.add(this.state.stream.id, entry, clockOf(this.state, state.elections.nowMs));
    if (sent !== undefined && this.open.add(sent, entry)) this.#phase = 'waiting';
  }

  /** Takes the decisions that are due. Returns a promise only if there may be any. */
  tick(position: Position): Promise<void> | undefined {
    const { elected } = this.state;
    if (elected !== undefined) {
      const preparing = this.#prepare(elected, position);
      if (preparing !== undefined) return preparing.then(() => this.tick(position));
      this.#survey(elected, position);
      if (this.#phase !== 'closed') return this.#decide(elected, position);
    }
    this.#finish(NOTHING_WAITS, position);
    return undefined;
  }

  /** Checks whether a decision may fall due without any further record. */
  awaitsTime(nowMs: number): boolean {
    const { elected, replicas } = this.state;
    const phase = this.#phase;
    if (elected === undefined) return false;
    if (phase === 'waiting') return true;
    if (!this.#mayFill) return false;
    if (phase === 'closed') return true;
    // A needless record would wake every reader of the log.
    const latestMs = replicas.heardAtMs + SILENCE_MS;
    return nowMs < latestMs && isElectedAway(this.#viewAt(elected, { nowMs: latestMs }), this.open.recent);
  }

  async #decide(elected: SupplyingReplica, position: Position): Promise<void> {
    const { open } = this;
    let moment = this.#momentAt(elected, position);
    await readAhead(moment);
    const evidence = new Evidence(moment);
    const { keys, leftOut } = await dueTargets(moment, evidence);
    this.#reportLeftOut(leftOut, position);
    for (const [key, { isUnsettled }] of open.all) {
      if (isUnsettled) keys.add(key);
      else if (!keys.has(key)) open.all.delete(key);
    }
    if (keys.size === 0) {
      this.#finish(NOTHING_WAITS, position);
      return;
    }
    const maxSamples = tickSamples(moment);
    await relayDue(moment, keys, evidence.isAway, maxSamples);
    await this.#read(moment, keys);
    await open.takeTurns(position);
    moment = this.#momentAt(elected, position);
    giveUpOnOverdue(moment);
    await emitPlainTargets(moment, maxSamples);
    const { situation } = moment.view;
    if (situation.replicas.some((replica) => replica.mayOvertake) && !(await hasOpenHole(moment)))
      moment = { ...moment, view: this.#viewOf({ ...situation, mayLackRequest: false }) };
    this.#finish(await decideOn([...open.all.values()], moment, maxSamples), position);
  }

  #finish({ isWaiting, heldSamples, waitingFromMs, held, filled }: Decided, position: Position): void {
    this.heldSamples = heldSamples;
    this.waitingFromMs = waitingFromMs;
    this.#options.state.watermark.setHeld(this.#key, held);
    reportFill(this.#options, this.state, filled, position);
    this.#election = 'none';
    this.#leftOffMs = undefined;
    if (this.#phase !== 'closed') this.#phase = isWaiting ? 'waiting' : this.#mayFill ? 'watching' : 'closed';
    if (this.#phase === 'closed') {
      this.leftOut = 0;
      this.open.free();
    } else this.open.sweep();
  }

  /** A window of 0 turns the merge off. */
  get #mayFill(): boolean {
    const { present } = this.state.replicas;
    const { activeSettings, elections } = this.#options.state;
    const windowMs = activeSettings.current.seamWindowMs;
    // Samples that began to wait after a pause of the only replica may still do so.
    const mayBeOvertaken = mayOvertake(present[0]?.catchUp, heldFromMs({ nowMs: elections.nowMs, windowMs }));
    return (present.length > 1 || mayBeOvertaken) && windowMs > 0;
  }

  /** Makes the series table cover the live series and what is open. Returns a promise only if it has to read the log. */
  #prepare(elected: SupplyingReplica, position: Position): Promise<void> | undefined {
    const { state, filter } = this.#options;
    const { historyMs } = this.state;
    state.index.touch(this.#key, position.nowMs);
    if (!state.index.covers(this.#key, historyMs)) return filter.lookBack(this.#key, historyMs);
    const replaced = this.#replaced;
    this.#replaced = undefined;
    if (replaced !== undefined) return this.#emitAllWaiting(replaced.elected, replaced.state, position);
    return this.#phase === 'closed' && this.isActive ? this.#rebuild(elected, position) : this.open.prepare(position);
  }

  /** Finds what waits from the log alone, because this may be the first record after a takeover. */
  async #emitAllWaiting(elected: SupplyingReplica, state: Followed, position: Position): Promise<void> {
    const { filter, state: partition } = this.#options;
    const { historyMs } = this.state;
    if (!partition.index.covers(this.#key, historyMs)) await filter.lookBack(this.#key, historyMs);
    const momentNow = (): Moment => ({ ...this.#momentAt(elected, position, state), isElection: false });
    const { held } = await unsettledTargets(momentNow());
    // What it has sent as a standby is not owed, and no counter of that has been compared.
    const fromMs = Math.max(state.electedFromMs, state.electedAtMs, position.nowMs - RECENT_MS);
    // A record that has caused an election is a standby's.
    const untilMs = state === this.state ? Infinity : this.state.electedAtMs;
    if (held.size > 0) await emitAllWaiting(momentNow(), held, { fromMs, untilMs });
  }

  async #rebuild(elected: SupplyingReplica, position: Position): Promise<void> {
    const { open } = this;
    const { state } = this.#options;
    this.isReading = true;
    if (this.#leftOffMs !== undefined) await this.#continueBacklog(elected, this.#leftOffMs, position);
    const moment = this.#momentAt(elected, position);
    for (const target of moment.view.targets.all.values()) target.watchFromMs = -Infinity;
    const { supplied, held } = await unsettledTargets(moment);
    const settled = await finishRelay(moment, moment.isElection ? held : [], tickSamples(moment));
    const waiting = [...held].filter((key) => !settled.has(key));
    open.noteHeld(waiting, elected.replica, electedHeldFromMs(moment.view.situation));
    const keys = withoutRelayed(moment, supplied, waiting);
    this.#phase = 'watching';
    await this.#read(moment, keys);
    this.isReading = false;
    for (const target of open.all.values()) target.isUnsettled = true;
    // Until the next decisions, any of their records may have samples that wait.
    const fromMs = ({ key, isLoaded, pieces }: OpenTarget): number =>
      (isLoaded ? pieces[0]?.sent.oldestMs : moment.view.recent(key)?.lastMs) ?? Infinity;
    const oldestMs = [...open.all.values()].reduce((least, target) => Math.min(least, fromMs(target)), Infinity);
    state.watermark.noteHeld(this.#key, oldestMs);
  }

  /**
   * Lets a new replica start series from where the one before it left off in a backlog. Its own backlog may have come
   * first, and the output has nothing of the time by which it was ahead.
   */
  async #continueBacklog(elected: SupplyingReplica, leftOffMs: number, position: Position): Promise<void> {
    const { state, open } = this;
    const fromMs = heldFromMs(this.#viewAt(elected, position).situation);
    await open.recent.cover(fromMs, position.until);
    const first = open.recent
      .since(fromMs)
      .find((sent) => sent.replica === elected.replica && sent.newestMs > leftOffMs);
    state.electedFromMs = Math.min(state.electedFromMs, first?.arrivedMs ?? Infinity);
  }

  /** Gives some targets the records within their reach. Returns the moment anew, because the table may be another. */
  async #read(moment: Moment, keys: Iterable<number>): Promise<Moment> {
    const { open, view, elected, until } = moment;
    this.isReading = true;
    await open.open(keys, view, until);
    this.isReading = false;
    return { ...moment, view: this.#viewAt(elected, view.situation) };
  }

  /** Notes how much of `deduped` a takeover has to read. A time that is out of date only makes it read more. */
  #survey(elected: SupplyingReplica, position: Position): void {
    const isRecent = this.#surveyedAtMs !== undefined && position.nowMs < this.#surveyedAtMs + SURVEY_EVERY_MS;
    if (isRecent && this.state.historyMs !== Infinity) return;
    this.#surveyedAtMs = position.nowMs;
    const view = this.#viewAt(elected, position);
    // While dedup holds a series back for a missing request, the rest of a long backlog can make that series look dead.
    // The partition's next owner must still read its earlier samples, to learn its interval.
    const heldMs = Math.max(this.state.historyMs, this.open.heldHistoryMs(view));
    const historyMs = Math.min(view.historyMs(), heldMs);
    // The first samples of a stream can still wait for the decisions of this tick.
    if (historyMs !== Infinity || this.#election === 'none') this.state.historyMs = historyMs;
  }

  #reportLeftOut(targets: number, { transaction }: Position): void {
    const { stream, elected } = this.state;
    const fields = { ...stream.name, elected: elected?.replica ?? '', targets };
    if (targets > 0 && this.leftOut === 0) transaction.afterCommit(() => this.#options.logger.info(fields, LEFT_OUT));
    this.leftOut = targets;
  }

  #momentAt(elected: SupplyingReplica, position: Position, state: Followed = this.state): Moment {
    const options = this.#options;
    const { transaction, offset, until } = position;
    const view = this.#viewAt(elected, position, state);
    const isElection = this.#election !== 'none';
    return {
      options,
      stream: this.state.stream,
      elected,
      view,
      open: this.open,
      reader: options.sampleReader,
      isElection,
      transaction,
      offset,
      until,
    };
  }

  #viewAt({ replica }: SupplyingReplica, { nowMs }: Pick<Position, 'nowMs'>, state: Followed = this.state): OutputView {
    const { activeSettings } = this.#options.state;
    const { tenant, cluster } = this.state.stream.name;
    const {
      enabled: fills,
      up,
      newTargets = false,
    } = activeSettings.rules().fill(tenant, clusterIdOf(tenant, cluster));
    const { current } = activeSettings;
    const window = { windowMs: current.seamWindowMs, isWindowChosen: isWindowChosen(current) };
    const settings = { ...window, fills, fillsUp: fills && up === 'any', fillsNewTargets: newTargets };
    return this.#viewOf(situationOf(state, replica, settings, nowMs));
  }

  #viewOf(situation: Situation): OutputView {
    const { index } = this.#options.state;
    return new OutputView(index.targets(this.#key), index.sources(this.#key), situation, this.#unpairedMsOf);
  }
}
